package command

import (
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// modeFlag is a flag that says where a command works, and its text on a command line, with a leading blank.
type modeFlag struct{ name, text string }

// modeFlags are the flags that a suggested command needs to work where the current one does. Without --local, for example, it would
// go to AWS. Settings of the environment and of cdk.json are not among them, because they also apply to the next command.
type modeFlags []modeFlag

func modeFlagsOf(cmd *cobra.Command) (flags modeFlags) {
	if cmd.Name() == "onboard" {
		return nil // it runs with the credentials of another account than the commands that it suggests
	}
	for _, name := range []string{"local", "local-dir", "direct", "plane", "plane-region", "profile", "account", "region", "role-arn", "state-bucket", "state-prefix", "context"} {
		switch f := cmd.Flags().Lookup(name); {
		case f == nil || !f.Changed:
		case f.NoOptDefVal != "" && f.Value.String() == f.NoOptDefVal:
			flags = append(flags, modeFlag{name, " --" + name})
		default:
			for _, value := range flagValues(f) {
				flags = append(flags, modeFlag{name, " --" + name + "=" + forShell(value)})
			}
		}
	}
	return flags
}

// with adds a flag, unless there is one of that name.
func (flags modeFlags) with(name, text string) modeFlags {
	if slices.ContainsFunc(flags, func(f modeFlag) bool { return f.name == name }) {
		return flags
	}
	return append(flags, modeFlag{name, text})
}

var suggestedCommand = regexp.MustCompile("`slipway [a-z][^`\n]*`")

// complete adds the flags to each command that a message quotes. A flag that the command already has keeps its value.
func (flags modeFlags) complete(message string) string {
	return suggestedCommand.ReplaceAllStringFunc(message, func(quoted string) string {
		command := strings.Trim(quoted, "`")
		words := strings.Fields(command)[1:]
		for _, f := range flags {
			if takesFlag(words, f.name) {
				command += f.text
			}
		}
		return "`" + command + "`"
	})
}

// takesFlag reports whether a mode flag is added to the command with these words.
func takesFlag(words []string, name string) bool {
	has := func(name string) bool {
		return slices.ContainsFunc(words, func(word string) bool { return word == "--"+name || strings.HasPrefix(word, "--"+name+"=") })
	}
	switch {
	case has(name) || has("help") || slices.Contains([]string{"onboard", "schema", "show", "version"}, words[0]):
		return false
	case name == "context":
		// With other context, these commands would compare the state with another app, and find nothing to do.
		return slices.Contains([]string{"import", "orphan", "refactor"}, words[0])
	case name == "local" && has("direct"), name == "direct" && has("local"):
		return false
	case words[0] == "sandbox":
		return name == "local-dir"
	case words[0] == "bootstrap":
		// It installs with the caller's own credentials, and in one region.
		return !slices.Contains([]string{"direct", "account", "role-arn"}, name) && !(name == "plane-region" && has("region"))
	case slices.Contains(words[:min(len(words), 2)], "list"):
		return name != "account" // a list is suggested to show what the command has not found
	}
	return true
}
