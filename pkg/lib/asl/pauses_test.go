package asl

import (
	"context"
	"errors"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/backoff/backofftest"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

// fullStore can't store the outcome of an execution.
type fullStore struct{ Store }

func (fullStore) Finish(context.Context, string, Outcome, []Event) (Execution, error) {
	return Execution{}, errors.New("full")
}

func TestThePausesWhileAnOutcomeIsNotStored(t *testing.T) {
	want := backofftest.Want{Pauses: "100ms 200ms 400ms 800ms", Exhausted: "x: full", Cancelled: "x: full"}
	backofftest.Check(t, want, func(ctx context.Context, clk clock.Clock) error {
		r := &run{e: &Executor{Store: fullStore{}, timers: clk, base: ctx}, record: Execution{ARN: "x"}, history: &recorder{}}
		_, err := r.finish(Outcome{}, Event{})
		return err
	})
}
