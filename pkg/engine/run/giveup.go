package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/ending"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/scheduler"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// isDamage reports whether a file of a run is missing or can't be decoded. No retry and no other release can change that.
func isDamage(err error) bool {
	_, damaged := errors.AsType[*format.DamagedError](err)
	return damaged || runstore.IsAbsent(err)
}

// GiveUp closes the dead runs of a deployment and releases their locks, even if their files are damaged. It recovers the runs that can be
// recovered. Of the others it saves the results that it can read, and returns a warning for each resource whose outcome stays unknown.
// It is idempotent, and stops at any error other than damage.
func (e *Engine) GiveUp(ctx context.Context, root string) (unknown diag.Diagnostics, err error) {
	runs, err := e.Log.ListRuns(ctx, runlog.Filter{Root: root, Open: true})
	if err != nil {
		return nil, err
	}
	// A nested stack's name begins with that of its parent, and a deployment has none. So each run comes before the one that waits for it.
	slices.SortStableFunc(runs, func(a, b runlog.Header) int { return strings.Compare(b.Stack.Name, a.Stack.Name) })
	for _, h := range runs {
		ended, _, err := e.recoverIfDead(ctx, h, true)
		if isDamage(err) {
			var more diag.Diagnostics
			more, err = e.closeDamaged(ctx, h.RunID, err)
			unknown = append(unknown, more...)
		} else if err == nil && !ended {
			err = errors.New("some of its operations are still in progress; run the command again")
		}
		if err != nil {
			return unknown, fmt.Errorf("giving up run %s: %w", h.RunID, err)
		}
	}
	return unknown, nil
}

// closeDamaged closes a run that a failed recovery has fenced.
func (e *Engine) closeDamaged(ctx context.Context, runID string, damage error) (unknown diag.Diagnostics, err error) {
	h, err := e.runs().Header(ctx, runID)
	if err != nil {
		return nil, err
	}
	if h.Kind == runlog.KindStack {
		if unknown, err = (stackRun{e}).salvage(ctx, h); !isDamage(err) {
			return unknown, err
		}
		unknown = diag.Diagnostics{ending.UnknownOutcome(h, "", "the results of run "+runID+" can't be saved", err.Error())}
	}
	h.Diagnostics = append(h.Diagnostics, unknown...)
	h.Failure = &runlog.Failure{Code: "run_unreadable", Summary: "the run was given up", Detail: damage.Error()}
	_, err = e.closeRecovered(ctx, h, runlog.ResultFailed)
	return unknown, err
}

// salvage merges the readable results of a damaged run into the state, and closes the run. It changes no resource.
func (e stackRun) salvage(ctx context.Context, h runlog.Header) (unknown diag.Diagnostics, err error) {
	var file planner.File
	if err := runstore.Get(ctx, e.Objects, runstore.PlanKey(h.RunID), &file); err != nil {
		return nil, err
	}
	var undo plan.Plan
	if err := runstore.Get(ctx, e.Objects, runstore.RollbackKey(h.RunID), &undo); err != nil && !runstore.IsAbsent(err) {
		return nil, err
	}
	ops := map[string]runlog.Op{}
	for _, planned := range slices.Concat(file.Plan.Operations, undo.Operations) {
		switch op, err := e.Log.Op(ctx, h.RunID, planned.ID); {
		case err == nil && op.Status.Ended():
			ops[planned.ID] = op
		case err == nil || isDamage(err):
			unknown = append(unknown, ending.UnknownOutcome(h, planned.LogicalID, "the outcome of its "+strings.ToLower(string(planned.Action))+" is unknown", "run "+h.RunID+" was given up"))
		case !errors.Is(err, runlog.ErrNotFound):
			return nil, err
		}
	}
	if err := file.AddUndone(ops); err != nil {
		return nil, err
	}
	if ctx, err = e.actingFor(ctx, h); err != nil {
		return nil, err
	}
	if waiting, err := e.lockForRecovery(ctx, &h); waiting || err != nil {
		return nil, cmp.Or(err, errors.New("another run has the stack's lock; run the command again after it"))
	}

	progress, err := scheduler.ProgressOf(ctx, e.Objects, h)
	if err != nil {
		return nil, err
	}
	progress.Done = false // Some of its results may be missing.

	h.Diagnostics = append(h.Diagnostics, unknown...)
	_, err = e.closeDead(ctx, h, progress, file, ops)
	return unknown, err
}
