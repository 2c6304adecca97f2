package command

import (
	"context"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
)

// diffFlags are the flags of diff.
type diffFlags struct {
	desiredFlags

	Fail         bool
	FailOn       []string
	Quiet        bool
	SecurityOnly bool
	JSON         bool
}

// failLevels returns the kinds of change that make diff exit with 1.
func (f *diffFlags) failLevels(fs *pflag.FlagSet) ([]string, error) {
	levels := slices.Clone(f.FailOn)
	switch {
	case slices.Contains(levels, ""):
		// An empty value may come from an unset variable in a CI pipeline. Reject it, so that it does not silently turn --fail-on off.
		return nil, usage("--fail-on needs a value", chooseLevel)
	case len(levels) > 0 && fs.Changed("fail"):
		return nil, usage("--fail and --fail-on exclude each other", "Leave out --fail. It is short for --fail-on any-change.")
	case f.Fail && len(levels) == 0:
		levels = []string{approveAnyChange}
	}
	for i, level := range levels {
		if err := checkLevel("--fail-on", level); err != nil {
			return nil, err
		}
		if f.SecurityOnly && level == approveAnyChange {
			levels[i] = approveBroadening // With --security-only, fail only on the security changes, because no other changes are shown.
		}
	}
	return levels, nil
}

func newDiff(inv *invocation) *cobra.Command {
	f := &diffFlags{}
	cmd := &cobra.Command{
		Use:   "diff [STACK…]",
		Short: "Compare the app with the deployed stacks",
		Long: `Diff synthesizes the app and compares it with the state of the deployed stacks, property by property. It changes
nothing. Without a STACK it compares all stacks. If a stack's state is damaged, diff warns and deploy refuses.
It takes every flag of deploy that changes the plan, such as --recreate or --tags, and shows what that deploy would do.

With --direct, it writes nothing to the state bucket, and works with a role that can only read. It warns of what that
role can't check, and counts it as a possible change.

Use diff for a quick look or as a check in CI. Use "slipway plan" to save the changes for a later deploy,
"slipway rehearse" to estimate the duration and find name conflicts, and "slipway drift" to compare with AWS itself.`,
		Example: `  # What would a deploy of everything change?
  slipway diff --all --local

  # In a pipeline: exit code 1 when there is any difference
  slipway diff --all --fail --json --local

  # Exit code 1 only when the app may lose data, or move to an empty resource
  slipway diff --all --fail-on stateful --local`,
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, args []string) error { return runDiff(cmd.Context(), inv, f, args) },
	}
	f.register(cmd)
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.BoolVar(&f.Fail, "fail", false, "exit with 1 when there are differences")
		fs.StringArrayVar(&f.FailOn, "fail-on", nil, "exit with 1 on `WHAT`: any-change, broadening, destructive, stateful, never; may be repeated")
		fs.BoolVar(&f.SecurityOnly, "security-only", false, "show only IAM and security group changes")
	})
	hidden(cmd.Flags(), func(fs *pflag.FlagSet) {
		fs.BoolVarP(&f.Quiet, "quiet", "q", false, "leave out stacks without differences")
	})
	jsonFlag(cmd, &f.JSON, "print the differences as one JSON document")
	addAppFlags(cmd.Flags(), &f.app)
	return cmd
}

func runDiff(ctx context.Context, inv *invocation, f *diffFlags, args []string) (err error) {
	levels, err := f.failLevels(inv.cmd.Flags())
	if err != nil {
		return err
	}
	f.selection.All = f.selection.All || len(args) == 0 // A diff is read-only, so it defaults to all stacks.
	if err := f.prepare(inv.cmd.Flags(), args); err != nil {
		return err
	}
	inv.global.readOnly = true
	b, err := inv.connect(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)
	c, err := f.deployOf(ctx, b, args, forSelection(b, args, f.app, f.selection))
	if err != nil {
		return err
	}
	if err := chooseRoutes(&c.options.Options); err != nil {
		return err
	}
	c.printsPlan = !f.JSON && !f.SecurityOnly
	c.options.Lenient = true
	c.options.StateAccount = b.selector.Scope.StateAccount
	p, err := c.plan(ctx)
	if err != nil {
		showRefused(ctx, b, p.runID, f)
		return err
	}
	defer b.reportExpiry(ctx, f.given.Group)
	if inv.global.Direct {
		open := unreadableRuns(ctx, b.plane.Log(), p.views)
		inv.Streams.Diagnostics(open)
		p.warnings = append(p.warnings, open...)
	}
	unmatched := c.unmatchedValues(f.given.AllowChange, p.views)
	inv.Streams.Diagnostics(unmatched)
	p.warnings = append(p.warnings, unmatched...)

	differences := plancheck.Differences(p.views)
	allowed := plancheck.Allowed(differences, c.options.AllowChange, levels...)
	unallowed := func(level string) []plan.StackView {
		return plancheck.Unallowed(level, differences, c.options.AllowChange)
	}
	risks := views.RisksOf(differences)
	reached := slices.DeleteFunc(levels, func(level string) bool { return !plancheck.Reaches(level, unallowed(level)) })
	if f.JSON {
		doc := views.DiffDocument{
			Simulated: inv.Streams.Simulated, Incomplete: isIncomplete(p.warnings),
			Differences: plancheck.Reaches(approveAnyChange, differences), PermissionsBroadened: risks.MayBroaden(), Destructive: risks.MayDestroy(),
			Stateful: risks.MayLoseData(), Stacks: p.views, Diagnostics: p.warnings, Allowed: allowed,
		}
		if err := views.WriteJSON(inv.Streams.Out, doc); err != nil {
			return err
		}
	} else {
		showDiff(inv.Streams, p.views, f)
		inv.Streams.Allowed(allowed)
	}
	if len(reached) == 0 && !refusedForDrift(f.given.OnDrift, p.warnings) {
		return nil
	}
	if slices.Contains(reached, approveDestructive) {
		inv.Streams.Destructive(inv.Streams.Err, views.RisksOf(unallowed(approveDestructive)))
	}
	if slices.Contains(reached, approveStateful) {
		inv.Streams.Stateful(inv.Streams.Err, views.RisksOf(unallowed(approveStateful)))
	}
	return exitError{ExitFailed}
}

// showDiff prints the differences as text.
func showDiff(streams *views.Streams, plans []plan.StackView, f *diffFlags) {
	changed := slices.DeleteFunc(slices.Clone(plans), views.Unchanged)
	switch {
	case f.Quiet && len(changed) == 0:
	case f.SecurityOnly:
		streams.Security(streams.Out, plans)
	case f.Quiet:
		streams.Plan(streams.Out, changed, views.Detail)
	default:
		streams.Plan(streams.Out, plans, views.Detail)
	}
}

// showRefused prints the differences that a refused plan has found. There are none if no stack could be compared, and a control plane of
// release 0.4.0 reports none.
func showRefused(ctx context.Context, b *backend, runID string, f *diffFlags) {
	if runID == "" || f.JSON {
		return
	}
	if plans, err := b.plane.PlanViews(ctx, runID); err == nil && plancheck.Count(plans).Any() {
		showDiff(b.Streams, plans, f)
		b.Streams.Notice("A deploy would be refused, and these changes may be incomplete.")
	}
}
