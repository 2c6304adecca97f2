package durable

import (
	"context"
	"time"

	"github.com/slipway-cdk/slipway/pkg/rollout"
)

// timedSleep executes a sleep call. If the call asks for the clock, the result is the time at which the sleep ended. A poll measures its
// timeout with these recorded times, so the timeout also runs while no process does.
func (t *turn) timedSleep(c rollout.Call) (any, error) {
	if err := t.sleep(c); err != nil || c.Input["clock"] != true {
		return nil, err
	}
	return t.now().Format(time.RFC3339Nano), nil
}

// idempotentFunction executes a function call that is safe to repeat. A lease at this point was left by an interrupted call, because a
// turn does not run the program while another process holds one. Dropping it makes the call again instead of failing with
// outcome_unknown.
func (t *turn) idempotentFunction(ctx context.Context, c rollout.Call) (any, error) {
	t.j.Pending.Lease = nil
	return t.function(ctx, c)
}
