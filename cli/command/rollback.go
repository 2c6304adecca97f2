package command

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/option"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// rollbackFlags are the flags of rollback.
type rollbackFlags struct {
	change changeFlags
	given  option.Given
}

func newRollback(inv *invocation) *cobra.Command {
	f := &rollbackFlags{}
	cmd := &cobra.Command{
		Use:   "rollback [STACK…]",
		Short: "Roll back failed or interrupted deploys",
		Long: `Rollback reverts the changes of failed or interrupted deploys, newest first. It deletes created resources, restores
updated ones, and switches back to the original resource after a replacement. It can't restore a deleted resource, and
reports that. To revert a deploy that has succeeded, use "slipway revert".

STACK can also be a Stage ("Dev") or a glob ("Dev/*"). The command then rolls back those of the stacks that have
changes to revert, each before the stacks that it depends on. Without an app, a glob matches the names of deployed
stacks, and they are rolled back in parallel.

It reads the stack's rollback journal, which Slipway and cdkd share, and is safe to run again. With a stack's name it
needs no app. Without a STACK it rolls back the only stack that has changes to revert; beside a cdk.json, only the
app's stacks count. If a resource is left behind, the result is PARTIAL.
Changes that could not be reverted stay in the journal for another attempt.`,
		Example: `  # Roll back the last failed deploy of a stack
  slipway rollback guestbook-web --local

  # See what would be rolled back
  slipway rollback guestbook-web --dry-run --local

  # Also revert partial changes of failed operations, but skip one resource
  slipway rollback guestbook-web --revert-failed --orphan TableCD117FA1 --yes --local`,
		Annotations:       map[string]string{jsonShape: jsonResult},
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, args []string) error { return runRollback(cmd.Context(), inv, f, args) },
	}
	f.change.register(cmd, "rollback")
	addOptionFlags(cmd, "rollback", &f.given)
	return cmd
}

func runRollback(ctx context.Context, inv *invocation, f *rollbackFlags, args []string) (err error) {
	b, err := inv.connect(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)
	finder := b.plane
	if f.change.DryRun {
		finder = readOnlyPlane{b.plane, inv.Streams}
	}
	stacks, selected, err := stacksToRollBack(ctx, b, finder, args, f.given.RevertFailed)
	if err != nil {
		return err
	}
	if len(stacks) == 0 {
		return nothingToRollBack(inv.Streams, args, selected, f.change.JSON)
	}
	deployed := b.addresses.ReadResources(ctx, stacks, f.given.Orphans)
	for i, address := range f.given.Orphans {
		if deployed.IsLiteral(address) {
			continue
		}
		if f.given.Orphans[i], err = locate.SharedLogicalID(deployed.List, "--orphan", address); err != nil {
			return err
		}
	}
	if err := prepareConcurrency(inv.cmd.Flags(), &f.given); err != nil {
		return err
	}
	if err := f.change.check(inv.Streams, f.given); err != nil {
		return err
	}
	c := &change{backend: b, command: runlog.CommandRollback, desired: desired{stacks: stacks}, options: f.given, flags: f.change}
	return c.run(ctx)
}

// stacksToRollBack returns the stacks that may have changes to revert, and how many stacks the arguments select.
func stacksToRollBack(ctx context.Context, b *backend, finder plane.Plane, args []string, revertFailed bool) (_ []*assembly.Stack, selected int, _ error) {
	if len(args) == 0 {
		stacks, err := b.selector.Scope.OnlyJournaled(ctx, finder, b.addresses.FilterOfApp(ctx), revertFailed)
		return stacks, 0, err
	}

	places, err := b.addresses.Places(ctx, locate.Query{Several: true, Deployed: true}, args...)
	if err != nil {
		return nil, 0, err
	}
	stacks, undeployed, err := b.addresses.ToRollBack(ctx, finder, places, revertFailed)
	if err != nil {
		return nil, 0, err
	}
	return stacks, len(places), b.reportUndeployed(undeployed, len(places))
}

// nothingToRollBack reports that no stack needs a rollback, which counts as success.
func nothingToRollBack(streams *views.Streams, names []string, selected int, asJSON bool) error {
	if asJSON {
		return views.WriteJSON(streams.Out, views.ResultDocument{
			Result: runlog.ResultSucceeded, Runs: []views.RunDocument{},
			Simulated: streams.Simulated,
		})
	}
	if len(names) == 0 {
		streams.Text("There is nothing to roll back: no failed deploy has left changes.")
		return nil
	}

	deploy := "its last deploy"
	if selected > 1 {
		deploy = "the last deploy of each stack"
	}
	streams.Text("There is nothing to roll back in %s: %s succeeded or was rolled back.", strings.Join(names, ", "), deploy)
	streams.Notice("A revert goes back from a deploy that has succeeded. %s shows the versions.", diag.Slipway("revert", names...).Flags("--list"))
	return nil
}
