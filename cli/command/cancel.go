package command

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/waits"
)

func newCancel(inv *invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "cancel RUN|ROLLOUT",
		Short: "Stop a run or a rollout",
		Long: `Cancel stops a run, usually within seconds. The run finishes its writes, stops a rolling update or a canary, and
leaves the resources that are not stable yet as unfinished. Nothing is rolled back: deploy again to continue, or use
"slipway rollback" to revert. A cancelled rollout cancels its current runs, and reports its step and stage as failed.

The run still waits for deletes, for the handlers of custom resources, and for requests to Cloud Control or
CloudFormation. "slipway runs watch" shows those waits and the result, and "slipway force-unlock" gives them up,
except for a delete that Cloud Control has accepted. The command returns at once, unless it has to recover a run
whose process has ended.

RUN is a run ID, a prefix or suffix of one, or a stack, which means its current run. Cancelling a deployment
cancels the runs of all its stacks. Cancelling a stack's run does not stop the other stacks of its deployment, so
the output then has the command that does.

` + subjectHelp + `
"latest" is the newest run or rollout that has not ended.`,
		Example: `  slipway cancel 20261129T213124236Z-9d519276 --local

  # The current run of a stack
  slipway cancel guestbook-web --local`,
		Args:              oneArgument("a RUN"),
		ValidArgsFunction: completeRuns(inv),
		RunE:              func(cmd *cobra.Command, args []string) error { return runCancel(cmd.Context(), inv, args) },
	}
	jsonFlag(cmd, new(bool), "print one JSON document")
	return cmd
}

func runCancel(ctx context.Context, inv *invocation, args []string) (err error) {
	b, err := inv.connect(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)

	s, err := b.findSubject(ctx, args[0], latestInProgress.find)
	if err != nil {
		return err
	}
	if s.rollout != nil {
		return cancelRollout(ctx, b, s.rollout)
	}

	h, err := b.findRun(ctx, s.run)
	if err != nil {
		return recoverIfNoRun(ctx, b.plane, err)
	}
	return cancelRun(ctx, b, h, inv.json)
}

// cancelRun cancels a run and prints what happens next.
func cancelRun(ctx context.Context, b *backend, h runlog.Header, asJSON bool) error {
	by := caller(b.Getenv)
	dead := findDeadRuns(ctx, b.plane)
	switch err := b.plane.Cancel(ctx, h.RunID, by); {
	case errors.Is(err, run.ErrEnded):
		return diag.Diagnostics{{
			Severity: diag.Error, Code: "run_ended", Summary: "run " + h.RunID + " can't be cancelled any more", Detail: err.Error(),
		}}.WithNext(diag.Slipway("runs show", h.RunID), " shows its result.")
	case err != nil:
		return err
	}

	ofDeployment := h.Root != "" && h.Root != h.RunID
	if ofDeployment && !dead.has(h.Root) {
		defer b.Streams.Notice("This cancels only stack %s. The other stacks of its deployment go on, unless they depend on it. "+
			"To cancel the whole deployment, run %s.", addrs.Title(h.Stack.Name), diag.Slipway("cancel", h.Root))
	}
	if asJSON {
		return views.WriteJSON(b.Streams.Out, views.CancelDocument{RunID: h.RunID, CancelledBy: by})
	}
	if dead.has(h.RunID) && b.isClosed(ctx, h.RunID) {
		b.Streams.Text("Run %s was interrupted, and is now recovered. Nothing is rolled back.", h.RunID)
		b.Streams.Notice("%s shows the result.", diag.Slipway("runs show", h.RunID))
		return nil
	}

	b.Streams.Text("Run %s is being cancelled. %s", h.RunID, whatCancellingDoes)
	b.Streams.Notice("%s shows the result.", diag.Slipway("runs watch", h.RunID))
	b.nameKeptWaits(ctx, h.RunID)
	return nil
}

// isClosed reports whether a run is known to have ended.
func (b *backend) isClosed(ctx context.Context, runID string) bool {
	h, err := b.plane.Log().Header(ctx, runID)
	return err == nil && h.Status == runlog.StatusClosed
}

const whatCancellingDoes = "It finishes its writes, and stops waiting for resources to stabilize. Nothing is rolled back."

// nameKeptWaits names the operations that a cancelled run may not be able to stop, and the command that gives them up.
func (b *backend) nameKeptWaits(ctx context.Context, runID string) {
	open, _ := waits.Of(ctx, b.plane.Log(), runID) // The run is cancelled anyway, and its events have the same advice.
	byStack := map[diag.Address][]waits.Wait{}
	for _, w := range open {
		onlyStabilizes := w.OnlyReads && w.Action != plan.ActionDelete
		if onlyStabilizes || w.Leaves != "" {
			continue
		}
		stack := diag.Address(addrs.Outermost(w.Stack).WholeAddress())
		byStack[stack] = append(byStack[stack], w)
	}

	who := "you"
	if b.plane.Capabilities().Reports != nil {
		who = "an administrator"
	}
	for _, stack := range slices.Sorted(maps.Keys(byStack)) {
		b.Streams.Notice("%s", keptWaitsNotice(byStack[stack], who, diag.Slipway("force-unlock").On(stack)))
	}
}

func keptWaitsNotice(kept []waits.Wait, who string, unlock diag.Command) diag.Text {
	except := ""
	if slices.ContainsFunc(kept, func(w waits.Wait) bool { return w.Action == plan.ActionDelete }) {
		except = ", except for a delete that Cloud Control has accepted"
	}
	return diag.Sayf("The run may have to wait for %s. If that does not end, %s can give it up with %s%s.",
		waits.Describe(kept, waits.Wait.Name), who, unlock, except)
}

// recoverIfNoRun closes the interrupted runs that have changed no stack, if err says that the stack has no run. A deployment starts a run for
// each stack. If the process died before it started this stack's run, the parent would otherwise stay unfinished. recoverIfNoRun returns
// err, unless the recovery fails.
func recoverIfNoRun(ctx context.Context, plane plane.Plane, err error) error {
	recoverDead := plane.Capabilities().Recover
	if recoverDead == nil || !errors.Is(err, locate.ErrNoRun) {
		return err
	}
	return cmp.Or(recoverDead(ctx, func(addrs.StackRef) bool { return false }), err)
}
