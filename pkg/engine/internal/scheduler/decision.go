package scheduler

import (
	"context"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/ending"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// lastDecision returns the latest decision of a run, or the zero Decision if there is none.
func lastDecision(ctx context.Context, objects objectstore.Store, h runlog.Header) (last Decision, err error) {
	if h.Decision == 0 {
		return last, nil
	}
	err = runstore.Get(ctx, objects, runstore.DecisionKey(h.RunID, h.Decision), &last)
	return last.withBackgroundSave(h), err
}

// ProgressOf returns what the latest decision of a run says about its end.
func ProgressOf(ctx context.Context, objects objectstore.Store, h runlog.Header) (ending.Progress, error) {
	last, err := lastDecision(ctx, objects, h)

	progress := ending.Progress{Done: last.Step.Kind == step.Done, Saved: last.Folded}
	if last.Cancelled != nil {
		progress.Cancelled = last.Cancelled.Failure()
	}
	return progress, err
}

// HistoryOf returns the estimated number of events that a run has added to the history of its current execution.
func HistoryOf(ctx context.Context, objects objectstore.Store, runs runstore.Runs, runID string) (int, error) {
	h, err := runs.Header(ctx, runID)
	if err != nil {
		return 0, err
	}
	last, err := lastDecision(ctx, objects, h)
	return last.History, err
}

// Decision is the stored result of a turn, decisions/{n}.json. It has the step for the state machine, and the values that the next turn
// needs in addition to the run log.
type Decision struct {
	Decision int       `json:"decision"`
	Step     step.Step `json:"step"`
	// Folded lists the operations, by ID and attempt, whose results are in the saved state.
	Folded []string `json:"folded"`
	// Pending lists the operations whose results were applied but not saved yet. A turn that reloads the state must apply them again.
	Pending []string `json:"pending,omitempty"`
	// SavesOver is set if the state is saved during the step's wave. It is the ETag of the state before that save, or "" for the first one.
	SavesOver *string `json:"savesOver,omitempty"`
	// Links lists the operations with which the provisioners of the step's wave may continue: links and siblings.
	Links []string `json:"links,omitempty"`
	// History estimates the number of events in the history of the current Step Functions execution.
	History int        `json:"history"`
	Phase   plan.Phase `json:"phase"`
	// Idle counts the consecutive waits for the runs of stacks. The waits get longer as it grows.
	Idle int `json:"idle"`
	// Waves counts the waves so far.
	Waves int `json:"waves"`
	// Until is when the wait of this decision ends. A scaled clock sleeps for less than the nominal time, but the next turn still treats
	// everything that was due by Until as due.
	Until time.Time `json:"until,omitzero"`
	// Cancelled is the cancellation that ended the run early. It is set only in the last decision.
	Cancelled *Cancellation `json:"cancelled,omitempty"`
	// Strikes counts, for each operation, the waves in which its function recorded no result or its execution did not start.
	Strikes map[string]int `json:"strikes,omitempty"`
	// ThrottledWaves counts the consecutive waves in which every item was throttled.
	ThrottledWaves int `json:"throttledWaves,omitempty"`
	// FailingSince is when the consecutive waves with server errors began.
	FailingSince time.Time `json:"failingSince,omitzero"`
	// Round is the current round of polls, on a control plane.
	Round Round `json:"round,omitzero"`
	// Held counts the consecutive decisions in which pacing held back every operation, on a control plane.
	Held int `json:"held,omitempty"`
	// Paces has the rate limits for the services that have throttled requests. A key is the service's name as it appears in resource types.
	Paces map[string]plan.Pace `json:"paces,omitempty"`
}

// Missing implements runstore.Complete.
func (d *Decision) Missing() string {
	if d.Step.Kind == "" {
		return "step.kind"
	}
	return ""
}
