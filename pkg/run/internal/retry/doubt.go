package retry

import (
	"errors"
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// MaxDoubts is how often in a row a call may end without anybody knowing what it has done: at pauses of up to half a
// minute, about nine minutes.
const MaxDoubts = 20

// Doubt leaves an operation open whose last call has not been decided. It is not another attempt: the same call under
// the same token is made again, or the same handle is polled, and finds out.
func Doubt(op runlog.Op, cause error, now time.Time, wall func(time.Duration) time.Duration) runlog.Op {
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
		wait = max(wait, min(perr.RetryAfter, MaxHint))
	}
	op.NotBefore = now.Add(wall(wait))
	return op
}

// Unresolved is the failure of an operation about which nothing could be learned. It is not tried under another
// token: what it was to do may have been done.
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
