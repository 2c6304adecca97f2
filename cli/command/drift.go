package command

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/internal/cdkapp"
	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// driftFlags are the flags of drift.
type driftFlags struct {
	taskFlags
	app                 cdkapp.Flags
	All, Accept, Revert bool
	Fail, ShowValues    bool
}

func newDrift(inv *invocation) *cobra.Command {
	f := &driftFlags{}
	cmd := &cobra.Command{
		Use:   "drift [STACK…]",
		Short: "Detect, accept or revert changes made outside of deploys",
		Long: `Drift reads the resources of stacks and their nested stacks from AWS, and compares each with its baseline. The baseline
is what Slipway read after it created the resource, plus the changes of later deploys. "-" marks the baseline and "+"
the live value. Properties that could not be compared are listed. Secrets are neither compared nor shown.
The text of variables, parameter values and user data is shown as ***, unless you pass --show-values.
The tags that slipway:ignoreTags names in the Metadata of the deployed stack are skipped, and --verbose lists them.
To see what changed in the app instead, use "slipway diff".

--accept makes the live values the baseline, and adds the properties that the baseline lacks. The next deploy
finds no change. --revert updates the resources to their baselines. It never creates or replaces a resource.

STACK can also be a Stage ("Prod") or a glob ("Prod/*"). Without a STACK, the command checks the app's stacks, or those
of --preview. --accept and --revert need a STACK or --all if there are several.

--all checks every stack that has state. With a control plane, and with --accept or --revert beside a cdk.json, it
takes only the stacks of the app. If an account has no credentials, its stacks are reported and the others are checked.

The exit code is 1 if there is drift and you passed neither --accept nor --revert. It is 2 if a resource could not be
read, accepted or reverted.`,
		Example: `  slipway drift --all --local
  slipway drift guestbook-web --json
  slipway drift 'Prod/*'

  # Keep a manual change, or revert it
  slipway drift guestbook-web --accept
  slipway drift guestbook-web --revert --yes`,
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, args []string) error { return runDrift(cmd.Context(), inv, f, args) },
	}
	f.register(cmd, "drift")
	grouped(cmd.Flags(), groupSelection, func(fs *pflag.FlagSet) { fs.BoolVar(&f.All, "all", false, "all stacks") })
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.BoolVar(&f.Accept, "accept", false, "make the live values the baseline")
		fs.BoolVar(&f.Revert, "revert", false, "update the resources to their baselines")
	})
	grouped(cmd.Flags(), groupOutput, func(fs *pflag.FlagSet) {
		fs.BoolVar(&f.ShowValues, "show-values", false, "show variables, parameter values and user data, which may be secrets")
	})
	hidden(cmd.Flags(), func(fs *pflag.FlagSet) { fs.BoolVar(&f.Fail, "fail", true, "exit with 1 if there is drift") })
	addAppFlags(cmd.Flags(), &f.app)
	addPreviewFlag(cmd.Flags(), &f.app)
	return cmd
}

func runDrift(ctx context.Context, inv *invocation, f *driftFlags, args []string) (err error) {
	if err := f.check(args); err != nil {
		return err
	}
	b, err := inv.connect(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)
	b.addresses.AppFlags = f.app
	stacks, mayBeAbsent, err := driftStacks(ctx, b, *f, args)
	if err != nil {
		return err
	}
	return checkDrift(ctx, b, stacks, mayBeAbsent, *f)
}

// driftStacks returns the selected stacks. mayBeAbsent is true if the app, a glob, a Stage or a preview has selected some. The run then
// leaves out those that are not deployed, which the caller of a control plane can't know.
func driftStacks(ctx context.Context, b *backend, f driftFlags, args []string) (stacks []*assembly.Stack, mayBeAbsent bool, err error) {
	switch {
	case len(args) == 0 && f.app.Preview.Preview:
		stacks, err = stacksOfPreview(ctx, b, f.app.Preview.Name)
		return stacks, true, err
	case len(args) == 0:
		stacks, err = unnamedStacks(ctx, b, f)
		return stacks, !f.All && len(stacks) > 1, err
	}
	places, err := b.addresses.Places(ctx, locate.Query{Several: true, Deployed: !f.Accept && !f.Revert}, args...)
	if err != nil {
		return nil, false, err
	}
	stacks, err = locate.EachStack(places, func(p locate.Place) ([]*assembly.Stack, error) {
		if !p.Chosen() {
			return b.addresses.ScopeOf(p).DeployedRootStacks(ctx, b.plane, []string{p.Stack.Name})
		}
		mayBeAbsent = true
		return []*assembly.Stack{locate.StackAt(p.Stack)}, nil
	})
	if err == nil && (f.Accept || f.Revert) && slices.Contains(args, "*") {
		err = b.addresses.RefuseSeveralStages(stacks)
	}
	return stacks, mayBeAbsent, err
}

func (f driftFlags) check(args []string) error {
	for _, name := range args {
		if a := addrs.ParseStack(name); a.Nested != "" {
			return usage("stack "+name+" is a nested stack, which is checked with its parent", "Name "+a.Name+".")
		}
	}
	switch {
	case f.Accept && f.Revert:
		return usage("--accept and --revert exclude each other", "")
	case f.All && len(args) > 0:
		return usage("--all and the names of stacks exclude each other", "")
	}
	return nil
}

// unnamedStacks selects stacks when the command line has no stack names. A check takes the app's stacks, as in cdk. A change expects
// exactly one stack, unless it has --all. The stacks normally come from the state. With --app or a control plane, they come from the app.
func unnamedStacks(ctx context.Context, b *backend, f driftFlags) ([]*assembly.Stack, error) {
	changes := f.Accept || f.Revert
	several := f.All || !changes
	if b.plane.Capabilities().Reports != nil || f.app.App != "" {
		asm, err := b.app.Synthesize(ctx, b.plane, f.app)
		if err != nil {
			return nil, err
		}
		stacks, err := b.selector.ChooseStacks(ctx, asm, nil, assembly.SelectOptions{All: several})
		if err == nil && f.All && changes {
			err = locate.RefuseSeveralStages(stacks)
		}
		return stacks, err
	}

	states := locate.StatesOf(b.plane)
	refs, err := b.selector.Scope.Deployed(ctx, states, "")
	if err != nil {
		return nil, err
	}
	var stacks []*assembly.Stack
	for _, ref := range refs {
		if state.OutermostStack(ref.Name) == ref.Name {
			stacks = append(stacks, locate.StackAt(ref.StackRef))
		}
	}

	onlyOfApp := changes || (len(stacks) > 1 && !f.All)
	if len(stacks) > 0 && onlyOfApp {
		if stacks, err = b.addresses.FilterOfApp(ctx).Choose(stacks); err != nil {
			return nil, err
		}
		if len(stacks) == 0 {
			return nil, refusal("stack_not_deployed", "no stack of this app has been deployed here"+b.selector.Scope.String(), "Name the stacks.")
		}
	}

	switch {
	case len(stacks) == 0:
		return nil, refusal("stack_not_deployed", "no stack has been deployed here"+b.selector.Scope.String(), "Deploy one first.")
	case len(stacks) > 1 && !several:
		return nil, refusal("ambiguous_stack", fmt.Sprintf("%d stacks have been deployed here", len(stacks)),
			"Name the stacks or their Stage. ", diag.Slipway("state list"), " shows them.")
	case f.All && changes:
		return stacks, b.addresses.RefuseSeveralStages(stacks)
	}
	return stacks, nil
}

// stacksOfPreview returns the stacks of a preview. The app would also have the permanent stacks that the preview shares.
func stacksOfPreview(ctx context.Context, b *backend, name string) ([]*assembly.Stack, error) {
	groups, err := b.readGroups(ctx, name)
	if err != nil {
		return nil, err
	}
	var stacks []*assembly.Stack
	if len(groups) == 1 && groups[0].Preview {
		for _, e := range groups[0].Stacks {
			stacks = append(stacks, locate.StackAt(e.StackRef))
		}
	}
	if stacks, err = b.selector.FilterOfScope().Choose(stacks); err != nil || len(stacks) > 0 {
		return stacks, err
	}
	return nil, refusal("stack_not_deployed", "preview "+name+" has no stacks"+b.selector.Scope.String(),
		diag.Slipway("gc").Flags("--previews"), " lists the previews.")
}

// checkDrift checks, accepts or reverts the drift of stacks. mayBeAbsent is true if some were selected without knowing that they are deployed.
func checkDrift(ctx context.Context, b *backend, stacks []*assembly.Stack, mayBeAbsent bool, f driftFlags) error {
	in := &tasks.DriftInput{SkipAbsent: f.All || mayBeAbsent, ShowValues: f.ShowValues}
	t := taskCall{command: tasks.Drift, input: in, stacks: stacks, options: request.Options{WaitForLock: int(f.given.LockTimeout.Seconds())}}
	noteUnchecked := func(r tasks.DriftReport) {
		if names := uncheckedStacks(stacks, r); mayBeAbsent && len(names) > 0 {
			b.Streams.Notice("Leaving out the stacks that are not deployed or can't be read: %s.", locate.Abridged(names))
		}
	}
	switch {
	case f.Accept:
		t.command = tasks.DriftAccept
		return changeState(ctx, b, t, f.taskFlags, "Make these values the baseline?", func(w io.Writer, r tasks.DriftReport) bool {
			noteUnchecked(r)
			b.Streams.DriftToAccept(w, r, locate.RefsOf(stacks)...)
			in.Approved = append(r.Revertible(), recordable(r)...)
			return len(in.Approved) > 0
		})
	case f.Revert:
		t.command = tasks.DriftRevert
		return changeState(ctx, b, t, f.taskFlags, "Revert these changes?", func(w io.Writer, r tasks.DriftReport) bool {
			noteUnchecked(r)
			b.Streams.DriftAmong(w, r, locate.RefsOf(stacks)...)
			in.Approved = r.Revertible()
			return len(in.Approved) > 0
		})
	}
	out, err := runTask[tasks.DriftReport](ctx, b, t)
	if err != nil {
		return err
	}
	report := cmp.Or(out.Report, &tasks.DriftReport{})
	if mayBeAbsent && out.Header.Result == runlog.ResultSucceeded {
		if err := b.reportUndeployed(uncheckedStacks(stacks, *report), len(stacks)); err != nil {
			return err
		}
	}
	out.dryRun = true
	if !f.JSON {
		b.Streams.DriftAmong(b.Streams.Out, *report, locate.RefsOf(stacks)...)
	}
	err = out.end(b.Streams, f.JSON)
	if out.interrupted {
		return err
	}
	b.Streams.DriftAdvice(*report)
	if report.Drifted() == 0 || !f.Fail {
		return err
	}
	return exitError{ExitFailed}
}

// uncheckedStacks returns the names of the stacks that a report lacks.
func uncheckedStacks(stacks []*assembly.Stack, r tasks.DriftReport) (names []string) {
	var checked []addrs.StackRef
	for _, s := range r.Stacks {
		checked = append(checked, addrs.StackRef{Account: s.Account, Region: s.Region, Name: s.Stack})
	}
	for _, s := range stacks {
		if !locate.IsAmong(checked, locate.RefOf(s)) {
			names = append(names, s.Name)
		}
	}
	return names
}

// recordable returns a fingerprint for each value that the drift check could not compare and that --accept would store. Once --accept has
// stored a value, later drift checks treat it as the expected one.
func recordable(r tasks.DriftReport) (fingerprints []string) {
	for _, stack := range r.Stacks {
		for _, n := range stack.NotCompared {
			if n.Recordable() {
				fingerprints = append(fingerprints, n.Fingerprint())
			}
		}
	}
	return fingerprints
}
