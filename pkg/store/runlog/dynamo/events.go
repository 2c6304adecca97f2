package dynamo

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// A transaction is limited to 100 items and 4 MB (https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/Constraints.html).
const (
	maxBatch      = 100
	maxBatchBytes = 3 << 20
)

// conditionNotExists is the condition for writing an event. If two events have the same ID, the first write wins. BatchWriteItem supports no
// conditions, and would let the last write win.
const conditionNotExists = "attribute_not_exists(pk)"

// Append implements runlog.Store. It writes events in transactions of up to 100. If some already exist, it removes them from the
// transaction and retries the rest.
func (s *Store) Append(ctx context.Context, events ...runlog.Event) error {
	seen := map[[2]string]bool{}
	var batch []entry
	size := 0
	for _, e := range events {
		if e.RunID == "" || e.ID == "" {
			return errors.New("appending an event: it needs a run id and an id")
		}
	}
	for _, e := range events {
		if id := [2]string{e.RunID, e.ID}; seen[id] {
			continue
		} else {
			seen[id] = true
		}
		item, overflow, err := s.document(ctx, e, runKey(e.RunID), eventSort+e.ID, layout.LogOverflow.Key(e.RunID, "event."+e.ID+"."+newWriteID()))
		if err != nil {
			return fmt.Errorf("appending event %s of run %s: %w", e.ID, e.RunID, err)
		}
		bytes := len(textOf(item, "body")) + 4096 // a generous allowance for the keys and other attributes
		if len(batch) == maxBatch || size+bytes > maxBatchBytes {
			if err := s.appendBatch(ctx, batch); err != nil {
				return err
			}
			batch = nil
			size = 0
		}
		batch = append(batch, entry{item: item, overflow: overflow})
		size = size + bytes
	}
	return s.appendBatch(ctx, batch)
}

// entry is an event that has been encoded as a DynamoDB item. If the event is too large for an item, overflow is the key of the S3 object
// that holds it.
type entry struct {
	item     map[string]types.AttributeValue
	overflow string
}

func (s *Store) appendBatch(ctx context.Context, batch []entry) error {
	for len(batch) > 0 {
		known, err := s.appendOnce(ctx, batch)
		if err != nil {
			run, _ := strings.CutPrefix(textOf(batch[0].item, "pk"), RunPartitions)
			return fmt.Errorf("appending events of run %s: %w", run, err)
		}
		if len(known) == 0 {
			return nil
		}
		var rest []entry
		for i, e := range batch {
			if slices.Contains(known, i) {
				s.discard(ctx, e.overflow)
				continue
			}
			rest = append(rest, e)
		}
		batch = rest
	}
	return nil
}

// appendOnce writes the batch atomically, or returns the positions of the events that the log already has.
func (s *Store) appendOnce(ctx context.Context, batch []entry) (known []int, err error) {
	if len(batch) == 1 {
		err = s.retry(ctx, func() error {
			_, err := s.Client.PutItem(ctx, &dynamodb.PutItemInput{
				TableName: &s.Table, Item: batch[0].item, ConditionExpression: aws.String(conditionNotExists),
			})
			return err
		})
		if _, refused := conditionFailed(err); refused {
			return []int{0}, nil
		}
		return nil, err
	}
	mark := newWriteID()
	tx := &dynamodb.TransactWriteItemsInput{ClientRequestToken: &mark}
	for _, e := range batch {
		tx.TransactItems = append(tx.TransactItems, types.TransactWriteItem{Put: &types.Put{
			TableName: &s.Table, Item: e.item, ConditionExpression: aws.String(conditionNotExists),
		}})
	}
	err = s.retry(ctx, func() error {
		_, err := s.Client.TransactWriteItems(ctx, tx)
		return err
	})
	if known := failedConditions(err); len(known) > 0 {
		return known, nil
	}
	return nil, err
}

// Events implements runlog.Store.
func (s *Store) Events(ctx context.Context, runID, after string) ([]runlog.Event, error) {
	var out []runlog.Event
	err := s.query(ctx, between(runKey(runID), eventSort+after, eventSortEnd), func(item map[string]types.AttributeValue) (bool, error) {
		var e runlog.Event
		if err := s.decode(ctx, item, &e); err != nil {
			return false, err
		}
		// Skip the event with the ID `after` itself, because BETWEEN includes both bounds.
		if e.ID != after {
			out = append(out, e)
		}
		return true, nil
	})
	if err != nil {
		return nil, fmt.Errorf("reading the events of run %s: %w", runID, err)
	}
	return out, nil
}
