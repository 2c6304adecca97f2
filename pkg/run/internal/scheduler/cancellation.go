package scheduler

import (
	"context"
	"time"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// Cancellation is slipway/runs/{id}/cancel.json: who wants a run to end, and since when. It is written once; the
// run looks at it whenever it decides what to do next, and so do the runs of a deployment's stacks.
type Cancellation struct {
	By string    `json:"by"`
	At time.Time `json:"at"`
}

// Summary is what is said of a run that was cancelled.
func (c Cancellation) Summary() string {
	if c.By == "" {
		return runlog.SummaryCancelled
	}
	return runlog.SummaryCancelled + " by " + c.By
}

// Failure is how a cancelled run ends.
func (c Cancellation) Failure() *runlog.Failure {
	return &runlog.Failure{
		Summary: c.Summary(),
		Detail:  "the operations in flight were finished and saved; no new one was started, and nothing was rolled back",
	}
}

// Refusal is how a run ends that was cancelled before it had begun.
func (c Cancellation) Refusal(stack string) diag.Diagnostics {
	return diag.Diagnostics{{
		Severity: diag.Error, Stack: stack, Summary: c.Summary(), Detail: "it had not begun",
		Next: "Nothing was changed: run the command again when you want it.",
	}}
}

// CancelKeys are where a run is cancelled: itself, or with its deployment.
func CancelKeys(h runlog.Header) []string {
	keys := []string{runstore.CancelKey(h.RunID)}
	if h.Root != "" && h.Root != h.RunID {
		keys = append(keys, runstore.CancelKey(h.Root))
	}
	return keys
}

// CancellationOf returns who has cancelled a run or the deployment that it belongs to, nil when nobody has.
func CancellationOf(ctx context.Context, objects objectstore.Store, h runlog.Header) (*Cancellation, error) {
	for _, key := range CancelKeys(h) {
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

// reasonCancelled marks an operation that a cancelled run has not begun.
const reasonCancelled = "the run was cancelled before its turn came"
