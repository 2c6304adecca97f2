package durable

import (
	"context"
	"time"

	"github.com/slipway-cdk/slipway/pkg/rollout"
)

// timedSleep executes a sleep call. If the call requests the current time, the result is the time at which the sleep ended. Polling loops
// measure their timeout with these results, so the timeout includes periods when no process was running the rollout.
func (t *turn) timedSleep(c rollout.Call) (any, error) {
	if err := t.sleep(c); err != nil || c.Input["clock"] != true {
		return nil, err
	}
	return t.now().Format(time.RFC3339Nano), nil
}

// idempotentFunction executes a function call that is safe to repeat. The rollout's program never runs while another process holds a lease
// on a call, so any lease found here was left by an interrupted call. idempotentFunction drops that lease, so that the call is retried
// instead of failing with outcome_unknown.
func (t *turn) idempotentFunction(ctx context.Context, c rollout.Call) (any, error) {
	t.j.Pending.Lease = nil
	return t.function(ctx, c)
}
