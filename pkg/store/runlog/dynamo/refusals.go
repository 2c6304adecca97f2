package dynamo

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/backoff"
)

// retries limits the retries of a call, which take about seven seconds in total. Retries are needed because concurrent transactions on one
// item cancel each other. Dozens of Lambda invocations can write operations of one run at once, and each of their transactions checks the
// run's header item. The jitter spreads them out.
var retries = backoff.Policy{
	First: 20 * time.Millisecond, Max: time.Second, Attempts: 14, Jitter: backoff.EqualJitter, Interrupted: backoff.BothErrors,
}

// The reasons for which a transaction is cancelled
// (https://docs.aws.amazon.com/amazondynamodb/latest/APIReference/API_TransactWriteItems.html).
const (
	reasonCondition = "ConditionalCheckFailed"
	reasonConflict  = "TransactionConflict"
	reasonCapacity  = "ProvisionedThroughputExceeded"
	reasonThrottled = "ThrottlingError"
)

// retry retries f after transient errors.
func (s *Store) retry(ctx context.Context, f func() error) error {
	return retries.Retry(ctx, s.clock(), transient, func() error { return markThrottled(f()) })
}

// markThrottled adds awscall.ErrThrottled to the error of a transaction that DynamoDB has cancelled because of throttling.
func markThrottled(err error) error {
	cancelled, ok := errors.AsType[*types.TransactionCanceledException](err)
	if ok && transient(err) && slices.ContainsFunc(cancelled.CancellationReasons, func(r types.CancellationReason) bool {
		return aws.ToString(r.Code) == reasonCapacity || aws.ToString(r.Code) == reasonThrottled
	}) {
		return fmt.Errorf("%w: %w", awscall.ErrThrottled, err)
	}
	return err
}

// transient reports whether an error is transient: throttling, or a concurrent transaction on the same item.
func transient(err error) bool {
	if cancelled, ok := errors.AsType[*types.TransactionCanceledException](err); ok {
		found := false
		for _, r := range cancelled.CancellationReasons {
			switch aws.ToString(r.Code) {
			case reasonConflict, reasonCapacity, reasonThrottled:
				found = true
			case "", "None":
			default: // any other cancellation reason is permanent
				return false
			}
		}
		return found
	}
	var api smithy.APIError
	if !errors.As(err, &api) {
		return false
	}
	switch api.ErrorCode() {
	case "TransactionConflictException", "TransactionInProgressException", "ProvisionedThroughputExceededException",
		"ThrottlingException", "RequestLimitExceeded", "ReplicatedWriteConflictException":
		return true
	}
	return false
}

// conditionFailed reports whether a single write failed its condition, and returns the existing item.
func conditionFailed(err error) (item map[string]types.AttributeValue, refused bool) {
	if failed, ok := errors.AsType[*types.ConditionalCheckFailedException](err); ok {
		return failed.Item, true
	}
	return nil, false
}

// failedConditions returns the indexes of the items whose conditions failed in a cancelled transaction.
func failedConditions(err error) []int {
	var cancelled *types.TransactionCanceledException
	if !errors.As(err, &cancelled) {
		return nil
	}
	var failed []int
	for i, r := range cancelled.CancellationReasons {
		if aws.ToString(r.Code) == reasonCondition {
			failed = append(failed, i)
		}
	}
	return failed
}
