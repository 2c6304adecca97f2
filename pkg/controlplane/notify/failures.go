package notify

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// failureIsAnnounced reports whether an event is the failure of a top-level run that people have to hear of. The control plane can't know
// whether a caller's command still follows its run, so only a failure before any change and any approval is left to that command.
func (n *Notifier) failureIsAnnounced(ctx context.Context, e runlog.Event) bool {
	a := e.Audit
	if e.Type != runlog.RunFinished || e.Result != runlog.ResultFailed || e.Failure.Cancelled() || e.RunID != e.Root || a == nil {
		return false
	}
	switch {
	case e.Command == tasks.Approve, e.Command == runlog.CommandCancel: // The run or the rollout goes on.
		return false
	case e.Command == audit.RolloutStep && !e.Failure.HasCode(codes.Rejected): // The end of the rollout says all of it.
		return false
	case unfollowed(a):
		return true
	case slices.Contains(a.Options, audit.Watch), slices.Contains(tasks.ReadingCommands, e.Command), audit.IsDryRun(a):
		return false
	case approved(e):
		return true
	}
	begun, err := n.hasBegun(ctx, e)
	if err != nil {
		n.warn(ctx, "a failure is announced although the run may not have changed a stack", err)
		return true
	}
	return begun
}

// unfollowed reports whether a run was started without a command that waits for it.
func unfollowed(a *runlog.Audit) bool {
	return a.Principal == run.Schedule || strings.HasPrefix(a.Principal, layout.InboxPrefix) || a.Rollout != "" || slices.Contains(a.Options, audit.Detach)
}

// approved reports whether a run has failed after its approval.
func approved(end runlog.Event) bool {
	if end.Failure.HasCode(codes.Rejected) || end.Failure.HasCode(codes.ApprovalExpired) {
		return false
	}
	return slices.ContainsFunc(end.Audit.Reviews, func(r runlog.Review) bool { return r.Approved })
}

// hasBegun reports whether a top-level run that has ended had begun to change a stack.
func (n *Notifier) hasBegun(ctx context.Context, end runlog.Event) (bool, error) {
	var counts runlog.Counts
	if end.Counts != nil {
		counts = *end.Counts
	}
	if counts.Created+counts.Updated+counts.Replaced+counts.Deleted+counts.Moved > 0 {
		return true, nil
	}
	ops, err := n.Runs.Ops(ctx, end.RunID)
	if err != nil {
		return false, err
	}
	if len(ops) == 0 { // A state command has no operations, and counts the resources that it has failed to change.
		return counts.Failed > 0, nil
	}
	// The counts can't decide, because they lack what an interrupted run had in flight.
	for _, op := range ops {
		if op.ChildRun == "" {
			continue
		}
		stack, err := n.Runs.Header(ctx, op.ChildRun)
		if err != nil {
			return false, err
		}
		if stack.Epoch > 0 { // The run of a stack gets its first epoch once it has the lock and a valid plan.
			return true, nil
		}
	}
	return false, nil
}
