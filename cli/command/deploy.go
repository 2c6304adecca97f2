package command

import (
	"context"
	"errors"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// deployFlags are the flags of deploy and watch.
type deployFlags struct {
	desiredFlags
	change changeFlags

	Plan           string
	IgnoreNoStacks bool
	Watch          bool
	Logs, NoLogs   bool
}

func newDeploy(inv *invocation) *cobra.Command {
	f := &deployFlags{}
	cmd := &cobra.Command{
		Use:   "deploy [STACK…]",
		Short: "Deploy stacks",
		Long: `Deploy synthesizes the app, shows the plan, asks for approval, and applies the changes. To look without deploying,
use "slipway diff". To deploy whenever a file changes, use "slipway watch".

STACK is a stack name, a construct path ("Prod/Web") or a glob over either ("Prod/*"). The stacks that it depends on
are deployed too. An app with a single stack needs no name. The name of a Stage, such as Dev, selects its stacks,
and "!Name" excludes a stack or a Stage. --all and "*" are refused if they would select several Stages, or a Stage
and top-level stacks. They leave out the Stages of pipelines. "**" selects every stack.`,
		Example: `  # Deploy the only stack of the app
  slipway deploy --local

  # Deploy all stacks of an assembly that is already synthesized, without asking
  slipway deploy --all --yes --local --app cdk.out

  # Pass values for template parameters
  slipway deploy Prod/Web --parameters Size=3 --parameters-file secrets.json --local

  # Queue behind another deploy of the stack, and return without waiting for the result
  slipway deploy Prod/Web --wait-for-lock 10m --detach --yes --local

  # Deploy a disposable copy of the app for a pull request
  slipway deploy --all --preview pr-12 --expires 3d --local

  # Deploy a plan that slipway plan has saved
  slipway deploy --plan plan.json --local

  # Show the plan and stop
  slipway deploy Prod/Web --dry-run --local`,
		Annotations:       map[string]string{jsonShape: jsonResult},
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, args []string) error { return runDeploy(cmd.Context(), inv, f, args) },
	}
	f.register(cmd)
	return cmd
}

func (f *deployFlags) register(cmd *cobra.Command) {
	f.desiredFlags.register(cmd)
	addAppFlags(cmd.Flags(), &f.app)
	f.change.register(cmd, "deploy")
	f.change.cdkCompat.register(cmd, &f.change.DryRun)
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.BoolVar(&f.Watch, "watch", false, "deploy now, and whenever a file of the app changes")
		fs.StringVar(&f.Plan, "plan", "", "deploy the plan that slipway plan saved in `FILE`; fails if the plan is stale")
	})
	grouped(cmd.Flags(), groupOutput, func(fs *pflag.FlagSet) {
		fs.BoolVar(&f.NoLogs, "no-logs", false, "don't show the logs of the deployed stacks while watching")
	})
	hidden(cmd.Flags(), func(fs *pflag.FlagSet) {
		fs.BoolVar(&f.Logs, "logs", true, "the opposite of --no-logs")
		fs.BoolVar(&f.IgnoreNoStacks, "ignore-no-stacks", false, "succeed if the app has no stacks")
	})
}

func runDeploy(ctx context.Context, inv *invocation, f *deployFlags, args []string) error {
	flags := inv.cmd.Flags()
	if hotswap, _ := flags.GetBool("hotswap"); hotswap {
		f.change.keepsStateful = "--hotswap"
		inv.Streams.Notice("With --hotswap Slipway deploys every change, and asks before it deletes or replaces a stateful resource.")
	}
	if flags.Changed("plan") {
		return deploySaved(ctx, inv, f, args)
	}
	if err := f.prepareDeploy(inv, args); err != nil {
		return err
	}
	if f.IgnoreNoStacks {
		f.selection.patterns = unlessNoStacks(args)
	}
	watching := f.Watch || inv.cmd.CalledAs() == "watch"
	if flags.Changed("logs") && f.Logs && !watching {
		inv.Streams.Notice("Only %s shows logs. Follow them with %s.", diag.Slipway("watch"), diag.Slipway("logs").Flags("--follow"))
	}
	if !watching {
		return deployOnce(ctx, inv, f, args, nil)
	}
	if len(f.given.Recreate) > 0 {
		return usage("--recreate would replace the resource after every edit", "Use it with a single deploy.")
	}
	f.change.Yes = true
	f.change.keepsStateful = "watch"
	f.given.SkipLiveReads = true
	return redeploy(ctx, inv, f, args)
}

// deployOnce synthesizes the app and deploys it. w is nil unless the command is a watch.
func deployOnce(ctx context.Context, inv *invocation, f *deployFlags, args []string, w *watching) (err error) {
	began := inv.Clock.Now()
	b, err := inv.connect(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)
	c, err := f.deployOf(ctx, b, args, forDeploy(b, args, f.app, f.selection))
	if w != nil {
		deploy, failure := w.synthesized(ctx, c)
		if err == nil && !deploy {
			return failure
		}
	}
	if errors.Is(err, errNoStacks) {
		return nothingToDeploy(inv)
	}
	if err != nil {
		return err
	}
	c.flags = f.change
	if w != nil {
		defer w.logs.update(ctx, b, c.stacks, began)
	}
	if err := f.change.check(inv.Streams, f.given); err != nil {
		return err
	}
	return c.run(ctx)
}
