package retry

import (
	"time"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// LongestHoldup is how long the waiting operations of a wave may delay an operation that is Pending.
const LongestHoldup = 15 * time.Second

// Pending reports whether a later wave has to repeat an operation's request, after a failed attempt or an unknown outcome.
func Pending(op runlog.Op) bool { return Due(op) || (!op.Status.Ended() && op.Doubts > 0) }
