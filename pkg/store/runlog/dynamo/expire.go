package dynamo

import (
	"context"
	"fmt"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// expireConcurrency is the number of items whose TTL is set concurrently.
const expireConcurrency = 16

// runDurationAllowance is added to the retention period when an event gets its TTL. Retention counts from the end of the run, which is
// unknown when the event is written. If the run ends within this time, the TTL need not be extended later.
const runDurationAllowance = 24 * time.Hour

// Expire sets a TTL on the events and operations of a CLOSED run. DynamoDB deletes them at the given time or some days later
// (https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/TTL.html). The header stays. For a run that is not closed, Expire
// changes nothing and returns false, because the run log may have the only copy of results that are not in the state yet. Expire is
// idempotent. It skips items that already expire at the given time or later.
func (s *Store) Expire(ctx context.Context, runID string, at time.Time) (done bool, err error) {
	h, err := s.get(ctx, runKey(runID), headerSort)
	if err != nil {
		return false, fmt.Errorf("reading run %s: %w", runID, err)
	}
	if textOf(h, "status") != string(runlog.StatusClosed) {
		return false, nil
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(expireConcurrency)
	for _, in := range []*dynamodb.QueryInput{
		between(runKey(runID), eventSort, eventSortEnd), between(opsKey(runID), opSort, opSortEnd),
	} {
		in.ProjectionExpression = aws.String("pk, sk, #expires")
		in.ExpressionAttributeNames = map[string]string{"#expires": ExpiryAttribute}
		queryErr := s.query(ctx, in, func(item map[string]types.AttributeValue) (bool, error) {
			if intOf(item, ExpiryAttribute) < at.Unix() {
				group.Go(func() error { return s.expireItem(ctx, item, at) })
			}
			return ctx.Err() == nil, nil
		})
		if queryErr != nil {
			err = queryErr
			break
		}
	}
	if groupErr := group.Wait(); groupErr != nil {
		err = groupErr
	}
	if err != nil {
		return false, fmt.Errorf("marking the journal of run %s as expiring: %w", runID, err)
	}
	return true, nil
}

func (s *Store) expireItem(ctx context.Context, item map[string]types.AttributeValue, at time.Time) error {
	return s.retry(ctx, func() error {
		_, err := s.Client.UpdateItem(ctx, &dynamodb.UpdateItemInput{
			TableName: &s.Table, Key: key(textOf(item, "pk"), textOf(item, "sk")),
			UpdateExpression:          aws.String("SET #expires = :at"),
			ConditionExpression:       aws.String("attribute_exists(pk)"), // without this condition, UpdateItem would recreate a deleted item
			ExpressionAttributeNames:  map[string]string{"#expires": ExpiryAttribute},
			ExpressionAttributeValues: map[string]types.AttributeValue{":at": number(at.Unix())},
		})
		if _, gone := conditionFailed(err); gone {
			return nil
		}
		return err
	})
}
