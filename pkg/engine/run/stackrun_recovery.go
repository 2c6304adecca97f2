package run

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/scheduler"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// recoverRun recovers the open operations of a stack's run, merges their results into the state, and closes the run.
func (e stackRun) recoverRun(ctx context.Context, h runlog.Header) (Settled, error) {
	e.leaveQueue(ctx, h)
	settled, err := e.recoverUnderLock(ctx, h)
	if errors.Is(err, state.ErrLockLost) || errors.Is(err, runlog.ErrFenced) {
		// Another process has finished the recovery, or the lock was removed again.
		if now, _ := e.runs().CheckFence(ctx, h); now.Result != "" {
			return e.closeRecovered(ctx, now, now.Result)
		}
		return Settled{RunID: h.RunID, Seconds: 1}, nil
	}
	return settled, err
}

func (e stackRun) recoverUnderLock(ctx context.Context, h runlog.Header) (Settled, error) {
	var file planner.File
	err := runstore.Get(ctx, e.Objects, runstore.PlanKey(h.RunID), &file)
	if runstore.IsAbsent(err) {
		return e.closeInterrupted(ctx, h) // the run died before it had a plan, so it changed nothing
	}
	if err != nil {
		return Settled{}, err
	}
	if ctx, err = e.actingFor(ctx, h); err != nil {
		return Settled{}, err
	}
	if waiting, err := e.lockForRecovery(ctx, &h); waiting || err != nil {
		return Settled{RunID: h.RunID, Seconds: relockSeconds}, err
	}
	ops, err := e.runs().Operations(ctx, h.RunID)
	if err != nil {
		return Settled{}, err
	}
	if err := file.AddUndone(ops); err != nil {
		return Settled{}, err
	}
	if err := e.stopNested(ctx, h, ops); err != nil {
		return Settled{}, err
	}
	wait, err := e.executor().Recover(ctx, h, ops)
	if err != nil {
		return Settled{}, err
	}
	if wait > 0 {
		return Settled{RunID: h.RunID, Seconds: int((wait + time.Second - 1) / time.Second)}, nil
	}
	if closed, s, err := e.closeDead(ctx, h); closed || err != nil {
		return s, err
	}
	return e.mergeDead(ctx, h, file, ops)
}

// closeDead closes a dead run whose work was done, with the result that the run itself would have stored. It does not do so if the run
// has lost its lock, because a later run may have changed the stack.
func (e stackRun) closeDead(ctx context.Context, h runlog.Header) (closed bool, s Settled, err error) {
	if h.LockLost {
		return false, Settled{}, nil
	}
	done, err := scheduler.WorkDone(ctx, e.Objects, h)
	if err != nil || !done {
		return false, Settled{}, err
	}
	result, err := e.closer().Stack(ctx, &h)
	if err != nil {
		return false, Settled{}, err
	}
	s, err = e.closeRecovered(ctx, h, result)
	return true, s, err
}

// mergeDead merges the results of a dead run into the state, and closes the run.
func (e stackRun) mergeDead(ctx context.Context, h runlog.Header, file planner.File, ops map[string]runlog.Op) (Settled, error) {
	w := e.stateWriter()
	if err := w.Attach(ctx, h); err != nil {
		return Settled{}, err
	}
	l, err := workingstate.Load(ctx, e.states().Of(h.State()))
	if err != nil {
		return Settled{}, err
	}
	file.Identity.Begin(l)
	file.BeginAssets(l)
	file.BeginAPIs(l)
	if err := w.Files.Confirm(ctx); err != nil {
		return Settled{}, err
	}
	if _, err := w.Files.CheckFence(ctx); err != nil {
		return Settled{}, err
	}
	untouched := l.StateETag == h.StateETag // No later run has written the state.
	if err := w.ApplyResults(ctx, &h, file, ops, l); err != nil {
		return Settled{}, err
	}
	if err := w.Save(ctx, l, h, file.Interim(l)); err != nil {
		return Settled{}, err
	}
	closer := e.closer()
	closer.StateWriter = w
	switch {
	case file.Replay != nil:
		err = closer.FinishInterruptedReplay(ctx, &h, file, ops, l)
	case h.Command == runlog.CommandDestroy && untouched:
		err = closer.FinishInterruptedDestroy(ctx, &h, file, ops, l)
	}
	if err != nil {
		return Settled{}, err
	}
	h.StateETag = l.StateETag
	h.SidecarETag = l.SidecarETag
	// A stack without state has nothing to roll back. It was destroyed after the run had lost its lock, or nothing was created.
	if h.Command == runlog.CommandDeploy && l.Persisted != nil {
		if err := (planner.NestedJournals{Objects: e.Objects, Runs: e.runs(), Journal: e.journal(), Parent: w.Files}).Write(ctx, ops); err != nil {
			return Settled{}, err
		}
		if err := e.journal().AppendInterrupted(ctx, w.Files, l, file.Plan, file.Initial, ops); err != nil {
			return Settled{}, err
		}
	}
	for _, id := range slices.Sorted(maps.Keys(ops)) {
		switch op := ops[id]; {
		case runstore.NotRepeated(op):
			h.Diagnostics = append(h.Diagnostics, unknownOutcome(h, op.LogicalID, op.Reason, mayBeLeft(op)))
		case createdWithoutResponse(op):
			h.Diagnostics = append(h.Diagnostics, unknownCreate(h, op))
		}
	}
	if err := scheduler.ReportStale(&h, file, ops, l, nil); err != nil {
		return Settled{}, err
	}
	e.closer().Verdict(&h, file, ops)
	if err := e.closer().InheritDeletedData(ctx, &h, ops, l); err != nil {
		return Settled{}, err
	}
	if err := e.closer().NoteUnstableTarget(ctx, &h); err != nil {
		return Settled{}, err
	}
	if err := e.closer().ReportUnfinished(ctx, &h, file, ops, l); err != nil {
		return Settled{}, err
	}
	return e.closeInterrupted(ctx, h)
}

// stopNested passes the cancellation of a dead run on to its nested stacks, as its turns would. If the run has lost its lock, so have
// they, and their executions may still be running.
func (e stackRun) stopNested(ctx context.Context, h runlog.Header, ops map[string]runlog.Op) error {
	children := openChildren(slices.Collect(maps.Values(ops)))
	if len(children) == 0 {
		return nil
	}

	stop, err := scheduler.CancellationOf(ctx, e.Objects, h)
	if err != nil || stop == nil {
		return err
	}
	if err := e.storeCancellation(ctx, h, *stop); err != nil || !h.LockLost {
		return err
	}

	for _, child := range children {
		if err := e.Revoke(ctx, child); err != nil {
			return err
		}
	}
	return nil
}

// createdWithoutResponse reports whether a create has timed out before it learned its resource's ID. A create that has timed out while it
// waited for stability has removed its resource, or has recorded it.
func createdWithoutResponse(op runlog.Op) bool {
	creates := op.Action == plan.ActionCreate || op.Action == plan.ActionReplace
	timedOut := op.Status == runlog.OpFailed && op.Error != nil && op.Error.Kind == provider.KindTimeout
	if !creates || !timedOut || op.NoEffect || !op.After.IsZero() {
		return false
	}
	return op.Doubts > 0 || provider.IsCustom(op.Type)
}

// unknownCreate returns the warning for such a create.
func unknownCreate(h runlog.Header, op runlog.Op) diag.Diagnostic {
	d := unknownOutcome(h, op.LogicalID, "the outcome of its create is unknown, because there was no response", mayBeLeft(op))
	if provider.IsCustom(op.Type) {
		d.Next = "Read the handler's log. The handler gets no Delete for this request, so remove what it has created by hand."
	}
	return d
}

// mayBeLeft says what an operation with an unknown outcome may have left in the account, or returns "".
func mayBeLeft(op runlog.Op) string {
	switch {
	case op.Leaves != "":
		return "the account may still have " + op.Leaves
	case op.Action == plan.ActionCreate || op.Action == plan.ActionReplace:
		return "the account may have a new " + op.Type + " that the state lacks, and the next deploy sends a new request"
	}
	return ""
}
