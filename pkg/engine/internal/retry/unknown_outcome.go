package retry

import (
	"errors"
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// MaxUnknownOutcomes is how many consecutive calls may have an unknown outcome before the operation fails. With delays of up to 30 seconds,
// that takes about nine minutes. Throttled calls are repeated in the same way, but only a cancellation or a recovery limits them.
const MaxUnknownOutcomes = 20

// UnknownOutcome keeps an operation open after a call whose outcome is unknown, and sets the time of the next call. This is not a new
// attempt: the executor repeats the call with the same idempotency token, or polls the same handle, to learn the outcome.
func UnknownOutcome(op runlog.Op, cause error, now time.Time, wall func(time.Duration) time.Duration) runlog.Op {
	if op.Doubt == provider.KindThrottled && !provider.IsThrottled(cause) {
		op.Doubts = 0 // The throttled calls don't count toward the limit.
	}
	op.Doubts++
	pause := doubling(time.Second, 30*time.Second)
	var perr *provider.Error
	if errors.As(cause, &perr) {
		op.Doubt = perr.Kind
	}
	if op.Doubt == provider.KindThrottled {
		pause = jittered(time.Second, 30*time.Second)
	}
	wait := pause(op, op.Doubts)
	if perr != nil {
		wait = max(wait, min(perr.RetryAfter, maxHint))
	}
	op.NotBefore = now.Add(wall(wait))
	return op
}

// Unresolved returns the error of an operation whose outcome stayed unknown. The error is not retried with a new idempotency token, because
// the request may have taken effect.
func Unresolved(perr *provider.Error, doubts int) *provider.Error {
	failure := *perr
	failure.Kind = provider.KindTimeout
	message := perr.Message
	if message == "" && perr.Err != nil {
		message = perr.Err.Error()
	}
	failure.Message = fmt.Sprintf("the outcome of the request was unknown %d times in a row, so it may have had its effect; the last response: %s", doubts+1, message)
	return &failure
}
