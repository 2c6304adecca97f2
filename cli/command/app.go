package command

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/internal/cdkapp"
	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/app/synth"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// newApp returns the CDK app of a command. templateStack names the stack if the app is a template file.
func newApp(inv *invocation, templateStack string) *cdkapp.App {
	g := inv.global
	return &cdkapp.App{
		Streams: inv.Streams, Clock: inv.Clock, Verbose: g.Verbose, JSON: inv.json,
		Account: g.Account, Region: g.Region, TemplateStack: templateStack, Lease: g.assembly, Took: inv.waited.addSynthesis,
		Validated: inv.waited.addValidation, SaltsPreviews: !g.Local && !g.Direct,
		Configure: func(opts *synth.Options, plane plane.Plane) {
			g.cdk.applyTo(opts, inv.Getenv)
			setLookups(inv.Streams, opts, plane, *g)
			opts.SavesNoLookups = g.emulator != nil
		},
	}
}

// addAppFlags adds the flags that select the CDK app and control its synthesis.
func addAppFlags(fs *pflag.FlagSet, a *cdkapp.Flags) {
	a.FlagSet = fs
	grouped(fs, groupApp, func(fs *pflag.FlagSet) {
		fs.StringVarP(&a.App, "app", "a", "", "`command` that runs the app, or a cloud assembly or template file (env SLIPWAY_APP, \"app\" in cdk.json)")
		fs.StringArrayVarP(&a.Context, "context", "c", nil, "context for the app as `key=value`; may be repeated")
		fs.StringVarP(&a.Output, "output", "o", "", "`directory` that the app writes its assembly to (default \"cdk.out\")")
		fs.BoolVar(&a.Strict, "strict", false, "fail if a construct reports a warning")
		fs.BoolVar(&a.IgnoreErrors, "ignore-errors", false, "continue even if a construct reports an error")
		fs.BoolVar(&a.NoValidation, "no-validation", false, "skip the CDK's built-in template validator")
	})
	hidden(fs, func(fs *pflag.FlagSet) {
		fs.BoolVar(&a.Validation, "validation", false, "the opposite of --no-validation")
	})
}

// addPreviewFlag adds --preview to a command that runs the app, but does not deploy it.
func addPreviewFlag(fs *pflag.FlagSet, a *cdkapp.Flags) {
	grouped(fs, groupSelection, func(fs *pflag.FlagSet) {
		fs.Var(previewFlag{&a.Preview}, "preview", "give the app the name of the preview `NAME`")
	})
}

// previewFlag is the value of --preview. It keeps the name, so that a suggested command can repeat it.
type previewFlag struct{ group *stackgroup.Spec }

func (f previewFlag) String() string { return f.group.Name }

func (previewFlag) Type() string { return "string" }

func (f previewFlag) Set(name string) error {
	*f.group = stackgroup.Spec{Name: name, Preview: true, Seconds: 1}
	return f.group.Check(runlog.CommandDeploy)
}

// addAddressFlags adds the flags of the app to a command that runs it only to find stacks. The help shows only --context, which often
// decides what the stacks are called.
func addAddressFlags(fs *pflag.FlagSet, a *cdkapp.Flags) {
	hidden(fs, func(fs *pflag.FlagSet) { addAppFlags(fs, a) })
	shown := fs.Lookup("context")
	shown.Hidden = false
	shown.Annotations[flagGroup] = []string{groupSelection}
}

// forSelection returns flags with which only the named stacks and their dependencies have to be complete. For a control plane, the app
// still bundles the assets of all stacks.
func forSelection(b *backend, patterns []string, a cdkapp.Flags, selection selectionFlags) cdkapp.Flags {
	if len(patterns) == 0 {
		return a
	}

	a.Patterns = patterns
	a.BundlesAll = b.plane.Capabilities().Reports != nil
	a.Needed = func(asm *assembly.Assembly) ([]*assembly.Stack, error) {
		asm.AssignAccount(b.selector.Scope.Account)

		opts := b.selector.WithDefaultEnvironment(assembly.SelectOptions{All: selection.All, Account: b.selector.Scope.Account})
		expanded := collections.Map(patterns, func(pattern string) string { return assembly.ExpandStage(asm.Stacks, pattern) })
		stacks, _, err := assembly.Select(asm, expanded, opts)

		return stacks, err
	}

	return a
}

// forDeploy returns the synthesis flags for the deploy and watch commands, which may skip parts of the synthesis. The plan and rehearse
// commands skip nothing, because a later deploy uses their cloud assembly.
func forDeploy(b *backend, patterns []string, a cdkapp.Flags, selection selectionFlags) cdkapp.Flags {
	a.Meanwhile = b.plane.Capabilities().WarmUp
	if b.app.Watched() {
		a = a.WithoutFindings()
	}
	return forSelection(b, patterns, a, selection)
}

// firstStackName returns the name of the stack in a command's first argument, or "" if that is a pattern or is not a stack.
func firstStackName(cmd *cobra.Command, args []string) string {
	if len(args) == 0 || !strings.Contains(cmd.Use, "STACK") {
		return ""
	}
	if name := addrs.ParseStack(args[0]).Name; state.ValidStackName(name) {
		return name
	}
	return ""
}

// printAnnotations prints the CDK annotations and validation findings of the stacks. It returns the fatal ones as an error.
func printAnnotations(streams *views.Streams, stacks []*assembly.Stack, a cdkapp.Flags) error {
	rules := assembly.FindingRules{Strict: a.Strict, StrictName: "--strict", IgnoreErrors: a.IgnoreErrors, IgnoreErrorsName: "--ignore-errors"}
	var fatal diag.Diagnostics
	names := addrs.Of(locate.RefsOf(stacks)...)
	for _, s := range stacks {
		for _, m := range s.Messages {
			d := rules.Diagnostic(s, m)
			d.Account = names.Account(locate.RefOf(s))
			switch {
			case m.Level == assembly.LevelInfo:
				streams.Note(m.Text, d.Where())
			case d.Severity == diag.Error:
				fatal = append(fatal, d)
			default:
				streams.Diagnostics(diag.Diagnostics{d})
			}
		}
	}
	return fatal.Err()
}

func stackEntries(stacks []*assembly.Stack) []views.StackEntry {
	list := []views.StackEntry{}
	for _, s := range stacks {
		e := views.StackEntry{ID: s.ID, DisplayName: s.DisplayName, Name: s.Name, Account: s.Account, Region: s.Region, DependsOn: s.DependsOn}
		if e.DependsOn == nil {
			e.DependsOn = []string{}
		}
		list = append(list, e)
	}
	return list
}

// merged returns a map with the entries of both maps, or nil if both are empty. If a key is in both, the value from the second map is
// used.
func merged[V any](first, second map[string]V) map[string]V {
	if len(first)+len(second) == 0 {
		return nil
	}
	return collections.Merge(first, second)
}
