// Package addrs parses and prints the addresses of stacks and resources, so that every command accepts what any command prints.
//
// A stack is addressed by its name (Dev-Data), its construct path (Dev/Data) or its artifact ID. An account, or an account and a region,
// may come first, as in 111111111111/eu-west-1/Dev-Data. A nested stack appends "~" and its logical ID, as in Dev-Data~Inner. A resource is
// addressed by its logical ID or its construct path, with or without its stack in front.
package addrs

import (
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
)

// Stack is a parsed stack address. Account and Region are empty if the address does not have them.
type Stack struct {
	Account, Region string
	// Name is the name, construct path or artifact ID of the outermost stack.
	Name string
	// Nested is the rest of a nested stack's name, such as "~Inner~Innermost", or "".
	Nested string
}

// nestedTitle replaces the "~" in a nested stack's name, such as "Parent~Inner", when the name is shown in a heading.
const nestedTitle = " / nested "

var (
	// A region with capital letters must begin as real ones do, because a stage such as Prod-East-1 has the same form.
	environment = lazy.Regexp(`^([0-9]{12})/(?:([a-z]+(?:-[a-z]+)+-[0-9]+|(?i:(?:[a-z]{2}|eusc)(?:-[a-z]+)+-[0-9]+))/)?(.+)$`)
	stackName   = lazy.Regexp(`^[A-Za-z][A-Za-z0-9-]*$`)
)

// Title returns a stack's name for a heading: "Parent / nested Inner" for "Parent~Inner".
func Title(name string) string { return strings.ReplaceAll(name, "~", nestedTitle) }

// ParseStack parses a stack address. It accepts any text, because only the app and the state know which stacks exist.
func ParseStack(text string) Stack {
	a := Stack{Name: strings.ReplaceAll(text, nestedTitle, "~")}
	if m := environment().FindStringSubmatch(a.Name); m != nil {
		a.Account = m[1]
		a.Region = partition.Region(m[2])
		a.Name = m[3]
	}
	if i := strings.IndexByte(a.Name, '~'); i > 0 {
		a.Name, a.Nested = a.Name[:i], a.Name[i:]
	}
	return a
}

// IsPath reports whether the address can only be a construct path.
func (a Stack) IsPath() bool { return strings.Contains(a.Name, "/") }

// DefaultName returns the CDK's default stackName for a stack at this path: "Dev-Data" for "Dev/Data". If the result would not be a valid
// stack name, DefaultName returns the path itself.
func (a Stack) DefaultName() string {
	if name := strings.ReplaceAll(a.Name, "/", "-"); stackName().MatchString(name) {
		return name
	}
	return a.Name
}

// Matches reports whether the address refers to the given stack or to one of its nested stacks. The aliases are the stack's construct path
// and artifact ID. If the stack's account or region is empty, that field matches any value.
func (a Stack) Matches(stack StackRef, aliases ...string) bool {
	named := a.Name == stack.Name
	for _, alias := range aliases {
		named = named || a.Name == alias
	}
	fits := func(asked, have string) bool { return asked == "" || have == "" || asked == have }
	return named && fits(a.Account, stack.Account) && fits(a.Region, stack.Region)
}
