// Package suggest completes the commands that Slipway advises (diag.Command), so that they work on the same target, app and stacks as the
// user's command. Mode has the flags that select the target, Request has those of the app and the stacks, and Saved keeps the Request of
// each recent run.
package suggest

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// modeFlag is a flag that selects where a command runs, such as --local. text is the flag as written on a command line.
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
	for _, name := range strings.Fields("local local-dir direct aws-emulator plane plane-region profile account region role-arn state-bucket state-prefix") {
		switch f := cmd.Flags().Lookup(name); {
		case f == nil || !f.Changed:
		case f.NoOptDefVal != "" && f.Value.String() == f.NoOptDefVal:
			flags = append(flags, modeFlag{name: name, text: "--" + name})
		default:
			ofRequester := name == "profile" && !slices.Contains(approversCommands, cmd.Name())
			for _, value := range FlagValues(f) {
				flags = append(flags, modeFlag{name: name, text: "--" + name + "=" + ForShell(value), value: value, ofRequester: ofRequester})
			}
		}
	}
	return flags
}

// With adds a flag that takes no value, unless the list already has a flag of that name.
func (flags Mode) With(name string) Mode {
	if slices.ContainsFunc(flags, func(f modeFlag) bool { return f.name == name && f.onlyFor == "" }) {
		return flags
	}
	return append(flags, modeFlag{name: name, text: "--" + name})
}

// Without removes the flags with some names.
func (flags Mode) Without(names ...string) Mode {
	return slices.DeleteFunc(slices.Clone(flags), func(f modeFlag) bool { return slices.Contains(names, f.name) })
}

// WithPlaneIn adds --plane-region for the commands that name another region, because --region alone also selects the control plane.
func (flags Mode) WithPlaneIn(region string) Mode {
	if slices.ContainsFunc(flags, func(f modeFlag) bool { return f.name == "plane-region" }) {
		return flags
	}
	return append(flags, modeFlag{name: "plane-region", text: "--plane-region=" + region, unlessIn: region})
}

// WithLocksIn adds the flags with which force-unlock reaches the locks in a control plane's state bucket.
func (flags Mode) WithLocksIn(bucket string) Mode {
	for _, f := range []modeFlag{{name: "direct", text: "--direct"}, {name: "state-bucket", text: "--state-bucket=" + ForShell(bucket)}} {
		f.onlyFor = "force-unlock"
		if !slices.Contains(flags, f) {
			flags = append(flags, f)
		}
	}
	return flags
}

// Complete adds the flags, such as --local, that an advised command needs and does not have.
func (flags Mode) Complete(advised diag.Command) diag.Command {
	completed := advised
	for _, f := range flags {
		if f.appliesTo(advised) && takesFlag(advised, f.name) {
			completed = completed.Append(typed(f.text))
		}
	}
	return completed
}

// appliesTo reports whether the flag's value is right for a command.
func (f modeFlag) appliesTo(c diag.Command) bool {
	switch {
	case f.ofRequester:
		approvesRun := c.Path == "runs approve" && slices.ContainsFunc(c.Operands(), run.ValidRunID)
		return !approvesRun
	case f.name == "account":
		return !addrs.NamesOtherAccount(c, f.value)
	case f.onlyFor != "":
		return c.Path == f.onlyFor
	case f.unlessIn != "":
		region, named := c.Lookup("--region")
		return named && region != f.unlessIn && c.Path != "doctor" && !c.Has("--direct")
	}
	return true
}

// takesFlag reports whether an advised command accepts the flag with a name, such as "local" or "region", and does not have it yet.
func takesFlag(c diag.Command, name string) bool {
	path := strings.Fields(c.Path)
	switch {
	case c.Has("--"+name) || c.Has("--help") || slices.Contains([]string{"onboard", "schema", "show", "version"}, c.Path):
		return false
	case name == "local" && c.Has("--direct"), (name == "direct" || name == "aws-emulator") && c.Has("--local"):
		return false
	case slices.Contains(path, "sandbox"):
		return name == "local-dir"
	case c.Path == "bootstrap":
		// The bootstrap command always uses the caller's own credentials, so it gets no --direct, --account or --role-arn. It works in only
		// one region, so it gets no --plane-region if it already has --region.
		secondRegion := name == "plane-region" && c.Has("--region")
		return !slices.Contains([]string{"direct", "account", "role-arn"}, name) && !secondRegion
	case slices.Contains(path, "list"):
		return name != "account" // Omit --account, so that a suggested list command also shows the stacks of other accounts.
	}
	return true
}

// typed returns the argument for a word of the user's command line, which is quoted for a shell.
func typed(word string) diag.Arg {
	if strings.HasPrefix(word, "--") {
		return diag.Arg{Flag: word, Quoted: true}
	}
	return diag.Arg{Value: word, Quoted: true}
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

// Complete adds the stack arguments and flags of the user's original command to an advised command. It skips those that the advised
// command does not accept, already has, or reverses.
func (r Request) Complete(root *cobra.Command, advised diag.Command) diag.Command {
	target, _, err := root.Find(strings.Fields(advised.Path))
	if err != nil {
		return advised
	}
	runsApp := TakesApp(target) || target.Flag("preview") != nil
	// A saved plan already specifies its app.
	if !runsApp || advised.Has("--help") || advised.Has("--plan") {
		return advised
	}

	completed := advised.Append(collections.Map(r.stacksFor(advised), typed)...)
	for _, flag := range r.Flags {
		name, value, _ := strings.Cut(strings.TrimPrefix(flag, "--"), "=")
		selectsAgain := (name == "group" && len(advised.Args) > 0) || (name == "preview" && advised.Has("--group"))
		switch {
		case advised.Path == "destroy" && selectsAgain:
			// Leave the flag out, because the advised destroy command already says which stacks to destroy.
		case name == "preview" && target.Flag(name) == nil:
			// The advised command has no --preview flag, so pass the preview's name as CDK context. Otherwise the app would synthesize
			// its permanent stacks instead of the preview's temporary ones.
			completed = completed.Append(typed("--context=" + stackgroup.ContextKey + "=" + value))
		case target.Flag(name) != nil && !advised.Has("--"+name) && !advised.Has("--"+strings.TrimPrefix(name, "no-")):
			completed = completed.Append(typed(flag))
		}
	}
	return completed
}

// stacksFor returns the stack arguments to copy from the user's command to an advised command. They are copied only between commands of
// the same kind: from destroy to destroy, or among deploy, diff, plan, rehearse and watch. If the advised command already selects stacks,
// only --exclusively is copied.
func (r Request) stacksFor(advised diag.Command) []string {
	deploys := []string{"deploy", "diff", "plan", "rehearse", "watch"}
	bothDeploy := slices.Contains(deploys, r.Command) && slices.Contains(deploys, advised.Path)
	bothDestroy := r.Command == "destroy" && advised.Path == "destroy"
	if !bothDeploy && !bothDestroy {
		return nil
	}

	namesStacks := len(advised.Stacks())+len(advised.Operands()) > 0
	selects := namesStacks || slices.ContainsFunc([]string{"--all", "--group", "--preview"}, advised.Has)
	return slices.DeleteFunc(slices.Clone(r.Stacks), func(word string) bool {
		if word == "--exclusively" {
			return advised.Has(word)
		}
		return selects
	})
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
