package command

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/filewatch"
	"github.com/slipway-cdk/slipway/pkg/synth"
)

// newWatch returns the watch command, which is the CDK CLI's name for deploy --watch.
func newWatch(env *environment, global *globalFlags) *cobra.Command {
	cmd := newDeploy(env, global)
	cmd.Use = "watch [STACK…]"
	cmd.Short = "Deploy whenever a file of the app changes"
	cmd.Long = `Watch deploys now, and again whenever a file of the app changes. It is the same as "slipway deploy --watch". Use it for
your own development stacks. To follow a deploy that is already running, use "slipway runs watch".

Unlike cdk watch it does not hotswap: every change is a full deploy. It asks only before it deletes or replaces a
stateful resource, and it does so even with --yes.

After the first deploy it prints only what has changed. --verbose prints every plan and result in full.

With --direct it shows the logs of the deployed Lambda functions between deploys, unless you pass --no-logs.

"watch" in cdk.json says which files count ("include") and which don't ("exclude").`
	cmd.Example = `  slipway watch Dev/Web --direct`
	return cmd
}

// redeploy deploys immediately, and again whenever the app's files change. If a deploy fails, it reports the failure and waits for the
// next change.
func (env *environment) redeploy(ctx context.Context, f deployFlags, global globalFlags, deploy func(context.Context, *watchedLogs) error) error {
	opts := synth.Options{App: f.app.App, Output: f.app.Output, Notice: func(text string) { env.streams.Notice("%s", text) }}
	_, ready, err := synth.FindApp(opts)
	if err != nil {
		return err
	}
	files, err := synth.Sources(opts)
	if err != nil {
		return err
	}
	for _, written := range []string{global.LocalDir, f.change.JSONInto, f.change.cdkCompat.OutputsFile} {
		files = files.Without(written)
	}
	changes, err := filewatch.Open(files)
	if err != nil {
		return diag.Diagnostics{{
			Severity: diag.Error, Summary: "the app's files can't be watched", Detail: err.Error(),
			Next: `Name fewer of them in cdk.json: {"watch": {"include": ["lib/**"]}}.`,
		}}
	}
	defer changes.Close() //nolint:errcheck // a failure to close the file watcher loses no data
	own := newOwnOutput(changes.Pending, env.streams)
	if !ready {
		env.ownOutput = own
	}
	var logs *watchedLogs
	if f.Logs && !f.NoLogs && !f.change.DryRun {
		logs = env.newWatchedLogs()
	}
	waiting := "Waiting for a change in " + files.Root + ". Ctrl-C ends the watch."
	for {
		if !f.change.DryRun {
			env.streams.BeginWatchedDeploy()
		}
		if err := deploy(ctx, logs); err != nil {
			if ctx.Err() != nil {
				return err
			}
			if !errors.As(err, new(exitError)) { // an exitError has already been reported
				env.streams.Diagnostics(diag.From(err))
			}
		}
		env.assembly.Release()
		env.streams.Notice("%s", waiting)
		waiting = "Waiting for a change."
		stop := logs.show(ctx)
		changed, err := changes.Next(ctx)
		stop()
		if err != nil {
			return err
		}
		env.waited.restart()
		own.edited[changed] = true
		env.streams.Notice("%s has changed. Synthesizing and deploying…", changed)
	}
}
