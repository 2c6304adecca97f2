package command

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/internal/outdir"
	"github.com/slipway-cdk/slipway/cli/internal/watchloop"
	"github.com/slipway-cdk/slipway/pkg/app/filewatch"
	"github.com/slipway-cdk/slipway/pkg/app/synth"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
)

// newWatch returns the watch command, which is the CDK CLI's name for deploy --watch.
func newWatch(inv *invocation) *cobra.Command {
	f := &deployFlags{}
	cmd := &cobra.Command{
		Use:   "watch [STACK…]",
		Short: "Deploy whenever a file of the app changes",
		Long: `Watch deploys now, and again whenever a file of the app changes. It is the same as "slipway deploy --watch". Use it for
your own development stacks. To follow a deploy that is already running, use "slipway runs watch".

Unlike cdk watch it does not hotswap: every change is a full deploy. It asks only before it deletes or replaces a
stateful resource, and it does so even with --yes.

After the first deploy it prints only what has changed. --verbose prints every plan and result in full.

It shows the stacks' logs between deploys, as "slipway logs" does, unless you pass --no-logs.

"watch" in cdk.json says which files count ("include") and which don't ("exclude").`,
		Example:           `  slipway watch Dev/Web --direct`,
		Annotations:       map[string]string{jsonShape: jsonResult},
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, args []string) error { return runDeploy(cmd.Context(), inv, f, args) },
	}
	f.register(cmd)
	return cmd
}

// redeploy deploys immediately, and again whenever the app's files change. If a deploy fails, it reports the failure and waits for the
// next change.
func redeploy(ctx context.Context, inv *invocation, f *deployFlags, args []string) error {
	opts := synth.Options{App: f.app.App, Output: f.app.Output}
	_, ready, err := synth.FindApp(opts)
	if err != nil {
		return err
	}
	inv.untilInterrupted = true
	if err := inv.needsMode(ctx); err != nil {
		return err
	}
	files, err := synth.Sources(opts)
	if err != nil {
		return err
	}
	for _, written := range []string{inv.global.LocalDir, f.change.JSONInto, f.change.cdkCompat.OutputsFile} {
		files = files.Without(written)
	}
	changes, err := filewatch.Open(files)
	if err != nil {
		return diag.Diagnostics{{
			Severity: diag.Error, Code: "watch_failed", Summary: "the app's files can't be watched", Detail: err.Error(),
			Next: `Name fewer of them in cdk.json: {"watch": {"include": ["lib/**"]}}.`,
		}}
	}
	defer changes.Close() //nolint:errcheck // a failure to close the file watcher loses no data
	var standby synth.Standby
	defer standby.Close()
	w := &watching{inv: inv, flags: f, args: args, standby: &standby, waiting: "Waiting for a change in " + files.Root + ". Ctrl-C ends the watch."}
	if !ready {
		inv.app.Watch(&standby, &w.staging)
	}
	if f.Logs && !f.NoLogs && !f.change.DryRun {
		w.logs = newWatchedLogs(inv)
	}
	w.loop = watchloop.Loop{Files: watchloop.WithoutBytecode{Files: changes, Root: files.Root}, Round: w.round, Idle: w.idle}
	return w.loop.Run(ctx)
}

// watching is a watch command that is running.
type watching struct {
	inv     *invocation
	flags   *deployFlags
	args    []string
	loop    watchloop.Loop
	standby *synth.Standby
	staging outdir.Staging
	logs    *watchedLogs
	// waiting is the message with which the next wait begins.
	waiting string
}

// round synthesizes and deploys. It reports a failure, and returns an error only if the watch has to end.
func (w *watching) round(ctx context.Context, cause watchloop.Cause) error {
	streams := w.inv.Streams
	if cause.Path != "" {
		w.inv.waited.restart()
		if cause.Further {
			streams.Notice("%s was written during the synthesis. Synthesizing again…", cause.Path)
		} else {
			streams.Notice("%s has changed. Synthesizing and deploying…", cause.Path)
		}
	}
	if !w.flags.change.DryRun {
		streams.BeginWatchedDeploy()
	}
	err := deployOnce(ctx, w.inv, w.flags, w.args, w)
	// The assets of a failed, interrupted or disturbed synthesis were not kept.
	if err := w.staging.Discard(); err != nil {
		streams.Diagnostics(diag.From(err))
	}
	w.inv.global.assembly.Release()

	switch {
	case err == nil:
	case ctx.Err() != nil:
		return err
	case errors.Is(err, watchloop.ErrWithdrawn):
		streams.Notice("This plan is not deployed, because a file has changed since the synthesis began.")
	case errors.As(err, new(exitError)): // an exitError has already been reported
		w.loop.Failed()
	default:
		w.loop.Failed()
		streams.Diagnostics(diag.From(err))
	}
	w.standby.Prepare()
	return nil
}

// synthesized ends a round's synthesis, and reports whether to deploy. c is nil if the synthesis has failed.
func (w *watching) synthesized(ctx context.Context, c *change) (bool, error) {
	var result string
	if c != nil {
		c.watch = &w.loop
		result = c.digest()
	}
	verdict, err := w.loop.Synthesized(ctx, result, w.staging.HasAssets())
	if err != nil || c == nil {
		return false, err
	}

	if verdict.SpoiledBy != "" {
		w.inv.Streams.Notice("Nothing is deployed yet, because %s has changed while the app was staging its assets.", verdict.SpoiledBy)
		return false, nil
	}

	w.staging.Keep()
	if !verdict.Deploy {
		w.inv.Streams.Notice("The result is the same, so it is not deployed again.")
	}
	return verdict.Deploy, nil
}

// idle shows the logs until the returned function is called.
func (w *watching) idle(ctx context.Context, wait watchloop.Wait) (done func()) {
	if wait.Unsettled != "" {
		w.inv.Streams.Notice("The deployed code may be old: files have changed during %d syntheses in a row, most recently %s. "+
			`Change a file to deploy again. If the app writes that file, add it to "watch.exclude" in cdk.json, and restart the watch.`,
			watchloop.MaxFurtherRounds+1, wait.Unsettled)
	}
	if wait.Failed {
		w.inv.Streams.Notice("Save a file to try again.")
	}
	w.inv.Streams.Notice("%s", w.waiting)
	w.waiting = "Waiting for a change."
	return w.logs.show(ctx)
}

// digest identifies what a deploy is given: its stacks with their values, and the files that it reads later. An asset counts by its key.
// The lines of the app's source don't count, so a new comment changes nothing.
func (c *change) digest() string {
	sum := sha256.New()
	files := append([]string{settingsFile, moves.FileName}, c.options.PolicyFiles...)
	fmt.Fprintf(sum, "%q %q\n", c.parameters, c.options.Tags)
	for _, s := range c.stacks {
		fmt.Fprintf(sum, "%q %q %q %q %q %q %q %t\n", s.Name, s.Env(), s.Template, s.Parameters, s.Tags, s.NotificationARNs, s.DependsOn, s.TerminationProtection)
		for _, a := range s.Assets {
			fmt.Fprintf(sum, "%q %q\n", a.ID, a.Destinations)
		}
		files = append(files, slices.Sorted(maps.Values(s.NestedTemplates))...)
	}
	for _, path := range files {
		content, _ := input.File(path, limits.Document) // The deploy reports a file that it needs and can't read.
		fmt.Fprintf(sum, "%q\n", content)
	}
	return string(sum.Sum(nil))
}

// ask asks for the approval of a plan. In a watch, a save withdraws the question.
func (c *change) ask(ctx context.Context, question string, p planned) (bool, error) {
	ask := func(ctx context.Context) (bool, error) { return c.Streams.Approve(ctx, question, p.views) }
	if c.watch == nil {
		return ask(ctx)
	}
	return c.watch.Ask(ctx, ask)
}
