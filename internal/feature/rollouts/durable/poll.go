package durable

import (
	"context"
	"time"

	"github.com/slipway-cdk/slipway/pkg/rollout"
)

// timedSleep executes a sleep call. If the call requests the current time, the result is the time at which the sleep ended. A poll
// measures its timeout with these recorded times, so time also counts towards the timeout while no process is running.
func (t *turn) timedSleep(c rollout.Call) (any, error) {
	if err := t.sleep(c); err != nil || c.Input["clock"] != true {
		return nil, err
	}
	return t.now().Format(time.RFC3339Nano), nil
}

// idempotentFunction executes a function call that is safe to repeat. A turn does not run the program while another process holds a lease,
// so any lease found here was left by an interrupted call. idempotentFunction drops that lease, so that the call is retried instead of
// failing with outcome_unknown.
func (t *turn) idempotentFunction(ctx context.Context, c rollout.Call) (any, error) {
	t.j.Pending.Lease = nil
	return t.function(ctx, c)
}
