package command

import (
	"context"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/internal/cdkapp"
	"github.com/slipway-cdk/slipway/pkg/engine/option"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// destroyFlags are the flags of destroy.
type destroyFlags struct {
	app       cdkapp.Flags
	selection selectionFlags
	change    changeFlags
	given     option.Given
	FromState bool
}

func newDestroy(inv *invocation) *cobra.Command {
	f := &destroyFlags{}
	cmd := &cobra.Command{
		Use:   "destroy [STACK…]",
		Short: "Delete stacks and their resources",
		Long: `Destroy synthesizes the app, shows what would be deleted, asks for approval, and deletes the resources in reverse
dependency order. Stacks that depend on a named stack are destroyed too. To stop managing resources without
deleting them, use "slipway orphan" or "slipway state rm".

A stack that another stack still reads is not destroyed. --exclusively overrides that for Fn::GetStackOutput, but not
for an import. --all and "*" are refused if they would select a Stage. Name the Stage, or pass "**".

To destroy a stack that is no longer in the app, give its name. Slipway then works from the state alone, and needs no
app. --from-state skips an app that no longer synthesizes.

Resources with DeletionPolicy: Retain are removed from the stack and stay in AWS. With --local they are deleted too,
and the plan marks them. --delete-retained=false keeps them.

A preview is always destroyed with everything that it has created, including retained and protected resources.`,
		Example: `  # Destroy everything that the app has deployed
  slipway destroy --all --local

  # Destroy one stack without asking
  slipway destroy Dev/Web --yes --local

  # Destroy a preview
  slipway destroy --group pr-12 --local`,
		Annotations:       map[string]string{jsonShape: jsonResult},
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, args []string) error { return runDestroy(cmd.Context(), inv, f, args) },
	}
	f.selection.register(cmd.Flags(), "the stacks that depend on them")
	grouped(cmd.Flags(), groupSelection, func(fs *pflag.FlagSet) {
		fs.BoolVar(&f.FromState, "from-state", false, "find the named stacks in the state, without running the app")
	})
	f.change.register(cmd, "destroy")
	addOptionFlags(cmd, "destroy", &f.given)
	hidden(cmd.Flags(), func(fs *pflag.FlagSet) { fs.BoolVarP(&f.change.Yes, "force", "f", false, "--yes") })
	addAppFlags(cmd.Flags(), &f.app)
	return cmd
}

func runDestroy(ctx context.Context, inv *invocation, f *destroyFlags, args []string) (err error) {
	if err := prepareConcurrency(inv.cmd.Flags(), &f.given); err != nil {
		return err
	}
	if err := prepareStackLimit(inv.cmd.Flags(), &f.given); err != nil {
		return err
	}
	b, err := inv.connect(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)
	c := &change{backend: b, command: runlog.CommandDestroy, options: f.given, flags: f.change}
	simulated := b.plane.Capabilities().Simulation != nil
	flags := inv.cmd.Flags()
	c.ignoresDeleteRetained = f.given.DeleteRetained && flags.Changed("delete-retained") && !simulated
	c.options.DeleteRetained = f.given.DeleteRetained && simulated
	c.options.IgnoreWeakReaders = f.selection.Exclusively
	switch preview, group := flags.Changed("preview"), flags.Changed("group"); {
	case preview && group:
		return usage("--preview and --group exclude each other", "A preview is a group of its own.")
	case preview || group:
		c.options.Group, c.stacks, err = groupToDestroy(ctx, b, args, f, preview)
		if err == nil && len(c.stacks) == 0 {
			return noGroupToDestroy(inv, f.given.GroupName)
		}
	default:
		c.asm, c.stacks, err = stacksToDestroy(ctx, b, args, f)
	}
	if err != nil {
		return err
	}
	if err := f.change.check(inv.Streams, f.given); err != nil {
		return err
	}
	return c.run(ctx)
}
