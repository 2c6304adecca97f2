package addrs

import (
	"regexp"
	"slices"
	"strings"
)

// Set is a set of stacks that are displayed together. Their addresses include the account only if the set spans several accounts. The zero
// value is empty and ready to use.
type Set struct {
	accounts map[string]bool
	byName   map[string][]StackRef
}

// Of returns the set of the given stacks.
func Of(refs ...StackRef) *Set {
	s := &Set{}
	for _, ref := range refs {
		s.Add(ref)
	}
	return s
}

var identity = regexp.MustCompile(`([0-9]{12})/([a-z0-9-]+)/([^/]+)$`)

// OfOperation parses a stack's account, region and name from the ID of the operation that deploys the stack. The ID contains all three only
// if two stacks that are deployed together have the same name. Otherwise ok is false. For a stack that was skipped, the ID is the only
// source of the account, because the stack has no run or events.
func OfOperation(id string) (stack StackRef, ok bool) {
	m := identity.FindStringSubmatch(id)
	if m == nil {
		return stack, false
	}
	return StackRef{Account: m[1], Region: m[2], Name: m[3]}, true
}

// Add adds a stack to the set. It does nothing if the stack's name or account is empty.
func (s *Set) Add(ref StackRef) {
	if ref.Name == "" || ref.Account == "" || slices.Contains(s.byName[ref.Name], ref) {
		return
	}
	if s.byName == nil {
		s.accounts = map[string]bool{}
		s.byName = map[string][]StackRef{}
	}
	s.accounts[ref.Account], s.byName[ref.Name] = true, append(s.byName[ref.Name], ref)
}

// SeveralAccounts reports whether the stacks are in more than one account.
func (s *Set) SeveralAccounts() bool { return len(s.accounts) > 1 }

// Account returns the stack's account if the set spans several accounts, and otherwise "".
func (s *Set) Account(ref StackRef) string {
	if !s.SeveralAccounts() {
		return ""
	}
	return ref.Account
}

// Label returns the text with which to display a stack. That is the stack's name if all stacks of the set are in one account. Otherwise it
// is "account/name", or "account/region/name" if that account has stacks of the same name in several regions.
func (s *Set) Label(ref StackRef) string {
	if s.Account(ref) == "" || ref.Name == "" {
		return ref.Name
	}
	otherRegion := func(other StackRef) bool { return other.Account == ref.Account && other.Region != ref.Region }
	if ref.Region != "" && slices.ContainsFunc(s.byName[ref.Name], otherRegion) {
		return ref.String()
	}
	return ref.Account + "/" + ref.Name
}

// Address returns the text with which to display a resource: its construct path without an ending such as "/Resource", or else its
// stack and logical ID. The account comes first if the set spans several accounts. Find accepts the result.
func (s *Set) Address(r Resource) string {
	if !strings.Contains(r.Path, "/") || strings.HasPrefix(r.Path, "…") { // construct.NewOrigin has truncated a path that begins like that
		return s.Label(r.Stack) + "/" + r.LogicalID
	}
	return strings.TrimSuffix(s.Label(r.Stack), r.Stack.Name) + short(r.Path)
}

// Environment returns the stack's region, or "account, region" if the set spans several accounts.
func (s *Set) Environment(ref StackRef) string {
	if s.Account(ref) == "" {
		return ref.Region
	}
	return ref.Account + ", " + ref.Region
}

// Key returns a string that identifies the stack within the set: the name if it is unique, and otherwise "account/region/name".
func (s *Set) Key(ref StackRef) string {
	if len(s.byName[ref.Name]) > 1 {
		return ref.String()
	}
	return ref.Name
}

// Named returns the stacks that have the given name, in the order in which they were added. Stacks in different accounts or regions can
// share a name.
func (s *Set) Named(name string) []StackRef { return slices.Clone(s.byName[name]) }
