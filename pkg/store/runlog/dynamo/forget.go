package dynamo

import (
	"context"
	"fmt"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// deleteBatchSize is how many items are deleted in one transaction. Ten items of the maximum size still fit in DynamoDB's limit of 4 MB.
const deleteBatchSize = 10

// ForgetEvents implements runlog.Store.
func (s *Store) ForgetEvents(ctx context.Context, runID string) error {
	if err := s.deleteAll(ctx, between(runKey(runID), eventSort, eventSortEnd), eventSort+runlog.EndID()); err != nil {
		return fmt.Errorf("deleting the events of run %s: %w", runID, err)
	}
	return nil
}

// Forget implements runlog.Store. It does not delete the S3 objects that hold oversized documents. Those are deleted together with the
// run's other S3 objects.
func (s *Store) Forget(ctx context.Context, h runlog.Header) error {
	// Delete the run from its stack's list of runs before deleting the header. After a crash, the deletion is retried only for a run that
	// still has its header.
	if err := s.deletePointer(ctx, h); err != nil {
		return fmt.Errorf("deleting run %s: %w", h.RunID, err)
	}
	for _, in := range []*dynamodb.QueryInput{
		between(opsKey(h.RunID), opSort, opSortEnd), between(runKey(h.RunID), eventSort, headerSort),
	} {
		if err := s.deleteAll(ctx, in, ""); err != nil {
			return fmt.Errorf("deleting run %s: %w", h.RunID, err)
		}
	}
	return nil
}

// deleteAll deletes the items that a query returns, in order. The `except` argument is the sort key of an item to keep.
func (s *Store) deleteAll(ctx context.Context, in *dynamodb.QueryInput, except string) error {
	var found []types.TransactWriteItem
	in.ProjectionExpression = aws.String("pk, sk")
	err := s.query(ctx, in, func(item map[string]types.AttributeValue) (bool, error) {
		if sk := textOf(item, "sk"); sk != except {
			found = append(found, types.TransactWriteItem{Delete: &types.Delete{TableName: &s.Table, Key: key(textOf(item, "pk"), sk)}})
		}
		return true, nil
	})
	for some := range slices.Chunk(found, deleteBatchSize) {
		if err != nil {
			break
		}
		err = s.retry(ctx, func() error {
			_, err := s.Client.TransactWriteItems(ctx, &dynamodb.TransactWriteItemsInput{TransactItems: some})
			return err
		})
	}
	return err
}
