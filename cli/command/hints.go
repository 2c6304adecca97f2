package command

import (
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/internal/core/stackgroup"
)

// modeFlag is a flag that says where a command works, and its text on a command line, with a leading blank.
type modeFlag struct{ name, text string }

// modeFlags are the flags that a suggested command needs to work where the current one does. Without --local, for example, it would
// go to AWS. Settings of the environment and of cdk.json are not among them, because they also apply to the next command.
type modeFlags []modeFlag

func modeFlagsOf(cmd *cobra.Command) (flags modeFlags) {
	if cmd.Name() == "onboard" {
		return nil // onboard uses another account's credentials than the commands that it suggests.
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
		return name != "account" // A suggested list should also show the stacks of other accounts.
	}
	return true
}

// appRequest has the stacks and the app flags of a command, quoted for a shell. A suggested command that runs the app needs the same, or it
// would be about other templates or stacks.
type appRequest struct {
	// Command is the command without the program's name, such as "deploy".
	Command string `json:"command"`
	// Stacks has the arguments and flags that select stacks.
	Stacks []string `json:"stacks,omitempty"`
	// Flags have the form --name=value.
	Flags []string `json:"flags,omitempty"`
}

// These flags are part of every request.
var (
	stackFlags   = []string{"all", "exclusively"}
	requestFlags = []string{"app", "context", "parameters", "parameters-file", "group", "preview", "expires"}
)

func commandName(cmd *cobra.Command) string { return strings.TrimPrefix(cmd.CommandPath(), "slipway ") }

// requestOf returns the request of a command. more names further flags to include.
func requestOf(cmd *cobra.Command, more ...string) appRequest {
	r := appRequest{Command: commandName(cmd)}
	for _, stack := range cmd.Flags().Args() {
		r.Stacks = append(r.Stacks, forShell(stack))
	}
	for _, name := range stackFlags {
		if on, _ := cmd.Flags().GetBool(name); on {
			r.Stacks = append(r.Stacks, "--"+name)
		}
	}
	for _, name := range slices.Concat(requestFlags, more) {
		f := cmd.Flags().Lookup(name)
		if f == nil || !f.Changed {
			continue
		}
		for _, value := range flagValues(f) {
			if name == "parameters" {
				key, _, _ := strings.Cut(value, "=")
				r.Flags = append(r.Flags, "--parameters="+forShell(key)+"=<value>") // The value may be a secret.
			} else {
				r.Flags = append(r.Flags, "--"+name+"="+forShell(value))
			}
		}
	}
	return r
}

// complete adds the request to each command that a message quotes.
func (r appRequest) complete(root *cobra.Command, message string) string {
	return suggestedCommand.ReplaceAllStringFunc(message, func(quoted string) string {
		return "`" + r.completeCommand(root, strings.Trim(quoted, "`")) + "`"
	})
}

// completeCommand adds the stacks and the flags to a command line, as far as it takes them and has none of its own.
func (r appRequest) completeCommand(root *cobra.Command, line string) string {
	target, rest, err := root.Find(strings.Fields(line)[1:])
	// A saved plan has its own app.
	if err != nil || target.Flags().Lookup("app") == nil || hasFlag(rest, "help") || hasFlag(rest, "plan") {
		return line
	}
	words := append([]string{line}, r.stacksFor(commandName(target), rest)...)
	for _, flag := range r.Flags {
		name, value, _ := strings.Cut(strings.TrimPrefix(flag, "--"), "=")
		switch {
		case commandName(target) == "destroy" && (name == "group" && len(rest) > 0 || hasFlag(rest, "group") && name == "preview"):
			// The command already says what it destroys.
		case name == "preview" && target.Flag(name) == nil:
			words = append(words, "--context="+stackgroup.ContextKey+"="+value) // Without it, the app has the permanent stacks.
		case target.Flag(name) != nil && !hasFlag(rest, name):
			words = append(words, flag)
		}
	}
	return strings.Join(words, " ")
}

// stacksFor returns the selection of stacks for a command of the same kind. One with arguments of its own only keeps --exclusively.
func (r appRequest) stacksFor(command string, given []string) []string {
	deploys := []string{"deploy", "diff", "plan", "rehearse", "watch"}
	sameKind := slices.Contains(deploys, r.Command) && slices.Contains(deploys, command) || r.Command == "destroy" && command == "destroy"
	if !sameKind {
		return nil
	}
	selects := slices.ContainsFunc(given, func(word string) bool { return !strings.HasPrefix(word, "--") || word == "--all" })
	return slices.DeleteFunc(slices.Clone(r.Stacks), func(word string) bool {
		return slices.Contains(given, word) || selects && word != "--exclusively"
	})
}

func hasFlag(words []string, name string) bool {
	return slices.ContainsFunc(words, func(word string) bool { return word == "--"+name || strings.HasPrefix(word, "--"+name+"=") })
}
