package command

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// modesTopic is the name of the help topic that has all flags for the mode.
const modesTopic = "modes"

func newModesTopic() *cobra.Command {
	return &cobra.Command{
		Use:   modesTopic,
		Short: "The modes, and all flags that select where a command runs",
		Long: `A command runs in one of three modes. With --local, it uses the sandbox, a simulated AWS on this machine. With --direct, it
calls AWS from this machine, with your own credentials. Otherwise it sends its request to the control plane in your account.

A flag overrides its environment variable, which overrides the project's setting in cdk.json:

  {"context": {"slipway": {"mode": "direct"}}}

The setting is "local", "direct" or "control-plane". Every command accepts the flags below.`,
	}
}

func isModesTopic(cmd *cobra.Command) bool { return commandName(cmd) == modesTopic }

// commonModeFlags are the flags for the mode that a command's help shows, unless fewerModeFlags has the command.
var commonModeFlags = []string{"local", "direct", "profile", "region"}

// fewerModeFlags has the commands that have no choice of mode, each with the flags that still apply. An entry also covers the subcommands.
var fewerModeFlags = map[string][]string{
	"completion": nil, "help": nil, "schema": nil, "show": nil, "version": nil, "rollout assemble": nil,
	"sandbox": {"local-dir"},
	"onboard": {"profile", "region"},
	"setup":   {"profile", "plane"},
}

// modeFlagsOf returns the names of the flags for the mode that a command's help shows.
func modeFlagsOf(cmd *cobra.Command) []string {
	for c := cmd; c != nil; c = c.Parent() {
		if flags, ok := fewerModeFlags[commandName(c)]; ok {
			return flags
		}
	}
	return commonModeFlags
}

// leftToModesTopic reports whether a command's help leaves a flag to the topic on modes.
func leftToModesTopic(cmd *cobra.Command, f *pflag.Flag) bool {
	return isModeFlag(f) && !slices.Contains(modeFlagsOf(cmd), f.Name)
}

func isModeFlag(f *pflag.Flag) bool { return slices.Contains(f.Annotations[flagGroup], groupMode) }

// modesHelp returns the help of the topic on modes.
func modesHelp(topic *cobra.Command) string {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	topic.InheritedFlags().VisitAll(func(f *pflag.Flag) {
		if isModeFlag(f) && inHelp(topic, f) {
			flags.AddFlag(forHelp(f))
		}
	})
	return strings.Join([]string{description(topic), "", groupMode, flags.FlagUsages()}, "\n")
}
