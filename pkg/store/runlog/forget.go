package runlog

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// Forgetter is a Store that can delete closed runs. Both methods are idempotent, and finish an interrupted deletion.
type Forgetter interface {
	// ForgetEvents deletes all events of a run except the final event. Clients that watch the run wait for that event.
	ForgetEvents(ctx context.Context, runID string) error
	// Forget deletes all of a run's data. It deletes the header last.
	Forget(ctx context.Context, h Header) error
}

// EndID is the id of the last event of every run.
func EndID() string { return EventID(FinalWave, "run", RunFinished, 0) }

// ForgetterOf returns s as a Forgetter, a store that can delete finished runs. If s only wraps another store, it returns the wrapped store.
func ForgetterOf(s Store) (Forgetter, error) {
	switch s := s.(type) {
	case Forgetter:
		return s, nil
	case interface{ Unwrap() Store }:
		return ForgetterOf(s.Unwrap())
	}
	return nil, diag.Errorf("nothing can be deleted from this run log", "").WithCode("unsupported_in_mode")
}
