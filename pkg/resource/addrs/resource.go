package addrs

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
)

// Resource holds all the names by which a user can refer to a resource.
type Resource struct {
	// Stack is the stack that has the resource. The name of a nested stack is "Parent~Inner".
	Stack StackRef
	// StackPath is the construct path of the outermost stack, or "" if it is not known.
	StackPath string
	LogicalID string
	// Path is the resource's construct path, such as "Dev/Data/Orders/Resource", or "" if it is not known.
	Path string
}

// Relative returns the resource's address within the outermost stack. For the logical ID Queue, that is "Queue" in the stack "Parent", and
// "Inner/Queue" in the nested stack "Parent~Inner".
func (r Resource) Relative() string {
	return strings.Join(append(strings.Split(r.Stack.Name, "~")[1:], r.LogicalID), "/")
}

// String returns "Stack/LogicalID".
func (r Resource) String() string { return r.Stack.Name + "/" + r.LogicalID }

// Find returns the resource that an address refers to. A logical ID wins over a construct path with the same spelling.
// It is an error if the address matches several resources.
func Find(list []Resource, address string) (r Resource, ok bool, err error) {
	found := byID(list, address)
	if len(found) == 0 {
		found = matching(list, address, func(r Resource, text string) bool { return r.hasPath(text, r.stackPath(), r.Path) })
	}
	switch len(found) {
	case 0:
		return r, false, nil
	case 1:
		return found[0], true, nil
	}
	return r, false, ambiguous(address, found)
}

// FindAll returns the resource with the given logical ID, or all resources under the given construct path.
func FindAll(list []Resource, address string) ([]Resource, error) {
	if found := byID(list, address); len(found) > 1 {
		return nil, ambiguous(address, found)
	} else if len(found) == 1 {
		return found, nil
	}
	found, constructs := under(list, address, false)
	if len(found) == 0 {
		found, constructs = under(list, address, true)
	}
	slices.Sort(constructs)
	if constructs = slices.Compact(constructs); len(constructs) > 1 {
		return nil, ambiguousAmong(address, constructs)
	}
	return found, nil
}

// under returns the resources at or below the constructs that an address names, and the paths of those constructs. If orStack is true, the
// address may also name a stack in a Stage, unless the list says where the stack's path ends.
func under(list []Resource, address string, orStack bool) (found []Resource, constructs []string) {
	found = matching(list, address, func(r Resource, text string) bool {
		stackPath := r.stackPath()
		end := stackPath
		if orStack {
			end = r.StackPath
		}
		for path := r.Path; strings.Contains(path, "/") && path != end; path = path[:strings.LastIndexByte(path, '/')] {
			if r.hasPath(text, stackPath, path) {
				constructs = append(constructs, short(path))
				return true
			}
		}
		return false
	})
	return found, constructs
}

func byID(list []Resource, address string) []Resource {
	if found := matching(list, address, func(r Resource, text string) bool { return text == r.Relative() }); len(found) > 0 {
		return found
	}
	return matching(list, address, func(r Resource, text string) bool {
		outer, _, _ := strings.Cut(r.Stack.Name, "~")
		for _, stack := range []string{outer, r.StackPath} {
			inner := stack + r.Stack.Name[len(outer):]
			if stack != "" && (text == inner+"/"+r.LogicalID || text == inner+"."+r.LogicalID || text == stack+"/"+r.Relative()) {
				return true
			}
		}
		return text == r.LogicalID
	})
}

// matching returns the resources that match an address. The address may begin with the resource's account and region.
func matching(list []Resource, address string, fits func(r Resource, text string) bool) (found []Resource) {
	address = strings.TrimSuffix(strings.ReplaceAll(address, nestedTitle, "~"), "/")
	for _, r := range list {
		text := address
		if rest, ok := strings.CutPrefix(address, r.Stack.Account+"/"); ok && r.Stack.Account != "" {
			text = rest
			if region, inRegion, ok := strings.Cut(rest, "/"); ok && partition.Region(region) == r.Stack.Region {
				text = inRegion
			}
		}
		if fits(r, text) || text != address && fits(r, address) {
			found = append(found, r)
		}
	}
	return found
}

// hasPath reports whether text, which a user has typed, refers to the construct at path. Several spellings of a path are accepted. path is
// the construct path of the resource or of a construct that encloses it.
func (r Resource) hasPath(text, stackPath, path string) bool {
	if path == "" {
		return false
	}
	label := construct.Origin{ConstructPath: path}.Label("")
	spellings := []string{path, short(path), label, r.Stack.Name + "/" + label}
	if inStack, ok := strings.CutPrefix(short(path), stackPath+"/"); ok && stackPath != "" {
		spellings = append(spellings, inStack, Outermost(r.Stack).Name+"/"+inStack)
	}
	return text != "" && slices.Contains(spellings, text)
}

// short returns a construct path without an ending such as "/Resource".
func short(path string) string {
	first, _, _ := strings.Cut(path, "/")
	return strings.TrimSuffix(first+"/"+construct.Origin{ConstructPath: path}.Label(""), "/")
}

func ambiguous(address string, found []Resource) error {
	stacks := &Set{}
	for _, r := range found {
		stacks.Add(r.Stack)
	}
	var names []string
	for _, r := range found {
		names = append(names, stacks.Label(r.Stack)+"/"+r.LogicalID)
	}
	slices.Sort(names)
	return ambiguousAmong(address, names)
}

func ambiguousAmong(address string, names []string) error {
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "ambiguous_resource", Summary: address + " matches several resources", Detail: strings.Join(names, ", "),
		Next: "Use one of these addresses.",
	}}
}
