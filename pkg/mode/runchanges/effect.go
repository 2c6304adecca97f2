package runchanges

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/report/timeline"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Effect says what has become of a change by the end of its deployment. A later `slipway rollback` is a run with changes of its own.
type Effect string

// These are the effects of a change. It stays Applied if its rollback has failed or has not begun. Unfinished means that the run has written
// the resource, and has not seen it become stable. Pending means that the operation has not ended.
const (
	Applied    Effect = "applied"
	RolledBack Effect = "rolled back"
	Failed     Effect = "failed"
	Skipped    Effect = "skipped"
	Unfinished Effect = "unfinished"
	Pending    Effect = "pending"
)

// Effects finds the effects of changes. For those of a nested stack, it reads the runs around it. It is not safe for concurrent use.
type Effects struct {
	log timeline.Log
	// runs has nil for a run that is not stored.
	runs map[string]*timeline.Run
}

// NewEffects returns Effects that need not read the given runs.
func NewEffects(log timeline.Log, known ...*timeline.Run) Effects {
	e := Effects{log: log, runs: map[string]*timeline.Run{}}
	for _, run := range known {
		e.runs[run.RunID] = run
	}
	return e
}

// Of returns the effect of an operation of a run.
func (e Effects) Of(ctx context.Context, run *timeline.Run, op *timeline.Op) (Effect, error) {
	effect := Pending
	switch op.Status {
	case timeline.Failed:
		return Failed, nil
	case timeline.Skipped:
		return Skipped, nil
	case timeline.Succeeded:
		effect = Applied
	case timeline.Unfinished:
		effect = Unfinished
	default:
		return effect, nil
	}

	undo, err := e.undo(ctx, run, op)
	if undo != nil && undo.Status == timeline.Succeeded {
		effect = RolledBack
	}
	return effect, err
}

// OfOutputs returns the effect of a run's changes of outputs. A run saves its outputs only once its resources are deployed.
func (e Effects) OfOutputs(ctx context.Context, run *timeline.Run) (Effect, error) {
	switch run.Result {
	case "":
		return Pending, nil
	case runlog.ResultFailed:
		return Skipped, nil
	default:
		undo, err := e.undoOfStack(ctx, run)
		if undo != nil && undo.Status == timeline.Succeeded {
			return RolledBack, err
		}
		return Applied, err
	}
}

// undo returns the operation that rolls another one back, or nil. In a nested stack, that is the parent's operation if it has succeeded,
// and otherwise one of the run that the parent's operation has started.
func (e Effects) undo(ctx context.Context, run *timeline.Run, op *timeline.Op) (*timeline.Op, error) {
	own := run.Op(operation.UndoID(op.ID))
	if own != nil && own.Status == timeline.Succeeded {
		return own, nil
	}

	// No rollback restores what a cleanup has deleted.
	if op.Action == plan.ActionDelete && op.Phase == plan.PhaseCleanup {
		return nil, nil
	}

	outer, err := e.undoOfStack(ctx, run)
	switch {
	case outer == nil:
		return own, err
	case outer.Status == timeline.Succeeded:
		return outer, nil
	}
	reverting, err := e.run(ctx, outer.Child)
	if reverting == nil {
		return own, err
	}
	return reverting.Op(operation.UndoID(op.LogicalID)), nil
}

// undoOfStack returns the operation that rolls back the whole run of a nested stack, or nil.
func (e Effects) undoOfStack(ctx context.Context, run *timeline.Run) (*timeline.Op, error) {
	if run.Stack.Name == state.OutermostStack(run.Stack.Name) || run.Command != runlog.CommandDeploy {
		return nil, nil
	}
	parent, err := e.run(ctx, run.Parent)
	if parent == nil {
		return nil, err
	}

	i := slices.IndexFunc(parent.Ops, func(op *timeline.Op) bool { return op.Child == run.RunID })
	if i < 0 {
		return nil, nil
	}
	return e.undo(ctx, parent, parent.Ops[i])
}

func (e Effects) run(ctx context.Context, runID string) (*timeline.Run, error) {
	if run, known := e.runs[runID]; known || runID == "" {
		return run, nil
	}

	h, err := e.log.Header(ctx, runID)
	if errors.Is(err, runlog.ErrNotFound) {
		e.runs[runID] = nil
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("reading the header of run %s: %w", runID, err)
	}

	run, err := timeline.Alone(ctx, e.log, h)
	if err == nil {
		e.runs[runID] = run
	}
	return run, err
}
