package command

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// destroyFlags are the flags of destroy.
type destroyFlags struct {
	app       appFlags
	selection selectionFlags
	change    changeFlags

	RemoveProtection bool
	DeleteRetained   bool
	FromState        bool
	Group            string
	preview          bool
	// deleteRetainedGiven is true if --delete-retained was passed explicitly.
	deleteRetainedGiven bool
}

// asChange converts the flags to a change value that describes the destroy.
func (f destroyFlags) asChange(plane Plane) change {
	simulated := plane.Capabilities().Simulation != nil
	return change{
		command: runlog.CommandDestroy, ignoresDeleteRetained: f.DeleteRetained && f.deleteRetainedGiven && !simulated,
		options: run.Options{
			SkipFinalSnapshot: f.change.SkipFinalSnapshot, Concurrency: f.change.Concurrency, RemoveProtection: f.RemoveProtection,
			DeleteRetained: f.DeleteRetained && simulated,
		},
	}
}

func newDestroy(env *environment, global *globalFlags) *cobra.Command {
	f := &destroyFlags{}
	cmd := &cobra.Command{
		Use:   "destroy [STACK…]",
		Short: "Delete stacks and their resources",
		Long: `Destroy synthesizes the app, shows what would be deleted, asks for approval, and deletes the resources in reverse
dependency order. Stacks that depend on a named stack are destroyed too. To stop managing resources without
deleting them, use "slipway orphan" or "slipway state rm".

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
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx := cmd.Context()
			f.deleteRetainedGiven = cmd.Flags().Changed("delete-retained")
			return env.withPlane(ctx, global, func(plane Plane) error {
				f.preview = cmd.Flags().Changed("preview")
				if f.preview && cmd.Flags().Changed("group") {
					return usage("--preview and --group exclude each other", "A preview is a group of its own.")
				}
				if f.preview || cmd.Flags().Changed("group") {
					return env.destroyGroup(ctx, plane, args, *f)
				}
				asm, stacks, err := env.stacksToDestroy(ctx, plane, args, *global, *f)
				if err != nil {
					return err
				}
				return env.change(ctx, plane, asm, stacks, f.change, f.asChange(plane))
			})
		},
	}
	f.selection.register(cmd.Flags(), "the stacks that depend on them")
	grouped(cmd.Flags(), groupSelection, func(fs *pflag.FlagSet) {
		fs.StringVar(&f.Group, "group", "", "destroy the group or preview `NAME`, without running the app")
		fs.StringVar(&f.Group, "preview", "", "destroy the preview `NAME`, without running the app")
		fs.BoolVar(&f.FromState, "from-state", false, "find the named stacks in the state, without running the app")
	})
	f.change.register(cmd, "destroy")
	f.change.policies.register(cmd.Flags())
	hidden(cmd.Flags(), func(fs *pflag.FlagSet) { fs.BoolVarP(&f.change.Yes, "force", "f", false, "--yes") })
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.BoolVar(&f.DeleteRetained, "delete-retained", true, "with --local: also delete resources with DeletionPolicy: Retain")
		fs.BoolVar(&f.RemoveProtection, "remove-protection", false, "destroy stacks that have termination protection")
	})
	f.app.register(cmd.Flags())
	return cmd
}
