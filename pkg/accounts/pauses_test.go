package accounts

import (
	"context"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/lib/backoff/backofftest"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

func TestThePausesAfterARoleIsDenied(t *testing.T) {
	want := backofftest.Want{Pauses: "1s 2s 4s 8s", Exhausted: "AccessDenied: no", Cancelled: "context canceled"}
	backofftest.Check(t, want, func(ctx context.Context, clk clock.Clock) error {
		s := &session{cache: aws.NewCredentialsCache(aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
			return aws.Credentials{}, &smithy.GenericAPIError{Code: "AccessDenied", Message: "no"}
		}))}
		_, err := s.retrieve(ctx, clk)
		return err
	})
}
