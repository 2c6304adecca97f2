package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// ownHeader returns the header of the run that a call is about. It refuses an execution that does not belong to that run.
func (e *Engine) ownHeader(ctx context.Context, in PlannerInput) (runlog.Header, error) {
	h, known := invocationOf(ctx).takeHeader(in.RunID)
	if !known {
		var err error
		if h, err = e.runs().Header(ctx, in.RunID); err != nil {
			return h, err
		}
	}
	owns, err := e.runs().Owns(ctx, h, in.Execution)
	switch {
	case err != nil:
	case !owns:
		err = &HandlerError{Name: ErrorBadRequest, Err: fmt.Errorf("run %s is not carried by execution %s", h.RunID, in.Execution)}
	case h.SecretNames && in.Execution != "":
		h.Execution, err = e.runs().Execution(ctx, h) // it has started, so the header's next write may publish its name
	}
	return h, err
}

// markOpen sets the header's status to OPEN, and emits the events of the plan.
func (e *Engine) markOpen(ctx context.Context, h runlog.Header, file planner.File) (step.Step, error) {
	h.Status = runlog.StatusOpen
	h.Epoch = 1
	h.Diagnostics = file.Warnings
	h.Waiting = nil
	h.StartedAt = e.Clock.Now().UTC()
	stored, err := e.runs().UpdateHeader(ctx, h)
	if errors.Is(err, runlog.ErrConflict) {
		stored, err = e.runs().Header(ctx, h.RunID)
		switch {
		case err != nil:
		case stored.Result != "":
			return e.finishClosed(ctx, stored)
		case stored.Status == runlog.StatusSettling:
			return step.Step{}, fmt.Errorf("run %s: %w", h.RunID, runlog.ErrFenced)
		}
	}
	if err != nil {
		return step.Step{}, fmt.Errorf("opening run %s: %w", h.RunID, err)
	}
	e.reportPlan(ctx, h, file)
	invocationOf(ctx).handOn(stored)
	return nextStep(stored), nil
}

// reportPlan emits the events that describe a plan's operations and warnings.
func (e *Engine) reportPlan(ctx context.Context, h runlog.Header, file planner.File) {
	list := file.Display.OutlineEvents(runstore.RunEvent(h, 0, runlog.Planned), file.Plan)
	for i, d := range file.Warnings {
		ev := runstore.RunEvent(h, 0, runlog.Warned)
		ev.ID = runlog.EventID(0, fmt.Sprintf("warning%03d", i), runlog.Warned, 0)
		ev.Code = d.Code
		ev.LogicalID = d.LogicalID
		ev.Origin = d.Origin
		ev.Message = d.Error()
		ev.Advised = d.Advised
		list = append(list, ev)
	}
	e.events().Write(ctx, list...)
}

// refuse closes a run as failed before it has changed anything.
func (e *Engine) refuse(ctx context.Context, h runlog.Header, diags diag.Diagnostics) (step.Step, error) {
	// An earlier attempt may already have created the runs of the stacks.
	if err := e.work(h).abandon(ctx, h); err != nil {
		return step.Step{}, err
	}
	h.Diagnostics = withNext(diags)
	h.Failure = firstFailure(diags)
	h, err := e.closeHeader(ctx, h, runlog.ResultFailed)
	if errors.Is(err, runlog.ErrConflict) {
		// A duplicate invocation has opened the run, or another process is recovering it.
		return step.Step{}, fmt.Errorf("refusing run %s: %w", h.RunID, err)
	}
	if err != nil {
		return step.Step{}, err
	}
	return e.finishClosed(ctx, h)
}

// withNext adds a default next step to every error that has none.
func withNext(diags diag.Diagnostics) diag.Diagnostics {
	out := slices.Clone(diags)
	for i := range out {
		if out[i].Severity == diag.Error && out[i].Next == "" {
			out[i].Next = "Nothing was changed: correct this and run the command again."
		}
	}
	return out
}

func firstFailure(diags diag.Diagnostics) *runlog.Failure {
	for _, d := range diags {
		if d.Severity == diag.Error {
			detail := d.Detail
			if d.Path != "" {
				detail = d.Path + ": " + detail
			}
			return &runlog.Failure{Code: d.Code, Summary: d.Summary, Detail: detail, LogicalID: d.LogicalID, Advised: d.Advised.In(d.Summary, detail)}
		}
	}
	return nil
}

// setResult stores the result in the header, which makes it final. If two processes race, the write of one fails, and that process returns
// the header with the other's result.
func (e *Engine) setResult(ctx context.Context, h runlog.Header, result runlog.Result) (runlog.Header, error) {
	h.Result = result
	h.Waiting = nil
	h.FinishedAt = e.Clock.Now().UTC()
	if h.StartedAt.IsZero() {
		h.StartedAt = h.FinishedAt
	}
	if h.Command == runlog.CommandDeploy && h.Phase == plan.PhaseRollback {
		h.Rollback = cmp.Or(h.Rollback, runlog.RollbackIncomplete) // It was cancelled or interrupted, or has not reverted everything.
	}
	if h.Failure == nil && result == runlog.ResultFailed {
		h.Failure = firstFailure(h.Diagnostics)
	}
	stored, err := e.runs().UpdateHeader(ctx, h)
	if errors.Is(err, runlog.ErrConflict) {
		if now, again := e.runs().Header(ctx, h.RunID); again == nil && now.Result != "" {
			return now, nil
		}
	}
	if err != nil {
		return h, fmt.Errorf("deciding the result of run %s: %w", h.RunID, err)
	}
	return stored, nil
}

// closeHeader closes a run with the given result, unless the run already has one. It stores the result, writes the terminal event from the
// header, and only then sets the status to CLOSED. So the event and the header never contradict each other. Any process that finds a run
// with a result that is not CLOSED completes these steps. Meanwhile it writes a stack's history, and the record of what the stack runs.
func (e *Engine) closeHeader(ctx context.Context, h runlog.Header, result runlog.Result) (runlog.Header, error) {
	var err error
	if h.Result == "" {
		if h, err = e.setResult(ctx, h, result); err != nil {
			return h, err
		}
	}
	if h.Status == runlog.StatusClosed {
		return h, nil // an earlier call has done everything else
	}
	recorded := e.startRecording(ctx, h)
	defer recorded() //nolint:errcheck // its warnings are added before the run is closed
	var cleaning errgroup.Group
	var warnings diag.Diagnostics
	defer cleaning.Wait() //nolint:errcheck // its error is looked at before the run is closed
	if h.RunID == h.Root {
		root := h
		cleaning.Go(func() (err error) {
			warnings, err = e.cleanUp(ctx, root)
			return err
		})
	}
	for range 5 {
		if h.Status == runlog.StatusClosed {
			return h, nil
		}
		if err := e.reportEnd(ctx, h); err != nil {
			return h, err
		}
		events := e.events()
		if inv := invocationOf(ctx); inv != nil && h.Inline && events.Background == nil {
			events.Background = inv.background.Go // the deployment's last steps need not wait for it
		}
		events.Export(ctx, h, runstore.TerminalEvent(h))
		if err := cleaning.Wait(); err != nil {
			return h, err
		}
		h.Diagnostics = slices.Concat(h.Diagnostics, warnings, recorded())
		h.Status = runlog.StatusClosed
		stored, err := e.runs().UpdateHeader(ctx, h)
		if err == nil {
			return stored, nil
		}
		if !errors.Is(err, runlog.ErrConflict) {
			return h, fmt.Errorf("closing run %s: %w", h.RunID, err)
		}
		if h, err = e.runs().Header(ctx, h.RunID); err != nil {
			return h, err
		}
	}
	return h, fmt.Errorf("closing run %s: %w", h.RunID, runlog.ErrConflict)
}

// cleanUp removes the secrets and macro stacks that a deployment has kept for its steps, frees its capacity and writes its audit record.
func (e *Engine) cleanUp(ctx context.Context, h runlog.Header) (warnings diag.Diagnostics, err error) {
	root := h.RunID
	var steps errgroup.Group
	if h.Audit != nil && h.Command != runlog.CommandPlan && h.Audit.Principal != Schedule {
		steps.Go(func() error { return e.writeAudit(ctx, h) })
	}
	steps.Go(func() error {
		e.leaveQueue(ctx, h)
		return nil
	})
	if e.Vault != nil {
		e.resolvers.Forget(root)
		steps.Go(func() (err error) {
			warnings, err = runstore.PurgeVault(ctx, e.Vault, root)
			return err
		})
	}
	steps.Go(func() error { return e.macros().Discard(ctx, root) })
	err = steps.Wait()
	return warnings, err
}

// writeAudit writes a run's audit record. A user of --direct whose permissions are older than the audit trail gets a warning instead.
func (e *Engine) writeAudit(ctx context.Context, h runlog.Header) error {
	err := audit.Write(ctx, e.Objects, h)
	if !e.mode().Admits && awscall.Code(err) == "AccessDenied" {
		e.logger().WarnContext(ctx, "the run has no audit record, because s3:PutObject is denied for "+audit.FileOf(h.Command).Prefix()+"*", "run", h.RunID)
		return nil
	}
	return err
}

// reportEnd writes the terminal event of a run. Unlike other events it must not be lost.
func (e *Engine) reportEnd(ctx context.Context, h runlog.Header) error {
	if err := e.Log.Append(ctx, runstore.TerminalEvent(h)); err != nil {
		return fmt.Errorf("reporting the end of run %s: %w", h.RunID, err)
	}
	return nil
}

// finishClosed returns the last step of a run that has its result. It completes the closing and releases the lock, in case the process
// that stored the result has died.
func (e *Engine) finishClosed(ctx context.Context, h runlog.Header) (step.Step, error) {
	h, err := e.closeHeader(ctx, h, h.Result)
	if err != nil {
		return step.Step{}, err
	}
	kind := step.Done
	if h.Result == runlog.ResultFailed {
		kind = step.Refused
	}
	return step.Step{RunID: h.RunID, Kind: kind, Decision: h.Decision + 1, Epoch: h.Epoch}, e.unlock(ctx, h)
}
