package command

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/option"
	"github.com/slipway-cdk/slipway/pkg/engine/planfile"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// deploySaved deploys a plan file. The plan has already been reviewed, so the user is not asked, and it is consent to the losses
// that it shows.
func deploySaved(ctx context.Context, inv *invocation, f *deployFlags, args []string) (err error) {
	if decided := decidedByPlan(inv.cmd, args); decided != "" {
		return usage("--plan and "+decided+" exclude each other", "The saved plan decides what is deployed and how. Pass this to ",
			diag.Slipway("plan"), " instead.")
	}
	if err := checkOnDrift(f.given.OnDrift, inv.cmd.Flags().Changed("on-drift")); err != nil {
		return err
	}
	file, err := planfile.Read(ctx, f.Plan)
	if err != nil {
		return err
	}
	// The flag may add a check. It must not add a revert that nobody has reviewed, or weaken what the plan says.
	if given, saved := f.given.OnDrift, file.Options.OnDrift; given != "" && given != saved && (given == request.RevertDrift || saved != "") {
		return usage("--plan and --on-drift="+given+" exclude each other", "The saved plan decides this. Pass the flag to ", diag.Slipway("plan"), " instead.")
	}
	if err := file.CheckAccount(inv.global.Account); err != nil {
		return err
	}
	b, err := inv.connect(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)
	account, region, err := b.plane.Identity(ctx)
	if err != nil {
		return err
	}
	if err := file.CheckTarget(account, region, b.plane.Capabilities().Simulation != nil); err != nil {
		return err
	}
	f.app.InPreview(file.Options.Group)
	d, err := desiredFromPlan(ctx, b, file, f)
	if err != nil {
		return err
	}
	b.selector.Scope.StateAccount = file.Options.StateAccount
	c := &change{backend: b, command: runlog.CommandDeploy, desired: d, options: f.given, flags: f.change}
	c.options.Options = file.Options
	c.options.RelaxVPCRoutes = cmp.Or(file.Options.RelaxVPCRoutes, new(false))
	c.options.OnDrift = cmp.Or(file.Options.OnDrift, f.given.OnDrift)
	c.options.ResourceTimeouts = slices.Concat(file.Options.ResourceTimeouts, f.given.ResourceTimeouts)
	if err := f.change.check(inv.Streams, f.given); err != nil {
		return err
	}
	c.options.Outline = true
	c.options.SkipLiveReads = false
	c.checkSavedPlan = func(now []plan.StackView) error { return inv.requests.CheckFresh(file, now) }
	c.consented = planrisk.ConsentTo(file.Plan)
	c.flags.Yes = true
	return c.run(ctx)
}

// decidedByPlan returns the name of an argument or flag that conflicts with a saved plan, or "" if there is none.
func decidedByPlan(cmd *cobra.Command, args []string) (name string) {
	if len(args) > 0 {
		return "a STACK"
	}
	if cmd.CalledAs() == "watch" {
		return "watch"
	}
	decided := []string{"all", "exclusively", "watch"}
	for _, o := range option.Table {
		for _, f := range o.FlagsOf("deploy") {
			if !o.WithSavedPlan {
				decided = append(decided, f.Name)
			}
		}
	}
	cmd.LocalNonPersistentFlags().VisitAll(func(flag *pflag.Flag) {
		if flag.Changed && slices.Contains(decided, flag.Name) {
			name = "--" + flag.Name
		}
	})
	return name
}

// desiredFromPlan finds the stacks of a saved plan. It runs the app only if --app is given, because a plan file must never be able to execute
// a shell command.
func desiredFromPlan(ctx context.Context, b *backend, file planfile.File, f *deployFlags) (d desired, err error) {
	b.app.Account = file.OnlyAccount
	if len(file.Stacks) == 1 {
		b.app.TemplateStack = file.Stacks[0]
	}
	if f.app.App != "" {
		d.asm, err = b.app.Synthesize(ctx, b.plane, f.app)
	} else if d.asm, err = b.app.ReadAssembly(ctx, file.Assembly); err != nil {
		err = diag.Diagnostics{{
			Severity: diag.Error, Code: "invalid_assembly", Summary: "the cloud assembly of the plan can't be read", Detail: err.Error(),
			Next: "Bring " + file.Assembly + " along with the plan, or name it with --app.",
		}}
	}
	if err != nil {
		return d, err
	}
	if err = b.awaitSetupChecks(ctx); err != nil {
		return d, err
	}
	d.asm.AssignAccount(file.OnlyAccount)
	d.stacks = slices.DeleteFunc(slices.Clone(d.asm.Stacks), func(s *assembly.Stack) bool { return !slices.Contains(file.Stacks, s.ID) })
	if len(d.stacks) == 0 {
		return d, b.requests.CheckFresh(file, nil)
	}
	f.values.home = b.selector.Home
	given, _, err := f.values.resolve(ctx, d.stacks) // ignore the returned tags, because the saved plan already contains the tags
	d.parameters = map[string]map[string]string{}
	for _, s := range d.stacks {
		d.parameters[s.ID] = collections.Merge(file.Parameters[s.ID])
		maps.Copy(d.parameters[s.ID], given[s.ID])
	}
	return d, err
}
