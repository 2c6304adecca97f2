package diagnosis

import (
	"context"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

// LogDelay is how long after a failure Slipway waits for the handler's log. CloudWatch Logs usually has a function's lines some seconds
// after they were written.
const LogDelay = 15 * time.Second

// Pause waits before another read of a log that lacks the failed request. It returns false if the log should not be read again.
type Pause func(context.Context, Lead) bool

// PauseForLogs returns a Pause that waits for a second while the failure is newer than LogDelay. It calls announce before its first wait.
// All of its waits end within LogDelay, also if the control plane's clock is ahead. It is not safe for concurrent use.
func PauseForLogs(clk clock.Clock, announce func()) Pause {
	var began time.Time
	return func(ctx context.Context, lead Lead) bool {
		now := clk.Now()
		if now.Sub(lead.To) >= LogDelay || ctx.Err() != nil {
			return false
		}

		if began.IsZero() {
			began = now
			announce()
		}
		return now.Sub(began) < LogDelay && clk.Sleep(ctx, time.Second) == nil
	}
}
