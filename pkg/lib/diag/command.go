package diag

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/texts"
)

// Command is a command of Slipway that a message advises. It has what the writer of the message knows. The views add what depends on
// the reader: the mode, the app and the selection of stacks.
//
// Its methods return changed copies, so a Command can be shared.
type Command struct {
	// Path is the command's name as a user types it after "slipway", such as "state rm".
	Path string `json:"path"`
	// Args are the arguments in the order in which they are printed.
	Args []Arg `json:"args,omitempty"`
}

// Arg is one argument of a Command: a stack, an operand, or a flag with or without a value.
type Arg struct {
	// Stack is the address of a stack, such as 111122223333/eu-west-1/Shop.
	Stack string `json:"stack,omitempty"`
	// Flag is a flag as it is written, such as "--force" or "--write=false".
	Flag string `json:"flag,omitempty"`
	// Value is the value that follows Flag. Without a flag it is an operand, such as a run's ID or the placeholder FILE.
	Value string `json:"value,omitempty"`
	// Quoted is true for an argument that a view has copied from the user's command line, and has quoted for a shell already.
	Quoted bool `json:"-"`
}

// Stack is what names a stack in a command. addrs.StackRef implements it.
type Stack interface {
	WholeAddress() string
}

// Address is a Stack for code that has the address as a text.
type Address string

// WholeAddress implements Stack.
func (a Address) WholeAddress() string { return string(a) }

// Slipway returns the command with the given path and operands.
func Slipway(path string, operands ...string) Command {
	return Command{Path: path}.With(operands...)
}

// On appends the addresses of stacks, each once.
func (c Command) On[S Stack](stacks ...S) Command {
	for _, stack := range stacks {
		if address := stack.WholeAddress(); !slices.Contains(c.Stacks(), address) {
			c = c.Append(Arg{Stack: address})
		}
	}
	return c
}

// With appends operands.
func (c Command) With(operands ...string) Command {
	for _, operand := range operands {
		c = c.Append(Arg{Value: operand})
	}
	return c
}

// Flags appends flags that take no value, such as "--force".
func (c Command) Flags(flags ...string) Command {
	for _, flag := range flags {
		c = c.Append(Arg{Flag: flag})
	}
	return c
}

// Option appends a flag that takes a value, once for each value.
func (c Command) Option(flag string, values ...string) Command {
	for _, value := range values {
		c = c.Append(Arg{Flag: flag, Value: value})
	}
	return c
}

// Append appends arguments of any kind.
func (c Command) Append(args ...Arg) Command {
	c.Args = slices.Concat(c.Args, args)
	return c
}

// Stacks returns the addresses of the command's stacks.
func (c Command) Stacks() (addresses []string) {
	for _, arg := range c.Args {
		if arg.Stack != "" {
			addresses = append(addresses, arg.Stack)
		}
	}
	return addresses
}

// Operands returns the arguments that are neither stacks nor flags.
func (c Command) Operands() (operands []string) {
	for _, arg := range c.Args {
		if arg.Stack == "" && arg.Flag == "" {
			operands = append(operands, arg.Value)
		}
	}
	return operands
}

// Lookup returns the value of the first flag with a name, such as "--region", and reports whether the command has that flag.
func (c Command) Lookup(name string) (value string, found bool) {
	for _, arg := range c.Args {
		if flag, joined, _ := strings.Cut(arg.Flag, "="); flag == name {
			return joined + arg.Value, true
		}
	}
	return "", false
}

// Has reports whether the command has the flag with a name, such as "--force".
func (c Command) Has(name string) bool {
	_, found := c.Lookup(name)
	return found
}

// Line returns the command line, quoted for the shells of this system. It is for a text that no view completes, such as a notification.
func (c Command) Line() string {
	words := []string{"slipway", c.Path}
	for _, arg := range c.Args {
		for _, word := range []string{arg.Stack, arg.Flag, arg.Value} {
			if word != "" && !arg.Quoted {
				word = texts.ForShell(word)
			}
			words = append(words, word)
		}
	}
	return texts.JoinNonEmpty(" ", words...)
}

// String returns the command as a message shows it, in backquotes.
func (c Command) String() string { return backquoted(c.Line()) }
