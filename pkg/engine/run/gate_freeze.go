package run

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/engine/freeze"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// A freeze can begin after a run was admitted, so the gate reads the admission policy again. It checks a deployment when a wait has ended,
// to save the planning, and always after the planning, which takes time and finds the sources of moves. A run that waits for an approval
// keeps waiting. Nothing checks a run that has passed the gate, because stopping it would leave its app half deployed.

// refuseIfFrozen returns the last step of a run that a freeze refuses, or nil.
func (e *Engine) refuseIfFrozen(ctx context.Context, h runlog.Header, req request.Request) (*step.Step, error) {
	frozen, err := freeze.Find(ctx, e.Objects, e.Clock, req)
	why := frozen.Refusal()
	if err != nil {
		why, err = runstore.AsDiagnostics(err)
	}
	if why == nil {
		return nil, err
	}
	return e.refuseAtGate(ctx, h, why)
}

// warnOfFreeze returns the warning of a plan run whose command a freeze would refuse now, or within a day.
func (e *Engine) warnOfFreeze(ctx context.Context, req request.Request) (diag.Diagnostics, error) {
	req.Command = req.Of
	warning, err := freeze.Warn(ctx, e.Objects, e.Clock, req)
	if err != nil {
		return runstore.AsDiagnostics(err)
	}
	return warning, nil
}
