package workingstate

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Results tracks which of a run's results have been applied to a working state, by AttemptKey.
type Results struct {
	// Recorded are in the persisted state too. Pending are only in memory until the next save.
	Recorded, Pending []string

	known map[string]bool
}

// Begin sets the results that were already in the state when it was loaded.
func (r *Results) Begin(recorded []string) {
	r.Recorded = slices.Clip(recorded)
	r.Pending = nil
	r.known = make(map[string]bool, len(recorded))
	for _, key := range recorded {
		r.known[key] = true
	}
}

func (r *Results) has(op runlog.Op) bool { return r.known[AttemptKey(op)] }

func (r *Results) add(keys []string) {
	if r.known == nil {
		r.known = map[string]bool{}
	}
	for _, key := range keys {
		r.known[key] = true
	}
	r.Pending = append(slices.Clip(r.Pending), keys...)
}

func (r *Results) recorded() {
	r.Recorded = append(r.Recorded, r.Pending...)
	r.Pending = nil
}

// Work is what a run has done, as State.ApplyResults needs it.
type Work struct {
	// Ops has the run's operations from the run log, and ByID has those of its plans. Both are keyed by operation ID.
	Ops  map[string]runlog.Op
	ByID map[string]plan.Operation
	// Recent lists the operations that may have ended since results were last applied.
	Recent []runlog.Op
}
