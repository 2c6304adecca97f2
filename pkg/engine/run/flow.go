package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// An upload to an inbox may name a flow. Its run then has no stacks. It waits for its turn in the line of its key, asks the rollout function
// to start the rollout, and ends. The next upload's turn comes only then, so the rollouts have the order of the uploads.

// RolloutStart is the rollout function's response to a request to start the rollout of an upload.
type RolloutStart struct {
	// Rollout is the rollout's ID, or "" if the upload is refused.
	Rollout string `json:"rollout,omitempty"`
	// Diagnostics are the reasons for a refusal, or else the warnings of the app and the flow.
	Diagnostics diag.Diagnostics `json:"diagnostics,omitempty"`
}

// openFlow opens and ends the run of an upload with a flow.
func (e *Engine) openFlow(ctx context.Context, h runlog.Header) (step.Step, error) {
	if h.Waiting == nil {
		e.events().Write(ctx, runstore.RunEvent(h, 0, runlog.RunStarted))
	}
	req, err := e.Request(ctx, h.RunID)
	if err != nil {
		return step.Step{}, err
	}
	if held, err := e.awaitFlowTurn(ctx, h, req); held != nil || err != nil {
		return *cmp.Or(held, &step.Step{}), err
	}

	if e.StartRollout == nil {
		return e.refuse(ctx, h, diag.Diagnostics{{
			Severity: diag.Error, Code: "unsupported_in_mode", Summary: "this control plane can't start a rollout from an inbox",
			Detail: "its planner knows no rollout function",
		}}.WithNext("An administrator can complete its upgrade with ", diag.Slipway("bootstrap"), "."))
	}
	started, err := e.StartRollout(ctx, h.RunID)
	if err != nil {
		return step.Step{}, fmt.Errorf("starting the rollout of run %s: %w", h.RunID, err)
	}
	if started.Rollout == "" {
		return e.refuse(ctx, h, started.Diagnostics)
	}

	record := *h.Audit
	record.StartedRollout = started.Rollout
	h.Audit = &record
	h.Diagnostics = started.Diagnostics
	if h, err = e.closeHeader(ctx, h, runlog.ResultSucceeded); err != nil {
		return step.Step{}, err
	}
	return e.finishClosed(ctx, h)
}

// awaitFlowTurn returns the step of a flow's run that waits or ends here, or nil if its rollout may start. If an earlier attempt has stored
// the rollout, a cancellation can't end the run here. The rollout function then passes it on to the rollout.
func (e *Engine) awaitFlowTurn(ctx context.Context, h runlog.Header, req request.Request) (*step.Step, error) {
	stop, err := e.Cancellation(ctx, h)
	if err != nil {
		return nil, err
	}
	if stop == nil {
		return e.awaitEarlier(ctx, h, req, true)
	}

	if stored, err := e.hasStoredRollout(ctx, req); stored || err != nil {
		return nil, err
	}
	return e.refuseAtGate(ctx, h, stop.Refusal(""))
}

func (e *Engine) hasStoredRollout(ctx context.Context, req request.Request) (bool, error) {
	_, err := e.Objects.Head(ctx, layout.RolloutOrder.Key(req.RolloutID()))
	if errors.Is(err, objectstore.ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

// noteStoredRollout adds a flow's rollout to the failure of its interrupted run, if the rollout was stored. That rollout does not depend on
// the run any more.
func (e *Engine) noteStoredRollout(ctx context.Context, h *runlog.Header) error {
	if !h.Audit.HasFlow() {
		return nil
	}
	req, err := e.Request(ctx, h.RunID)
	if runstore.IsAbsent(err) {
		return nil
	}
	if err != nil {
		return err
	}

	stored, err := e.hasStoredRollout(ctx, req)
	h.Failure.Detail = h.Interruption() + "; no rollout was started"
	if stored {
		detail := diag.Say(h.Interruption(), "; its rollout may have started, which ", diag.Slipway("runs show", req.RolloutID()), " shows")
		h.Failure.Detail = detail.Plain
		h.Failure.Advised = detail.Advised
	}
	return err
}
