package command

import (
	"cmp"
	"context"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/model/addrs"
	"github.com/slipway-cdk/slipway/internal/model/findings"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/synth"
)

// synthesize runs the CDK app, or reads the cloud assembly given by --app. The plane argument (the backend that executes the command)
// supplies the app's default account and region. It may be nil.
func (env *environment) synthesize(ctx context.Context, plane Plane, a appFlags, g globalFlags) (*assembly.Assembly, error) {
	opts, err := env.synthOptions(ctx, plane, a, g)
	if err != nil {
		return nil, err
	}
	if g.Verbose || !env.json { // With --json, the output of a failed app goes into the JSON document instead.
		opts.Stderr = env.streams.Passthrough()
		opts.Shown = !env.json
	}
	opts.Notice = func(text string) { env.streams.Notice("%s", text) }
	defer env.streams.Waiting("Synthesizing the app", env.clock)()
	command, ready, err := synth.FindApp(opts)
	if err != nil || command == "" {
		return synth.Run(ctx, opts)
	}
	if err := env.lockAssembly(ctx, opts, ready); err != nil {
		return nil, err
	}
	if ready {
		return synth.Run(ctx, opts)
	}
	opts.Output = env.assembly.Dir
	run := func() (*assembly.Assembly, error) { return env.runApp(ctx, command, opts, a.meanwhile) }
	var asm *assembly.Assembly
	if env.ownOutput != nil {
		asm, err = env.ownOutput.synthesize(ctx, run)
	} else {
		asm, err = run()
	}
	if err != nil {
		return nil, err
	}
	return asm, env.assembly.Written()
}

// lockAssembly locks the directory of the app's assembly until the command ends. ready is true if the assembly is only read.
func (env *environment) lockAssembly(ctx context.Context, opts synth.Options, ready bool) error {
	dir, err := synth.AssemblyDir(opts)
	switch {
	case err != nil:
		return err
	case ready:
		return env.assembly.Read(ctx, dir, opts.Notice)
	case opts.Output != "" || env.leavesAssembly:
		return env.assembly.Write(ctx, dir, opts.Notice)
	}
	return env.assembly.WriteAnywhere(dir, opts.Notice)
}

// synthOptions returns the options for running the app without showing its output.
func (env *environment) synthOptions(ctx context.Context, plane Plane, a appFlags, g globalFlags) (opts synth.Options, err error) {
	opts = synth.Options{App: a.App, Output: a.Output, Account: g.Account, Region: g.Region, Env: a.environment(), Needed: a.needed}
	opts.StackName = env.templateStack
	if opts.Context, err = synth.ParseContext(a.Context); err != nil {
		return opts, err
	}
	// As with the CDK CLI, validation errors don't fail the synthesis. Slipway decides afterwards whether they are fatal, because that depends
	// on the selected stacks and the flags.
	opts.Context = merged(map[string]any{"@aws-cdk/core:failSynthOnValidationErrors": false}, opts.Context)
	g.cdk.applyTo(&opts, env.getenv)
	// Without a home directory, the optional ~/.cdk.json is skipped.
	opts.HomeDir, _ = os.UserHomeDir()
	if plane != nil {
		account, region, err := plane.Identity(ctx)
		if err != nil {
			return opts, err
		}
		opts.Account, opts.Region = cmp.Or(g.Account, account), cmp.Or(g.Region, region)
	}
	env.lookups(&opts, plane, g)
	return opts, nil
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

// withDefaultEnvironment returns the stack selection options with the default account and region filled in. These defaults apply to environment-agnostic
// stacks.
func (env *environment) withDefaultEnvironment(opts assembly.SelectOptions) assembly.SelectOptions {
	opts.Home = env.home.Account
	opts.HomeRegion = env.home.Region
	return opts
}

// awaitSetupChecks waits for the checks that started in the background when the Plane (the backend that executes the command) was opened.
// They run while the app synthesizes. It prints their warnings and errors.
func (env *environment) awaitSetupChecks(ctx context.Context, plane Plane) error {
	wait := plane.Capabilities().Ready
	if wait == nil {
		return nil
	}
	found, err := wait(ctx)
	env.streams.Diagnostics(found)
	return err
}

// chooseStacks returns the stacks that match the patterns. It prints a notice for each stack that it adds as a dependency or a dependent.
// If --account is given, environment-agnostic stacks are assigned to that account, and stacks of other accounts are left out. plane may be
// nil.
func (env *environment) chooseStacks(ctx context.Context, plane Plane, asm *assembly.Assembly, patterns []string, opts assembly.SelectOptions) ([]*assembly.Stack, error) {
	asm.AssignAccount(env.scope.account)
	opts = env.withDefaultEnvironment(opts)
	// Ignore the error, because the second call of Select below returns it too.
	everywhere, _, _ := assembly.Select(asm, patterns, opts)
	opts.Account = env.scope.account
	opts.Unambiguous = true
	if plane != nil {
		var err error
		if opts.Home, _, err = plane.Identity(ctx); err != nil {
			return nil, err
		}
	}
	selected, added, err := assembly.Select(asm, patterns, opts)
	if err != nil {
		return nil, err
	}
	var leftOut []string
	for _, s := range everywhere {
		if opts.Account != "" && s.Account != opts.Account && !slices.Contains(selected, s) {
			leftOut = append(leftOut, s.DisplayName)
		}
	}
	if len(leftOut) > 0 {
		env.streams.Notice("Leaving out the stacks that are not in account %s: %s.", opts.Account, strings.Join(leftOut, ", "))
	}
	for _, s := range added {
		if opts.Dependents {
			env.streams.Notice("Including %s, which depends on a selected stack (--exclusively leaves it out).", s.DisplayName)
		} else {
			env.streams.Notice("Including %s, which a selected stack depends on (--exclusively leaves it out).", s.DisplayName)
		}
	}
	return selected, nil
}

// annotations prints the CDK annotations and validation findings of the stacks. It returns the fatal ones as an error.
func (env *environment) annotations(stacks []*assembly.Stack, a appFlags) error {
	rules := findings.Rules{Strict: a.Strict, StrictName: "--strict", IgnoreErrors: a.IgnoreErrors, IgnoreErrorsName: "--ignore-errors"}
	var fatal diag.Diagnostics
	names := addrs.Of(refsOf(stacks)...)
	for _, s := range stacks {
		for _, m := range s.Messages {
			d := rules.Diagnostic(s, m)
			d.Account = names.Account(refOf(s))
			switch {
			case m.Level == assembly.LevelInfo:
				env.streams.Note(m.Text, d.Where())
			case d.Severity == diag.Error:
				fatal = append(fatal, d)
			default:
				env.streams.Diagnostics(diag.Diagnostics{d})
			}
		}
	}
	return fatal.Err()
}

// refOf returns the identity of a stack. The account and region are empty if the stack does not specify them.
func refOf(s *assembly.Stack) runlog.StackRef {
	return runlog.StackRef{Account: s.Account, Region: s.Region, Name: s.Name}
}

func refsOf(stacks []*assembly.Stack) []runlog.StackRef {
	return collections.Map(stacks, refOf)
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

// desired is the desired state: the app's selected stacks, with their parameters and tags.
type desired struct {
	asm        *assembly.Assembly
	stacks     []*assembly.Stack
	parameters map[string]map[string]string
	// tags are the stack tags in the parameters file.
	tags map[string]string
	// stackNameTag is the key of the tag that receives each stack's name. It comes from the "stackNameTag" setting in cdk.json.
	stackNameTag string
}

// desired synthesizes the app, selects stacks and their dependencies, and resolves their parameters. It fails if a selected stack has an
// error annotation.
func (env *environment) desired(ctx context.Context, plane Plane, args []string, global globalFlags, app appFlags, selection selectionFlags, values parameterFlags) (d desired, err error) {
	if d.asm, err = env.synthesize(ctx, plane, app, global); err != nil {
		return d, err
	}
	if err = env.awaitSetupChecks(ctx, plane); err != nil {
		return d, err
	}
	if selection.patterns != nil {
		if args, err = selection.patterns(d.asm); err != nil {
			return d, err
		}
	}
	opts := assembly.SelectOptions{All: selection.All, Exclusively: selection.Exclusively, OtherAccounts: selection.otherAccounts}
	if d.stacks, err = env.chooseWithStages(ctx, plane, d.asm, args, opts); err != nil {
		return d, err
	}
	if err = env.checkNotMoved(ctx, plane, global, d.asm, d.stacks); err != nil {
		return d, err
	}
	if err = env.annotations(d.stacks, app); err != nil {
		return d, err
	}
	if d.stackNameTag, err = stackNameTag(); err != nil {
		return d, err
	}
	values.home = env.home
	d.parameters, d.tags, err = values.resolve(ctx, d.stacks)
	return d, err
}

// stackNameTag returns the key of the tag whose value is the stack's name, or "" if cdk.json configures no such tag.
func stackNameTag() (string, error) {
	appContext, err := projectContext()
	if err != nil {
		return "", err
	}
	settings, _ := appContext["slipway"].(map[string]any)
	if settings["stackNameTag"] == nil {
		return "", nil
	}
	key, _ := settings["stackNameTag"].(string)
	if diff.CheckStackTags(map[string]string{key: ""}).HasErrors() {
		return "", usage(`"stackNameTag" in cdk.json is not a valid tag key`, `Use 1 to 128 characters without the prefix aws:, such as "slipway:stack-name".`)
	}
	return key, nil
}

// merged returns a map with the entries of both maps, or nil if both are empty. If a key is in both, the value from the second map is
// used.
func merged[V any](first, second map[string]V) map[string]V {
	if len(first)+len(second) == 0 {
		return nil
	}
	return collections.Merge(first, second)
}
