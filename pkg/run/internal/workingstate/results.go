package workingstate

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// Results are the results of a run that a ledger has, by Key.
type Results struct {
	// Recorded are in the record that stands as well; Pending are not: the next save puts them there.
	Recorded, Pending []string

	known map[string]bool
}

// Begin says which results of the run were in the record when it was loaded.
func (r *Results) Begin(recorded []string) {
	r.Recorded, r.Pending = slices.Clip(recorded), nil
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
	r.Recorded, r.Pending = append(r.Recorded, r.Pending...), nil
}

// Work is what a run has done, for folding.
type Work struct {
	// Ops are its operations by id, and ByID those of its plans.
	Ops  map[string]runlog.Op
	ByID map[string]plan.Operation
	// Recent are the operations that may have ended since the ledger was folded last.
	Recent []runlog.Op
}
