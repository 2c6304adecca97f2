package addrs

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
)

// WholeAddress returns the word that names the stack in a command that a message advises, such as 111122223333/eu-west-1/Shop.
//
// The code that writes a message can't know what a bare name will mean to its reader: that depends on the app, the credentials and the
// mode, and a run's messages are stored for other readers. The region is never written as --region, because that flag also says where the
// control plane is.
func (s StackRef) WholeAddress() string {
	// An address leaves out an account or region that is not known, and it can't have a region without an account.
	known := ParseStack(texts.JoinNonEmpty("/", s.Account, s.Region, s.Name))
	return texts.JoinNonEmpty("/", known.Account, known.Region, s.Name)
}

// InCommand returns the whole addresses of stacks, each once, as a user types them in a shell.
func InCommand(stacks ...StackRef) string {
	var words []string
	for _, s := range stacks {
		if word := texts.ForShell(s.WholeAddress()); !slices.Contains(words, word) {
			words = append(words, word)
		}
	}
	return strings.Join(words, " ")
}

// Outermost returns the stack that contains a nested stack at any depth, or the stack itself if it is not nested.
func Outermost(stack StackRef) StackRef {
	stack.Name, _, _ = strings.Cut(stack.Name, "~")
	return stack
}

// NamesOtherAccount reports whether a command names a stack in another account. Such a command refuses --account.
func NamesOtherAccount(command diag.Command, account string) bool {
	return slices.ContainsFunc(command.Stacks(), func(address string) bool {
		named := ParseStack(address).Account
		return named != "" && named != account
	})
}

// RemoveCommand returns the command that removes resources from a stack's state. A name is a logical ID, or the physical ID of a resource
// that is no longer in use. Without names, the command removes the whole state.
func RemoveCommand(stack StackRef, names ...string) diag.Command {
	return diag.Slipway("state rm").On(stack).With(names...)
}
