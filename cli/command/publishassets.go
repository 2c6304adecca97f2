package command

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/internal/cdkapp"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/cli/views/pipeline"
	"github.com/slipway-cdk/slipway/pkg/engine/option"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// publishFlags are the flags of publish-assets.
type publishFlags struct {
	app       cdkapp.Flags
	selection selectionFlags
	given     option.Given
	JSON      bool
}

func newPublishAssets(inv *invocation) *cobra.Command {
	f := &publishFlags{}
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
		RunE:              func(cmd *cobra.Command, args []string) error { return runPublishAssets(cmd.Context(), inv, f, args) },
	}
	f.selection.register(cmd.Flags(), "their dependencies")
	addOptionFlags(cmd, "publish-assets", &f.given)
	jsonFlag(cmd, &f.JSON, "print the result for each asset as one JSON document")
	addAppFlags(cmd.Flags(), &f.app)
	return cmd
}

func runPublishAssets(ctx context.Context, inv *invocation, f *publishFlags, args []string) (err error) {
	b, err := inv.connect(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)
	d, err := b.desired(ctx, args, f.app, f.selection, parameterFlags{})
	if err != nil {
		return err
	}
	f.given.AssetsOnly = true
	f.given.MoveAssets = inv.global.moveAssets
	runID, err := b.plane.Submit(ctx, d.asm, d.stacks, run.Submission{
		Command: runlog.CommandDeploy, Options: f.given.Options, Caller: caller(inv.Getenv), SourceURL: pipeline.SourceURL(inv.Getenv),
	})
	if err != nil {
		return err
	}
	pr := newProgress(b, "Publishing the assets of "+subject(d.stacks), views.Expectation{})
	root, interrupted, err := pr.watchOrCancel(ctx, b.plane, runID)
	if err != nil {
		return err
	}
	inv.Streams.Failures(pr.view.Failures())
	if len(pr.view.Failures()) == 0 {
		inv.Streams.Diagnostics(unreportedFailures(root, nil, nil))
	}
	events, err := b.plane.Log().Events(ctx, runID, "")
	if err != nil {
		return fmt.Errorf("reading the events of run %s: %w", runID, err)
	}
	doc := views.NewPublished(root, events)
	if f.JSON {
		err = views.WriteJSON(inv.Streams.Out, doc)
	} else {
		inv.Streams.Published(doc)
	}
	if interrupted {
		return exitError{ExitInterrupted}
	}
	if err != nil {
		return err
	}
	return exitOf(root.Result)
}
