package allowchange

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// Resource is what a value can select.
type Resource struct {
	// Stack is the stack's name, or "Parent~Nested". An account or a region before it is ignored.
	Stack     string
	LogicalID string
	Type      string
	// OldType is set if the resource's type changes. A pattern of types must then match both.
	OldType string
	// Path is the construct path, such as "Dev/Data/Orders/Resource". It may be empty.
	Path string
}

// ResourceOf returns the resource of a change in a stack.
func ResourceOf(stack string, c diff.Change) Resource {
	return Resource{Stack: stack, LogicalID: c.LogicalID, Type: c.Type, OldType: c.OldType, Path: c.ConstructPath}
}

// id returns the resource's address as STACK/LOGICALID.
func (r Resource) id() string { return stackName(r.Stack) + "/" + r.LogicalID }

// hasPath reports whether the resource's whole construct path is known. A very long one is stored without its beginning.
func (r Resource) hasPath() bool { return r.Path != "" && !strings.HasPrefix(r.Path, "…") }

// shortPath returns the construct path without a last name "Resource" or "Default", as the CDK CLI prints it.
func (r Resource) shortPath() string {
	names := strings.Split(r.Path, "/")
	if last := len(names) - 1; last > 1 && (names[last] == "Resource" || names[last] == "Default") {
		names = names[:last]
	}
	return strings.Join(names, "/")
}

// plainPath matches a path that has no special character of a value, a glob or a shell.
var plainPath = lazy.Regexp(`^\w[\w./-]*$`)

// Selector returns the RESOURCE of a value that selects this resource. It is the construct path, or STACK/LOGICALID if there is none or it
// has special characters. It needs no quotes in a shell.
func (r Resource) Selector() string {
	if path := r.shortPath(); plainPath().MatchString(path) {
		return path
	}
	return r.id()
}

func stackName(label string) string { return label[strings.LastIndexByte(label, '/')+1:] }

// Selects reports whether the rule's RESOURCE matches a resource, whatever its checks and its property.
func (r Rule) Selects(res Resource) bool {
	switch {
	case strings.Contains(r.selector, "::"):
		return r.resource.matches(res.Type) && (res.OldType == "" || r.resource.matches(res.OldType))
	case !res.hasPath():
		return r.resource.matches(res.id())
	case r.resource.matches(res.Path) || r.resource.matches(res.shortPath()):
		return true
	}

	// Our own check also takes the names that Slipway prints. They must be exact, or else "Data/*" would match every depth by logical ID.
	return r.AppliesTo(Stateful) && (r.selector == res.id() || r.selector == new(addrs.Set).Address(addrs.Resource{Path: res.Path}))
}

// Resource returns the first rule that allows every change of a resource.
func (rules Rules) Resource(res Resource) (Rule, bool) {
	return rules.first(func(r Rule) bool { return r.property == nil && r.Selects(res) })
}

// Property returns the first rule that allows a resource's change at a property path such as "Code.S3Key". That is a rule for the path,
// for a property that contains it, or for the whole resource.
func (rules Rules) Property(res Resource, path string) (Rule, bool) {
	return rules.first(func(r Rule) bool { return r.Selects(res) && r.covers(path) })
}

// Stack returns the first rule that selects a stack itself, by its name or by one of the given construct paths. A rule such as "Data"
// selects none of the stack's resources, whereas "Data/**" selects both.
func (rules Rules) Stack(name string, paths ...string) (Rule, bool) {
	names := append([]string{stackName(name)}, paths...)
	return rules.first(func(r Rule) bool { return r.property == nil && slices.ContainsFunc(names, r.resource.matches) })
}

// Exact returns the rule with a text, which may have another letter case.
func (rules Rules) Exact(text string) (Rule, bool) {
	return rules.first(func(r Rule) bool { return strings.EqualFold(r.Text, text) })
}

// Everything returns the first rule that allows every change of every resource. Only such a rule covers resources that no plan lists.
func (rules Rules) Everything() (Rule, bool) {
	return rules.first(func(r Rule) bool { return r.property == nil && r.selector == "**" })
}

func (rules Rules) first(matches func(Rule) bool) (Rule, bool) {
	if i := slices.IndexFunc(rules, matches); i >= 0 {
		return rules[i], true
	}
	return Rule{}, false
}

// covers reports whether the rule's PROPERTY matches a path, or a property that contains it.
func (r Rule) covers(path string) bool {
	if r.property == nil {
		return true
	}

	names := strings.Split(path, ".")
	for i := range names {
		if r.property.matches(strings.Join(names[:i+1], "/")) {
			return true
		}
	}
	return false
}
