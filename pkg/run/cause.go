package run

import (
	"cmp"
	"context"
	"encoding/json"

	"github.com/slipway-cdk/slipway/pkg/run/internal/scheduler"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// causeOf returns the error that has ended a run's execution, or "" if it is not known. Callers can read neither executions nor logs, so
// the header has to tell them.
func (e *Engine) causeOf(ctx context.Context, h runlog.Header, caught *Refusal) string {
	if caught == nil && e.Ending != nil {
		name, err := e.runs().Execution(ctx, h)
		if err == nil {
			caught, err = e.Ending(ctx, name)
		}
		if err != nil {
			e.logger().WarnContext(ctx, "the cause of an interruption could not be read", "run", h.RunID, "error", err)
		}
	}
	if caught == nil {
		return ""
	}
	name, cause := caught.Error, caught.Cause
	for {
		// A function's error has its message in JSON. The error of a successor is nested in a description of its execution.
		var inner struct{ ErrorMessage, Error, Cause, Status string }
		if json.Unmarshal([]byte(cause), &inner) != nil {
			return state.Printable(scheduler.RefusalText(name, cause))
		}
		name, cause = cmp.Or(inner.Error, inner.Status, name), cmp.Or(inner.ErrorMessage, inner.Cause)
	}
}
