package moves

import (
	"iter"
	"path"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/uniqueid"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Resource is a resource of a template or of a state, in a known account and region.
type Resource struct {
	// Stack is PARENT~ID for a nested stack.
	Stack     string `json:"stack"`
	LogicalID string `json:"logicalId"`
	Type      string `json:"type,omitempty"`
	// Path is the whole construct path, if it is known.
	Path string `json:"path,omitempty"`
}

// String returns the resource as `slipway refactor --move` takes it.
func (r Resource) String() string { return r.Stack + "." + r.LogicalID }

// Named is the inverse of Resource.String.
func Named(text string) Resource {
	stack, id, _ := strings.Cut(text, ".")
	return Resource{Stack: stack, LogicalID: id}
}

// Address returns the address that names the resource by its logical ID.
func (r Resource) Address() Address {
	outermost := state.OutermostStack(r.Stack)
	return Address{Stack: outermost, ID: r.String()[len(outermost):]}
}

// Address is a side of an entry, with the name of its outermost stack. It has an ID or a Path, or neither if it names the whole stack.
type Address struct {
	Stack string `json:"stack"`
	// ID is what follows the stack's name in STACK.ID or STACK~NESTED.ID.
	ID string `json:"id,omitempty"`
	// Path is the construct path below the stack.
	Path string `json:"path,omitempty"`
}

func (a Address) String() string {
	if a.Path != "" {
		return a.Stack + "/" + a.Path
	}
	return a.Stack + a.ID
}

// covers reports whether another address is at or below this one, and returns the rest of its path.
func (a Address) covers(other Address) (rest string, ok bool) {
	switch {
	case a.Stack != other.Stack:
		return "", false
	case a.isStack():
		return other.Path, true
	case a.ID != "" || a == other:
		return "", a == other
	}
	return strings.CutPrefix(other.Path, a.Path+"/")
}

func (a Address) isStack() bool { return a.ID == "" && a.Path == "" }

// below returns the address of a path below this one.
func (a Address) below(rest string) Address {
	a.Path = texts.JoinNonEmpty("/", a.Path, rest)
	return a
}

// ancestors yields the address itself, and then those that cover it, up to its stack.
func (a Address) ancestors(yield func(Address) bool) {
	for yield(a) && !a.isStack() {
		a.ID = ""
		a.Path = a.Path[:max(strings.LastIndexByte(a.Path, '/'), 0)]
	}
}

// Locator gives the resources of some stacks their addresses by construct path.
type Locator struct {
	// stackPaths has the construct path of each outermost stack, as far as its resources show it.
	stackPaths map[string]string
}

// NewLocator returns the Locator for the resources of one account and region.
func NewLocator(lists ...[]Resource) Locator {
	l := Locator{stackPaths: map[string]string{}}
	for _, list := range lists {
		for _, r := range list {
			if stack := state.OutermostStack(r.Stack); l.stackPaths[stack] == "" {
				l.stackPaths[stack], _, _ = r.SplitPath()
			}
		}
	}
	return l
}

// StackPath returns the construct path of an outermost stack, or "" if it is not known.
func (l Locator) StackPath(stack string) string { return l.stackPaths[stack] }

// Address returns a resource's address by its construct path, or by its logical ID if it has no path.
func (l Locator) Address(r Resource) Address {
	a := r.Address()
	if below, found := r.below(l.stackPaths[a.Stack]); found {
		return Address{Stack: a.Stack, Path: below}
	}
	return a
}

// Widest returns the constructs whose move explains a pair of addresses, by removing the names with which both paths end.
func Widest(from, to Address) (Address, Address) {
	for from.Path != "" && to.Path != "" && path.Base(from.Path) == path.Base(to.Path) {
		from.Path = from.Path[:max(strings.LastIndexByte(from.Path, '/'), 0)]
		to.Path = to.Path[:max(strings.LastIndexByte(to.Path, '/'), 0)]
	}
	return from, to
}

// Ancestors yields an address, and then those of the constructs around it, up to its stack.
func Ancestors(a Address) iter.Seq[Address] { return a.ancestors }

// Translate returns where an address is after a construct or a stack has moved. ok is false if that move does not concern it.
func Translate(a, from, to Address) (_ Address, ok bool) {
	rest, ok := from.covers(a)
	if _, wraps := from.covers(to); wraps { // The move into a new construct leaves alone what is already in it.
		_, arrived := to.covers(a)
		ok = ok && !arrived
	}
	switch {
	case !ok || a == from:
		return to, ok
	case a.ID != "":
		return Address{Stack: to.Stack, ID: a.ID}, to.isStack()
	}
	return to.below(rest), to.ID == ""
}

// short removes the names that the CDK gives to a construct's main resource from the end of a path.
func short(path string) string {
	for _, filler := range []string{"/Default", "/Resource", "/Default"} {
		if rest, found := strings.CutSuffix(path, filler); found && strings.Contains(rest, "/") {
			path = rest
		}
	}
	return path
}

// Index finds the resources of one outermost stack and of its nested stacks by their addresses.
type Index struct {
	byID map[string]Resource
	// byEnd has the resources by the ends of their logical IDs, and byPath by their construct paths below the stack.
	byEnd  map[string][]Resource
	byPath map[string]Resource
}

// NewIndex indexes resources. stackPath is the construct path of their outermost stack, if it is known.
func NewIndex(list []Resource, stackPath string) Index {
	x := Index{byID: map[string]Resource{}, byEnd: map[string][]Resource{}, byPath: map[string]Resource{}}
	for _, r := range list {
		x.byID[r.Address().ID] = r
		x.byEnd[end(r.LogicalID)] = append(x.byEnd[end(r.LogicalID)], r)
		if below, found := r.below(stackPath); found {
			x.byPath[below] = r
		}
	}
	return x
}

// below returns the resource's construct path without that of its stack, which is stackPath or the path that yields the stack's name.
func (r Resource) below(stackPath string) (path string, found bool) {
	outermost := state.OutermostStack(r.Stack)
	n := len(outermost)
	switch {
	case stackPath != "" && strings.HasPrefix(r.Path, stackPath+"/"):
		n = len(stackPath)
	case len(r.Path) <= n || r.Path[n] != '/' || defaultName(r.Path[:n]) != outermost:
		return "", false
	}
	return short("S" + r.Path[n:])[2:], true
}

// defaultName returns the name that the CDK gives to a stack in an app or a Stage.
func defaultName(stackPath string) string { return strings.ReplaceAll(stackPath, "/", "-") }

// Find returns the resource at an address. For a path, it prefers the logical ID that the CDK derives from it, because a state's paths
// may be missing or out of date.
func (x Index) Find(a Address) (Resource, bool) {
	if a.Path == "" { // A whole stack is not a resource, and no ID is empty.
		r, found := x.byID[a.ID]
		return r, found
	}
	for _, path := range []string{a.Path, a.Path + "/Resource"} {
		names := strings.Split(path, "/")
		for i := range names { // A logical ID depends only on the names below the innermost nested stack.
			for _, r := range x.byEnd[end(uniqueid.End(names[i:]))] {
				if r.derivesFrom(names) {
					return r, true
				}
			}
		}
	}
	r, found := x.byPath[a.Path]
	return r, found
}

// SplitPath divides the resource's construct path into that of its outermost stack and the rest. found is false unless the CDK derives
// the resource's logical ID from that path, which then names it in every environment.
func (r Resource) SplitPath() (stackPath, below string, found bool) {
	names := strings.Split(r.Path, "/")
	for i := 1; i < len(names); i++ {
		if r.derivesFrom(names[i:]) {
			return strings.Join(names[:i], "/"), short("S/" + strings.Join(names[i:], "/"))[2:], true
		}
	}
	return "", "", false
}

// derivesFrom reports whether the CDK gives the resource's logical ID, and those of its nested stacks, to a path below the outermost stack.
func (r Resource) derivesFrom(names []string) bool {
	return uniqueid.Derives(append(strings.Split(r.Stack, "~")[1:], r.LogicalID), names)
}

func end(id string) string { return id[max(len(id)-uniqueid.HashLength, 0):] }
