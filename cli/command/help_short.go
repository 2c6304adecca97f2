package command

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// dailyWork is the group of commands that the overview lists.
const dailyWork = "Daily work"

// overview returns what slipway prints without arguments. It fits on a terminal of 80 columns and 24 lines.
func overview(root *cobra.Command) string {
	var b strings.Builder
	b.WriteString("Slipway deploys AWS CDK apps without CloudFormation.\n")
	commandsSection(&b, dailyWork, commandsIn(root, dailyWork), len("--direct"))

	b.WriteString(`
Where a command runs
  --local    in a simulated AWS on this machine, without an account
  --direct   on this machine, with your own AWS credentials
  no flag    in the control plane of your account

Try it in the directory of your app
  slipway diff --all --local
  slipway deploy --all --local

`)
	b.WriteString("`slipway --help` lists all commands, and `slipway COMMAND -h` describes one.\n")
	return b.String()
}

// asksForShortHelp reports whether a command line has -h for a command with everyday flags.
func asksForShortHelp(cmd *cobra.Command, args []string) bool {
	isLong := func(arg string) bool { return strings.HasPrefix(arg, "--help") }
	return everydayFlags[commandName(cmd)] != nil && cmd.Flags().Changed("help") && !slices.ContainsFunc(args, isLong)
}

// shortHelp returns a command's usage, its examples and its everyday flags.
func shortHelp(cmd *cobra.Command) string {
	everyday := pflag.NewFlagSet("", pflag.ContinueOnError)
	for _, name := range everydayFlags[commandName(cmd)] {
		everyday.AddFlag(forHelp(cmd.Flag(name)))
	}

	return cmd.Short + ".\n\nUsage\n  " + cmd.UseLine() + "\n" + examplesHelp(cmd) +
		"\n" + everydayHeading + "\n" + everyday.FlagUsages() +
		"\n`" + cmd.CommandPath() + " --help` describes the command and all its flags.\n"
}
