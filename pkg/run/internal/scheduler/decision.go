package scheduler

import (
	"context"
	"time"

	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/step"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// CutShort returns who has cut a run short, nil for one that has come to its own end.
func CutShort(ctx context.Context, objects objectstore.Store, h runlog.Header) (*Cancellation, error) {
	last, err := LastDecision(ctx, objects, h)
	return last.Cancelled, err
}

// LastDecision returns the last decision of a run, the zero one where it has made none.
func LastDecision(ctx context.Context, objects objectstore.Store, h runlog.Header) (last Decision, err error) {
	if h.Decision == 0 {
		return last, nil
	}
	return last, runstore.Get(ctx, objects, runstore.DecisionKey(h.RunID, h.Decision), &last)
}

// WorkDone reports whether all that a run still had to do was to close.
func WorkDone(ctx context.Context, objects objectstore.Store, h runlog.Header) (bool, error) {
	last, err := LastDecision(ctx, objects, h)
	return last.Step.Kind == step.Done, err
}

// Decision is decisions/{n}.json: what Next has decided, and where folding stood.
type Decision struct {
	Decision int       `json:"decision"`
	Step     step.Step `json:"step"`
	// Folded lists the operations whose results are in the state record, by id and attempt.
	Folded []string `json:"folded"`
	// Pending lists those whose results the next save will put there: whoever decides next has to fold them again.
	Pending []string `json:"pending,omitempty"`
	// History estimates the events of the current execution so far.
	History int        `json:"history"`
	Phase   plan.Phase `json:"phase"`
	// Idle counts the waits since something last ended: waits grow with it.
	Idle int `json:"idle"`
	// Waves counts the waves so far.
	Waves int `json:"waves"`
	// Until is when the wait that was decided is over. A scaled clock waits for less than it shows: what was due
	// by then is due all the same.
	Until time.Time `json:"until,omitzero"`
	// Cancelled is who has cut the run short; it stands in the last decision only.
	Cancelled *Cancellation `json:"cancelled,omitempty"`
	// Strikes counts, by operation, the waves that left no trace of it.
	Strikes map[string]int `json:"strikes,omitempty"`
	// ThrottledWaves counts the waves in a row of which every item was throttled.
	ThrottledWaves int `json:"throttledWaves,omitempty"`
	// Round is the current round of polls, on a control plane.
	Round Round `json:"round,omitzero"`
	// Held counts the decisions in a row at which the paces have held back everything, on a control plane.
	Held int `json:"held,omitempty"`
	// Paces holds back the services that have asked to slow down, by their name in resource types.
	Paces map[string]plan.Pace `json:"paces,omitempty"`
}

// Missing implements stored.Complete.
func (d *Decision) Missing() string {
	if d.Step.Kind == "" {
		return "step.kind"
	}
	return ""
}
