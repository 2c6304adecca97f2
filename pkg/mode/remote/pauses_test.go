package remote

import (
	"context"
	"errors"
	"testing"
	"time"

	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/slipway-cdk/slipway/pkg/lib/backoff/backofftest"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

// lateClock shows a time that only the test advances, so that the number of attempts does not depend on the jitter.
type lateClock struct {
	clock.Clock
	by time.Duration
}

func (c *lateClock) Now() time.Time { return time.Unix(1, 0).Add(c.by) }

func TestThePausesWhileTheMachineIsOffline(t *testing.T) {
	want := backofftest.Want{Pauses: "1s 2s 4s 8s 16s 30s*3", Jitter: 0.5, Exhausted: "offline", Cancelled: "offline\ncontext canceled"}
	backofftest.Check(t, want, func(ctx context.Context, clk clock.Clock) error {
		late := &lateClock{Clock: clk}
		return (&Plane{Clock: late}).retryThrottled(ctx, func() error {
			late.by += 4 * time.Minute
			return &smithyhttp.RequestSendError{Err: errors.New("offline")}
		})
	})
}
