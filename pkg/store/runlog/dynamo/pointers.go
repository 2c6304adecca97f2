package dynamo

import (
	"context"
	"errors"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// A pointer is a small item that refers to one run of a stack. Pointers are partitioned by stack name alone, because commands often know
// only the name. Listing a stack's runs therefore does not read the runs of stacks with other names.
//
// Releases up to 0.2.0 wrote no pointers. A marker item records when the first pointer was written. Older runs are found through
// RunsIndex.
const (
	// pointerPartitions is the key prefix of the partitions that list each stack's runs. It starts with StackPartitions, so every user of
	// the control plane may read them. It can't collide with a stack's own partition, because "runs" is not an account ID.
	pointerPartitions = StackPartitions + "runs"
	markerSort        = "since"

	// upgradeTime is how long an upgrade from a release without pointers (the items that list a stack's runs) may take. For this long after
	// the first pointer is written, Lambda functions of the earlier release may still create runs that have none.
	upgradeTime = time.Hour
	// filteredPage is the minimum page size when a query for a stack's runs also filters by account or region.
	filteredPage = 100
)

func pointerPartition(stack string) string { return pointerPartitions + "#" + stack }

func pointerKey(h runlog.Header) map[string]types.AttributeValue {
	return key(pointerPartition(h.Stack.Name), createdSort(h))
}

// createWithPointer writes a new run's header and its pointer (the item that lists the run under its stack) in one transaction. The
// pointer's key includes the creation time, which differs in a retried call. Separate writes could therefore leave the run with no pointer
// or with two.
func (s *Store) createWithPointer(ctx context.Context, h runlog.Header) error {
	if err := s.markFirstPointer(ctx); err != nil {
		return err
	}
	item, overflow, err := s.headerItem(ctx, h)
	if err != nil {
		return err
	}
	pointer := pointerKey(h)
	pointer["run"] = text(h.RunID)
	pointer["account"] = text(h.Stack.Account)
	pointer["region"] = text(h.Stack.Region)
	err = s.retry(ctx, func() error {
		_, err := s.Client.TransactWriteItems(ctx, &dynamodb.TransactWriteItemsInput{TransactItems: []types.TransactWriteItem{
			{Put: &types.Put{TableName: &s.Table, Item: item, ConditionExpression: aws.String(isNew)}},
			{Put: &types.Put{TableName: &s.Table, Item: pointer}},
		}})
		return err
	})
	if len(failedConditions(err)) == 0 {
		// No condition has failed, so the write succeeded or may have. If the header was too large for an item and is kept in S3, that S3
		// object must therefore stay.
		return err
	}
	// This same request may have written the existing header, if its first response was lost.
	existing, err := s.get(ctx, runKey(h.RunID), headerSort)
	if err != nil || textOf(existing, "mark") == textOf(item, "mark") {
		return err
	}
	s.discard(ctx, overflow)
	return runlog.ErrExists
}

// markFirstPointer writes the item that records when the table began to list runs by stack. It does nothing if that item exists.
func (s *Store) markFirstPointer(ctx context.Context) error {
	if s.hasMarker.Load() {
		return nil
	}
	item := key(pointerPartitions, markerSort)
	item["time"] = number(s.clock().Now().Unix())
	err := s.retry(ctx, func() error {
		_, err := s.Client.PutItem(ctx, &dynamodb.PutItemInput{TableName: &s.Table, Item: item, ConditionExpression: aws.String(isNew)})
		return err
	})
	if _, exists := conditionFailed(err); err != nil && !exists {
		return err
	}
	s.hasMarker.Store(true)
	return nil
}

// pointersSince returns the time from which every run of a stack has a pointer, the item that lists the run under its stack. It is zero if
// the table has no pointers.
func (s *Store) pointersSince(ctx context.Context) (time.Time, error) {
	if known := s.since.Load(); known != nil {
		return *known, nil
	}

	item, err := s.get(ctx, pointerPartitions, markerSort)
	if errors.Is(err, runlog.ErrNotFound) {
		return time.Time{}, nil
	}
	if err != nil {
		return time.Time{}, err
	}

	since := time.Unix(intOf(item, "time"), 0).Add(upgradeTime)
	s.since.Store(&since)
	return since, nil
}

// pointerQuery builds a query for the pointers of the filter's stack, newest first. The `from` argument is the lower bound of the sort
// key.
func pointerQuery(f runlog.Filter, from string) *dynamodb.QueryInput {
	in := between(pointerPartition(f.Stack.Name), from, lastSort)
	in.ScanIndexForward = aws.Bool(false)
	narrow(in, runlog.Filter{Stack: addrs.StackRef{Account: f.Stack.Account, Region: f.Stack.Region}})
	if page := min(f.Limit, maxPage); page > 0 {
		if in.FilterExpression != nil {
			page = max(page, filteredPage)
		}
		in.Limit = aws.Int32(int32(page))
	}
	return in
}

// deletePointer deletes the item that lists a run under its stack. It succeeds if there is no such item.
func (s *Store) deletePointer(ctx context.Context, h runlog.Header) error {
	if h.Stack.Name == "" {
		return nil
	}
	return s.retry(ctx, func() error {
		_, err := s.Client.TransactWriteItems(ctx, &dynamodb.TransactWriteItemsInput{
			TransactItems: []types.TransactWriteItem{{Delete: &types.Delete{TableName: &s.Table, Key: pointerKey(h)}}},
		})
		return err
	})
}
