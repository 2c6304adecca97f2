package planner

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// A deployment is planned without the locks of its stacks. If it queues behind another run, its reads may therefore return values that the
// other run has written and not yet saved. Those were not changed outside Slipway. The stack's own run compares with them under the lock.

// noteOtherRuns finds the properties that another run has changed since the plans' state was read. It reads nothing unless an update
// seems to overwrite something. After an error, the values count as changed outside Slipway.
func (planner Planner) noteOtherRuns(ctx context.Context, updates []*liveUpdate) {
	suspects := slices.DeleteFunc(slices.Clone(updates), func(u *liveUpdate) bool {
		_, overwrites := u.overwrite()
		return !overwrites || u.plan.file.Replay != nil
	})

	ctx = objectstore.Fresh(ctx)
	_ = parallel.Each(suspects, func(u *liveUpdate) error {
		files := planner.States.Of(u.stack.State().Named(u.plan.ref().Name))
		id := u.seen.LogicalID

		// The lock is read first, because a run saves the state before it releases the lock.
		if sent := planner.sentByLockHolder(ctx, files, id); sent != nil {
			u.ofOtherRun = u.seen.Subject.ChangedProperties(sent)
		}
		if rec, etag, err := files.Load(ctx); err == nil && etag != u.plan.Binding.StateETag {
			if now := workingstate.Entry(rec, id); now != nil {
				u.ofOtherRun = append(u.ofOtherRun, u.seen.Subject.ChangedProperties(now.Properties)...)
			}
		}
		return nil
	})
}

// sentByLockHolder returns the properties with which the run that holds a stack's lock updates a resource, or nil.
func (planner Planner) sentByLockHolder(ctx context.Context, files stackstate.Files, logicalID string) map[string]any {
	held, err := files.ReadLock(ctx)
	runID, ours := layout.RunOfOwner(held.Owner)
	if err != nil || !ours {
		return nil
	}

	ops, err := planner.Runs.Operations(ctx, runID)
	op := ops[logicalID]
	if err != nil || op.Action != plan.ActionUpdate || op.NoEffect {
		return nil
	}

	input, err := planner.Journal.Waves.Operation(ctx, runID, op.Wave, op.OpID)
	if err != nil {
		return nil
	}
	return input.Recordable()
}
