package durable

import (
	"context"
	"time"

	"github.com/slipway-cdk/slipway/pkg/rollout"
)

// timedSleep executes a sleep call from the rollout's Starlark program. If the call's "clock" input is true, it returns the time at which
// the sleep ended. The program's polling loops measure their timeouts with these times. A timeout therefore includes periods when no
// process was running the rollout.
func (t *turn) timedSleep(c rollout.Call) (any, error) {
	if err := t.sleep(c); err != nil || c.Input["clock"] != true {
		return nil, err
	}
	return t.now().Format(time.RFC3339Nano), nil
}

// idempotentFunction executes a function call that is safe to repeat. It first drops any stored lease (the marker that a call has begun),
// so that an interrupted call is retried instead of failing with outcome_unknown. The lease can't belong to a call that is still running,
// because the rollout's program does not run during such a call.
func (t *turn) idempotentFunction(ctx context.Context, c rollout.Call) (any, error) {
	t.j.Pending.Lease = nil
	return t.function(ctx, c)
}
