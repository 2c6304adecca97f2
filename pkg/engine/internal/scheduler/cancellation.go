package scheduler

import (
	"context"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Cancellation records who has cancelled a run, and when. It is written once, to slipway/runs/{id}/cancel.json. A run checks for it before
// every decision, and the run of a stack also checks for the cancellation of its deployment.
type Cancellation struct {
	By string    `json:"by"`
	At time.Time `json:"at"`
	// Implied is true if nobody has cancelled the run, but a later command needs its stack: the run has died, or its lock is being removed.
	// It stops in the same way, and still ends as interrupted.
	Implied bool `json:"implied,omitempty"`
}

// Summary returns the one-line message for a cancelled run.
func (c Cancellation) Summary() string {
	if c.By == "" {
		return runlog.SummaryCancelled
	}
	return runlog.SummaryCancelled + " by " + c.By
}

// Failure returns the failure that a cancelled run ends with.
func (c Cancellation) Failure() *runlog.Failure {
	return &runlog.Failure{
		Code:    codes.Cancelled,
		Summary: c.Summary(),
		Detail:  "the writes in flight were finished and saved; no new operation was started, and nothing was rolled back",
	}
}

// Refusal returns the error for a run that was cancelled before it began.
func (c Cancellation) Refusal(stack string) diag.Diagnostics {
	return diag.Diagnostics{{
		Severity: diag.Error, Code: codes.Cancelled, Stack: stack, Summary: c.Summary(), Detail: "it had not begun",
		Next: "Nothing was changed: run the command again when you want it.",
	}}
}

// CancellationOf returns the cancellation of a run or of its deployment, or nil if neither was cancelled.
func CancellationOf(ctx context.Context, objects objectstore.Store, h runlog.Header) (*Cancellation, error) {
	for _, key := range runstore.CancelKeys(h.RunID, h.Root) {
		var c Cancellation
		err := runstore.Get(ctx, objects, key, &c)
		if err == nil {
			return &c, nil
		}
		if !runstore.IsAbsent(err) {
			return nil, err
		}
	}
	return nil, nil
}

// reasonCancelled is the reason of an operation that was skipped because its run was cancelled.
const reasonCancelled = "the run was cancelled before its turn came"
