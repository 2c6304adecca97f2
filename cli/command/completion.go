package command

import (
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/views"
)

func newCompletion(inv *invocation) *cobra.Command {
	shells := []string{"bash", "fish", "powershell", "zsh"}
	return &cobra.Command{
		Use:   "completion SHELL",
		Short: "Print a shell completion script",
		Long: "Completion prints a script for bash, fish, powershell or zsh that completes commands, flags, their values,\n" +
			"stacks and runs. It finds stacks in an existing cdk.out and in the state, and never runs the app.",
		Example: `  # bash, for this session
  source <(slipway completion bash)

  # fish, permanently
  slipway completion fish > ~/.config/fish/completions/slipway.fish

  # zsh, permanently
  slipway completion zsh > "${fpath[1]}/_slipway"`,
		Args:      oneArgument("the name of a SHELL: " + strings.Join(shells, ", ")),
		ValidArgs: shells,
		RunE:      func(_ *cobra.Command, args []string) error { return runCompletion(inv, shells, args) },
	}
}

func runCompletion(inv *invocation, shells, args []string) error {
	root := inv.cmd.Root()
	out := inv.Streams.Out.Writer
	switch args[0] {
	case "bash":
		return root.GenBashCompletionV2(out, true)
	case "fish":
		return root.GenFishCompletion(out, true)
	case "powershell":
		return root.GenPowerShellCompletionWithDesc(out)
	case "zsh":
		return root.GenZshCompletion(out)
	default:
		return usage(fmt.Sprintf("no completion for the shell %q", args[0]), "There is one for "+strings.Join(shells, ", ")+".")
	}
}

// Tree returns the command tree for generating documentation and completions. Its flag defaults ignore the environment, and its commands
// are not meant to be run.
func Tree() *cobra.Command {
	unset := func(string) string { return "" }
	return newRoot(newInvocation(&Environment{Streams: views.NewStreams(os.Stdin, os.Stdout, os.Stderr, unset), Getenv: unset}))
}
