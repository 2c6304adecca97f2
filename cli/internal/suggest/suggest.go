// Package suggest completes the commands that Slipway suggests in its messages, so that they work on the same target, app and stacks as the
// user's command. Mode has the flags that select the target, Request has those of the app and the stacks, and Saved keeps the Request of
// each recent run.
package suggest

import (
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// modeFlag is a flag that selects where a command runs, such as --local. The text field is the flag as written on a command line, with a
// leading space.
type modeFlag struct {
	name, text string
	// value is set for the flags that the user has given.
	value string
	// unlessIn, if set, limits the flag to the commands that name another region.
	unlessIn string
	// ofRequester is true for the profile with which a run is requested. Nobody can approve that run with it.
	ofRequester bool
	// onlyFor, if set, limits the flag to one command.
	onlyFor string
}

// Mode are the flags that make a suggested command run against the same target as the current command. Without --local, for example,
// the suggested command would go to AWS. Settings from the environment and from cdk.json are not included, because they apply to the next
// command anyway.
type Mode []modeFlag

// approversCommands are the subcommands of runs and rollout that an approver uses too.
var approversCommands = []string{"list", "show", "watch", "approve", "reject"}

// ModeOf returns those flags of the user's command that select where it runs.
func ModeOf(cmd *cobra.Command) (flags Mode) {
	if cmd.Name() == "onboard" {
		// Add no flags to the commands that `slipway onboard` suggests. The user must run those with credentials for a different account.
		return nil
	}
	for _, name := range []string{"local", "local-dir", "direct", "plane", "plane-region", "profile", "account", "region", "role-arn", "state-bucket", "state-prefix"} {
		switch f := cmd.Flags().Lookup(name); {
		case f == nil || !f.Changed:
		case f.NoOptDefVal != "" && f.Value.String() == f.NoOptDefVal:
			flags = append(flags, modeFlag{name: name, text: " --" + name})
		default:
			ofRequester := name == "profile" && !slices.Contains(approversCommands, cmd.Name())
			for _, value := range FlagValues(f) {
				flags = append(flags, modeFlag{name: name, text: " --" + name + "=" + ForShell(value), value: value, ofRequester: ofRequester})
			}
		}
	}
	return flags
}

// With adds a flag, unless the list already has a flag of that name.
func (flags Mode) With(name, text string) Mode {
	if slices.ContainsFunc(flags, func(f modeFlag) bool { return f.name == name && f.onlyFor == "" }) {
		return flags
	}
	return append(flags, modeFlag{name: name, text: text})
}

// Without removes the flags with some names.
func (flags Mode) Without(names ...string) Mode {
	return slices.DeleteFunc(slices.Clone(flags), func(f modeFlag) bool { return slices.Contains(names, f.name) })
}

// WithPlaneIn adds --plane-region for the commands that name another region, because --region alone also selects the control plane. The
// advice of releases up to 0.7.0 names regions in that way.
func (flags Mode) WithPlaneIn(region string) Mode {
	if slices.ContainsFunc(flags, func(f modeFlag) bool { return f.name == "plane-region" }) {
		return flags
	}
	return append(flags, modeFlag{name: "plane-region", text: " --plane-region=" + region, unlessIn: region})
}

// WithLocksIn adds the flags with which force-unlock reaches the locks in a control plane's state bucket.
func (flags Mode) WithLocksIn(bucket string) Mode {
	for _, f := range []modeFlag{{name: "direct", text: " --direct"}, {name: "state-bucket", text: " --state-bucket=" + ForShell(bucket)}} {
		f.onlyFor = "force-unlock"
		if !slices.Contains(flags, f) {
			flags = append(flags, f)
		}
	}
	return flags
}

// namesOtherRegion reports whether a command on stacks has --region with another value than the given one.
func namesOtherRegion(words []string, region string) bool {
	i := slices.Index(words, "--region")
	return i >= 0 && i+1 < len(words) && words[i+1] != region && words[0] != "doctor" && !hasFlag(words, "direct")
}

// QuotedCommand matches a command that a message suggests in backquotes.
var QuotedCommand = regexp.MustCompile("`slipway [a-z][^`\n]*`")

// Complete adds the flags, such as --local, to each slipway command that the message suggests in backquotes. It skips flags that the
// suggested command already has.
func (flags Mode) Complete(message string) string {
	return QuotedCommand.ReplaceAllStringFunc(message, func(quoted string) string {
		command := strings.Trim(quoted, "`")
		words := strings.Fields(command)[1:]
		approvesRun := len(words) > 2 && words[1] == "approve" && run.ValidRunID(words[2])
		for _, f := range flags {
			if (f.ofRequester && approvesRun) || (f.name == "account" && addrs.NamesOtherAccount(words, f.value)) {
				continue
			}
			if f.onlyFor != "" && f.onlyFor != words[0] {
				continue
			}
			if takesFlag(words, f.name) && (f.unlessIn == "" || namesOtherRegion(words, f.unlessIn)) {
				command += f.text
			}
		}
		return "`" + command + "`"
	})
}

// takesFlag reports whether the named flag, such as "local" or "region", should be added to a command that Slipway suggests. words holds
// the words of that command after "slipway".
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
		// The bootstrap command always uses the caller's own credentials, so it gets no --direct, --account or --role-arn. It works in only
		// one region, so it gets no --plane-region if it already has --region.
		return !slices.Contains([]string{"direct", "account", "role-arn"}, name) && !(name == "plane-region" && has("region"))
	case slices.Contains(words[:min(len(words), 2)], "list"):
		return name != "account" // Omit --account, so that a suggested list command also shows the stacks of other accounts.
	}
	return true
}

// Request holds a command's stack selection and app flags, quoted for a shell. A suggested command that runs the app must repeat these
// arguments, or it would act on different templates or stacks.
type Request struct {
	// Command is the command without the program's name, such as "deploy".
	Command string `json:"command"`
	// Stacks has the arguments and flags that select stacks.
	Stacks []string `json:"stacks,omitempty"`
	// Flags have the form --name=value.
	Flags []string `json:"flags,omitempty"`
}

// These flags of the user's command are always remembered (in a Request), so that the commands that Slipway suggests can repeat them.
var (
	stackFlags   = []string{"all", "exclusively"}
	requestFlags = []string{"app", "context", "parameters", "parameters-file", "group", "preview", "expires", "no-lookups", "no-previous-parameters"}
)

func commandPath(cmd *cobra.Command) string { return strings.TrimPrefix(cmd.CommandPath(), "slipway ") }

// RequestOf collects the stack arguments and app flags of cmd, so that a suggested command can repeat them. The more argument names
// additional flags to collect.
func RequestOf(cmd *cobra.Command, more ...string) Request {
	r := Request{Command: commandPath(cmd)}
	for _, stack := range cmd.Flags().Args() {
		r.Stacks = append(r.Stacks, ForShell(stack))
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
		for _, value := range FlagValues(f) {
			if name == "parameters" {
				key, _, _ := strings.Cut(value, "=")
				// Keep only the parameter's name, because its value may be a secret.
				r.Flags = append(r.Flags, "--parameters="+ForShell(key)+"=<value>")
			} else {
				r.Flags = append(r.Flags, "--"+name+"="+ForShell(value))
			}
		}
	}
	return r
}

// Complete adds the stack arguments and flags of the user's original command to each command that a message suggests in backquotes.
func (r Request) Complete(root *cobra.Command, message string) string {
	return QuotedCommand.ReplaceAllStringFunc(message, func(quoted string) string {
		return "`" + r.completeCommand(root, strings.Trim(quoted, "`")) + "`"
	})
}

// completeCommand adds the stack arguments and flags of the user's original command to line, which is a command that Slipway suggests. It
// skips those that the suggested command does not accept, already has, or reverses.
func (r Request) completeCommand(root *cobra.Command, line string) string {
	target, rest, err := root.Find(strings.Fields(line)[1:])
	// A saved plan already specifies its app.
	if err != nil || (!TakesApp(target) && target.Flag("preview") == nil) || hasFlag(rest, "help") || hasFlag(rest, "plan") {
		return line
	}
	words := append([]string{line}, r.stacksFor(commandPath(target), rest)...)
	for _, flag := range r.Flags {
		name, value, _ := strings.Cut(strings.TrimPrefix(flag, "--"), "=")
		switch {
		case commandPath(target) == "destroy" && (name == "group" && len(rest) > 0 || hasFlag(rest, "group") && name == "preview"):
			// Leave the flag out, because the suggested destroy command already says which stacks to destroy.
		case name == "preview" && target.Flag(name) == nil:
			// The suggested command has no --preview flag, so pass the preview's name as CDK context. Otherwise the app would synthesize
			// its permanent stacks instead of the preview's temporary ones.
			words = append(words, "--context="+stackgroup.ContextKey+"="+value)
		case target.Flag(name) != nil && !hasFlag(rest, name) && !hasFlag(rest, strings.TrimPrefix(name, "no-")):
			words = append(words, flag)
		}
	}
	return strings.Join(words, " ")
}

// stacksFor returns the stack arguments to copy from the user's command to a suggested command. They are copied only between commands of
// the same kind: from destroy to destroy, or among deploy, diff, plan, rehearse and watch. If the suggested command already selects stacks,
// only --exclusively is copied.
func (r Request) stacksFor(command string, given []string) []string {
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

// ForShell quotes text as one argument for a POSIX shell.
func ForShell(text string) string { return texts.ForShell(text) }

// FlagValues returns the values of a flag. To pass them on a command line, repeat the flag once for each value.
func FlagValues(f *pflag.Flag) []string {
	if roles, ok := f.Value.(interface{ Values() []string }); ok {
		return roles.Values()
	}
	if list, ok := f.Value.(pflag.SliceValue); ok {
		return list.GetSlice()
	}
	return []string{f.Value.String()}
}

// TakesApp reports whether a command's help has --app.
func TakesApp(cmd *cobra.Command) bool {
	f := cmd.Flags().Lookup("app")
	return f != nil && !f.Hidden
}
