package scheduler

import (
	"context"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/ahead"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// A run is stopping if it is cancelled, or has a failure that it will roll back. A failure reaches the outermost stack and all of its nested
// stacks. The turn only tells the operations, and the executor decides which of their waits end.

// failureGrace is how long a run still begins operations after a failure in another part of its outermost stack. One that is about to end
// then does so, and is rolled back in its parent's order.
const failureGrace = 3 * time.Second

// StopKeys returns the keys of the objects that stop a run, unless it follows the runs of nested stacks.
func StopKeys(h runlog.Header) []string {
	keys := runstore.CancelKeys(h.RunID, h.Root)
	if h.IsNested() && h.Command == runlog.CommandDeploy && h.Phase != plan.PhaseRollback {
		keys = append(keys, runstore.FailedKey(h.RunID, h.Root, h.Stack))
	}
	return keys
}

// sharedFailureKey returns the key of the Failed document if other runs of the same outermost stack are open, and otherwise "".
func (s *StackTurn) sharedFailureKey() string {
	hasChildren := slices.ContainsFunc(s.Unended(), func(id string) bool { return s.Ops[id].ChildRun != "" })
	if !s.rollsBackFailures() || (!hasChildren && !s.Header.IsNested()) {
		return ""
	}
	return runstore.FailedKey(s.Header.RunID, s.Header.Root, s.Header.Stack)
}

// followOtherRuns is followNested, and also reads whether one of the other runs of the outermost stack has failed.
func (s *StackTurn) followOtherRuns(ctx context.Context) ([]step.Item, error) {
	key := s.sharedFailureKey()
	if key != "" && !s.Header.IsNested() { // A nested stack's turn has prefetched it.
		ctx = ahead.Read(ctx, s.Objects, key)
	}

	again, err := s.followNested(ctx)
	if err != nil || key == "" {
		return again, err
	}

	var failed runstore.Failed
	if err := runstore.Get(ctx, s.Objects, key, &failed); err != nil && !runstore.IsAbsent(err) {
		return nil, err
	}
	s.failedAt = failed.At
	return again, nil
}

// noticeStop decides whether the run is stopping, and passes its own failure on to the other runs of its outermost stack.
func (s *StackTurn) noticeStop(ctx context.Context) error {
	s.stopping = s.Stop != nil
	if s.stopping || !s.rollsBackFailures() {
		return nil
	}

	announced := !s.failedAt.IsZero()
	s.stopping = announced || s.forwardFailed()
	if !s.stopping || announced {
		return nil
	}

	key := s.sharedFailureKey()
	if key == "" {
		return nil
	}
	s.failedAt = s.Clock.Now().UTC()
	return runstore.PutOnce(ctx, s.Objects, key, &runstore.Failed{At: s.failedAt})
}

// joinFailure fails the first operation of a wave if another run of the outermost stack has failed, and reports whether it did. This run
// then starts nothing more, and rolls back as after a failure of its own.
func (s *StackTurn) joinFailure(ctx context.Context, next plan.Wave) (bool, error) {
	if len(next.Start) == 0 || s.failedAt.IsZero() || s.Clock.Now().Sub(s.failedAt) < failureGrace {
		return false, nil
	}
	planned := s.byID[next.Start[0]]
	if planned.Phase != plan.PhaseForward {
		return false, nil
	}

	op := s.Ended(planned, runlog.OpFailed, "")
	op.Code = codes.Stopped
	op.NoEffect = true
	op.Error = &runlog.OpError{
		Kind: provider.KindFailed, Code: provider.CodeStopped,
		Message: "it was not begun, because another resource of stack " + state.OutermostStack(s.Header.Stack.Name) + " has failed",
	}
	if err := s.Put(ctx, op); err != nil {
		return false, err
	}
	s.Events.Operation(ctx, s.Header.RunID, s.About(), s.Ops[planned.ID], runlog.OpFail)
	return true, nil
}
