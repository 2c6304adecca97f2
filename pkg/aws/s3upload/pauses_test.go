package s3upload

import (
	"context"
	"testing"
	"time"

	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/lib/backoff/backofftest"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

func TestThePausesOfAFailingRequest(t *testing.T) {
	want := backofftest.Want{Pauses: "250ms 500ms 1s 2s 4s 8s*7", Exhausted: "no progress for 1 minutes: api error SlowDown: busy", Cancelled: "context canceled"}
	backofftest.Check(t, want, func(ctx context.Context, clk clock.Clock) error {
		upload := &transfer{Uploader: Uploader{Clock: clk, Patience: time.Minute}}
		return upload.repeat(ctx, func(func(*sdk.Options)) error { return &smithy.GenericAPIError{Code: "SlowDown", Message: "busy"} })
	})
}
