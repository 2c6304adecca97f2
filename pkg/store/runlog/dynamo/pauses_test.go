package dynamo

import (
	"context"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/backoff/backofftest"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

func TestThePausesAfterConflicts(t *testing.T) {
	want := backofftest.Want{Pauses: "20ms 40ms 80ms 160ms 320ms 640ms 1s*7", Jitter: 0.5, Exhausted: "busy", Cancelled: "busy\ncontext canceled"}
	backofftest.Check(t, want, func(ctx context.Context, clk clock.Clock) error {
		return (&Store{Clock: clk}).retry(ctx, func() error { return &types.TransactionConflictException{Message: new("busy")} })
	})
}

// unprocessed returns none of the items of a batch.
type unprocessed struct{ API }

func (unprocessed) BatchGetItem(_ context.Context, in *dynamodb.BatchGetItemInput, _ ...func(*dynamodb.Options)) (*dynamodb.BatchGetItemOutput, error) {
	return &dynamodb.BatchGetItemOutput{UnprocessedKeys: in.RequestItems}, nil
}

func TestThePausesWhileHeadersAreNotReturned(t *testing.T) {
	want := backofftest.Want{
		Pauses: "20ms 40ms 80ms 160ms 320ms 640ms 1s*7", Jitter: 0.5,
		Exhausted: "1 headers were not returned: " + awscall.ErrThrottled.Error(), Cancelled: "context canceled",
	}
	backofftest.Check(t, want, func(ctx context.Context, clk clock.Clock) error {
		_, err := (&Store{Client: unprocessed{}, Clock: clk}).headers(ctx, []map[string]types.AttributeValue{{}})
		return err
	})
}
