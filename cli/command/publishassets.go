package command

import (
	"fmt"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

func newPublishAssets(env *environment, global *globalFlags) *cobra.Command {
	var f struct {
		app         appFlags
		selection   selectionFlags
		BuildImages bool
		JSON        bool
	}
	cmd := &cobra.Command{
		Use:   "publish-assets [STACK…]",
		Short: "Publish files and container images without deploying",
		Long: `Publish-assets publishes the files, zipped directories and container images of stacks. It skips assets that are
already published, changes no stack, and asks for no approval.

"slipway deploy" publishes assets by itself. Use this command to do it in a separate step of a pipeline.`,
		Example: `  # Publish the assets of all stacks, then deploy without looking for them again
  slipway publish-assets --all --direct
  slipway deploy --all --skip-assets --direct

  # To the simulated account, failing where an image can't be built
  slipway publish-assets Prod/Web --build --local`,
		Annotations:       map[string]string{jsonShape: jsonResult},
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx := cmd.Context()
			return env.withPlane(ctx, global, func(plane Plane) error {
				d, err := env.desired(ctx, plane, args, *global, f.app, f.selection, parameterFlags{})
				if err != nil {
					return err
				}
				runID, err := plane.Submit(ctx, d.asm, d.stacks, run.Submission{
					Command: runlog.CommandDeploy, Options: run.Options{AssetsOnly: true, BuildImages: f.BuildImages}, Caller: caller(env.getenv),
				})
				if err != nil {
					return err
				}
				follower, view := env.follower(plane, "Publishing the assets of "+subject(d.stacks), views.Expectation{})
				root, interrupted, err := env.watchOrCancel(ctx, plane, follower, runID)
				if err != nil {
					return err
				}
				env.streams.Failures(view.Failures())
				if len(view.Failures()) == 0 {
					env.streams.Diagnostics(unreportedFailures(root, nil, nil))
				}
				events, err := plane.Log().Events(cmd.Context(), runID, "")
				if err != nil {
					return fmt.Errorf("reading the events of run %s: %w", runID, err)
				}
				doc := views.NewPublished(root, events)
				if f.JSON {
					err = views.WriteJSON(env.streams.Out, doc)
				} else {
					env.streams.Published(doc)
				}
				if interrupted {
					return exitError{exitInterrupted}
				}
				if err != nil {
					return err
				}
				return exitOf(root.Result)
			})
		},
	}
	f.selection.register(cmd.Flags(), "their dependencies")
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) { buildFlag(fs, &f.BuildImages) })
	jsonFlag(cmd, &f.JSON, "print the result for each asset as one JSON document")
	f.app.register(cmd.Flags())
	return cmd
}

// buildFlag registers --build.
func buildFlag(fs *pflag.FlagSet, into *bool) {
	fs.BoolVar(into, "build", false, "with --local: fail if a container image can't be built")
}
