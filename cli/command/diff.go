package command

import (
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// diffFlags are the flags of diff.
type diffFlags struct {
	app       appFlags
	selection selectionFlags
	values    parameterFlags

	Fail              bool
	Quiet             bool
	SecurityOnly      bool
	Recursive         bool
	DisableValidation bool
	NoCloudFormation  bool
	JSON              bool
}

func newDiff(env *environment, global *globalFlags) *cobra.Command {
	f := &diffFlags{}
	cmd := &cobra.Command{
		Use:   "diff [STACK…]",
		Short: "Show how the app differs from what is deployed",
		Long: `Diff synthesizes the app and compares it with what is deployed, property by property. It changes
nothing, and works on a damaged record with a warning, which a deploy refuses. Without a STACK it compares all.`,
		Example: `  # What would a deploy of everything change?
  slipway diff --all --local

  # In a pipeline: exit code 1 when there is any difference
  slipway diff --all --fail --json --local`,
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx := cmd.Context()
			f.selection.All = f.selection.All || len(args) == 0 // looking harms nobody
			return env.withPlane(ctx, global, func(plane Plane) error {
				d, err := env.desired(ctx, plane, args, *global, f.app, f.selection, f.values)
				if err != nil {
					return err
				}
				p, err := env.plan(ctx, plane, d.asm, d.stacks, change{command: runlog.CommandDeploy, parameters: d.parameters, options: run.Options{
					Lenient: true, Recursive: f.Recursive, DisableValidation: f.DisableValidation, NoCloudFormation: f.NoCloudFormation,
				}})
				if err != nil {
					return err
				}
				if f.Quiet && !f.JSON {
					p.views = slices.DeleteFunc(p.views, views.Unchanged)
				}
				counts := views.CountPlan(p.views)
				different := counts.Any()
				if f.SecurityOnly {
					different = views.Broadened(p.views) > 0
				}
				switch {
				case f.JSON:
					doc := views.DiffDocument{Differences: counts.Any(), PermissionsBroadened: views.Broadened(p.views) > 0, Stacks: p.views, Diagnostics: p.warnings}
					if err := views.WriteJSON(env.streams.Out, doc); err != nil {
						return err
					}
				case f.Quiet && len(p.views) == 0:
				case f.SecurityOnly:
					env.streams.Security(env.streams.Out, p.views)
				default:
					env.streams.Plan(env.streams.Out, p.views, views.Detail)
				}
				if f.Fail && different {
					return exitError{exitFailed}
				}
				return nil
			})
		},
	}
	f.selection.register(cmd.Flags(), "what they depend on")
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.BoolVar(&f.Fail, "fail", false, "exit with 1 when there are differences")
		fs.BoolVar(&f.SecurityOnly, "security-only", false, "show only what is allowed anew: permissions and network access")
		fallbackFlag(fs, &f.NoCloudFormation)
		validationFlag(fs, &f.DisableValidation)
		fs.BoolVar(&f.Recursive, "recursive", false, "not needed any more")
	})
	hidden(cmd.Flags(), func(fs *pflag.FlagSet) {
		fs.BoolVarP(&f.Quiet, "quiet", "q", false, "leave out stacks without differences")
	})
	jsonFlag(cmd, &f.JSON, "print the differences as one JSON document")
	f.values.register(cmd.Flags())
	f.app.register(cmd.Flags())
	return cmd
}
