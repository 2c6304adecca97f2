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
	for _, name := range []string{"local", "local-dir", "direct", "plane", "plane-region", "profile", "account", "region", "role-arn", "state-bucket", "state-prefix"} {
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
	has := func(name string) bool { return hasFlag(words, name) }
	switch {
	case has(name) || has("help") || slices.Contains([]string{"onboard", "schema", "show", "version"}, words[0]):
		return false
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

// appRequest has the stacks and the app flags of the current command. A suggested command that runs the app needs the same, or it would be about
// other templates or stacks.
type appRequest struct{ cmd *cobra.Command }

// complete adds the stacks, the app, the context and the parameters to each command that a message quotes, as far as it takes them.
func (r appRequest) complete(message string) string {
	return suggestedCommand.ReplaceAllStringFunc(message, func(quoted string) string {
		words := strings.Fields(strings.Trim(quoted, "`"))[1:]
		target, rest, err := r.cmd.Root().Find(words)
		// A saved plan has its own app.
		if err != nil || target.Flags().Lookup("app") == nil || hasFlag(rest, "help") || hasFlag(rest, "plan") {
			return quoted
		}
		added := r.stacksFor(target, rest)
		for _, name := range []string{"app", "context", "parameters", "parameters-file"} {
			f := r.cmd.Flags().Lookup(name)
			if f == nil || !f.Changed || target.Flags().Lookup(name) == nil || hasFlag(rest, name) {
				continue
			}
			for _, value := range flagValues(f) {
				if name == "parameters" {
					key, _, _ := strings.Cut(value, "=")
					added = append(added, "--parameters="+forShell(key)+"=<value>") // The value may be a secret.
				} else {
					added = append(added, "--"+name+"="+forShell(value))
				}
			}
		}
		return "`" + strings.Join(append([]string{strings.Trim(quoted, "`")}, added...), " ") + "`"
	})
}

// stacksFor returns the current selection of stacks for a command that plans a deploy and has no arguments of its own.
func (r appRequest) stacksFor(target *cobra.Command, given []string) (words []string) {
	plans := func(cmd *cobra.Command) bool {
		return slices.Contains([]string{"deploy", "diff", "plan", "rehearse", "watch"}, cmd.Name()) && cmd.Parent() == cmd.Root()
	}
	isArgument := func(word string) bool { return !strings.HasPrefix(word, "--") || word == "--all" }
	if !plans(r.cmd) || !plans(target) || slices.ContainsFunc(given, isArgument) {
		return nil
	}
	for _, stack := range r.cmd.Flags().Args() {
		words = append(words, forShell(stack))
	}
	for _, name := range []string{"all", "exclusively"} {
		if on, _ := r.cmd.Flags().GetBool(name); on {
			words = append(words, "--"+name)
		}
	}
	return words
}

func hasFlag(words []string, name string) bool {
	return slices.ContainsFunc(words, func(word string) bool { return word == "--"+name || strings.HasPrefix(word, "--"+name+"=") })
}
