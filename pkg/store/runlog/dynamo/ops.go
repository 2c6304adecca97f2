package dynamo

import (
	"context"
	"errors"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// PutOp implements runlog.Store. A single transaction checks the run's status and epoch, and writes the operation.
func (s *Store) PutOp(ctx context.Context, runID string, in runlog.Status, op runlog.Op) (runlog.Op, error) {
	op.Version++
	err := s.putOp(ctx, runID, in, op)
	if failed := failedConditions(err); len(failed) > 0 {
		err = s.whyRejected(ctx, runID, in, op, failed[0] == 0)
	}
	if err != nil {
		return runlog.Op{}, fmt.Errorf("recording operation %s of run %s: %w", op.OpID, runID, err)
	}
	return op, nil
}

// PutOpWithEvent implements runlog.Store. It appends the event in the operation's transaction, unless the event is too large for an item
// or is already in the log.
func (s *Store) PutOpWithEvent(ctx context.Context, runID string, in runlog.Status, op runlog.Op, e runlog.Event) (stored runlog.Op, appended bool, err error) {
	if body, err := runlog.Encode(e); err == nil && len(body) <= maxBody {
		item := key(runKey(e.RunID), eventSort+e.ID)
		item["body"] = text(string(body))
		if s.Retention > 0 {
			item[ExpiryAttribute] = number(s.clock().Now().Add(runDurationAllowance + s.Retention).Unix())
		}
		stored = op
		stored.Version++
		err := s.putOp(ctx, runID, in, stored, types.TransactWriteItem{Put: &types.Put{TableName: &s.Table, Item: item, ConditionExpression: aws.String(conditionNotExists)}})
		if err == nil {
			return stored, true, nil
		}
		if len(failedConditions(err)) == 0 {
			return runlog.Op{}, false, fmt.Errorf("recording operation %s of run %s: %w", op.OpID, runID, err)
		}
	}
	stored, err = s.PutOp(ctx, runID, in, op)
	return stored, false, err
}

// putOp writes a resource operation whose version has already been incremented. The first item of the DynamoDB transaction checks the run's
// status and epoch. Any items in the `more` argument come last.
func (s *Store) putOp(ctx context.Context, runID string, in runlog.Status, op runlog.Op, more ...types.TransactWriteItem) error {
	if runID == "" || op.OpID == "" {
		return errors.New("it needs a run id and an operation id")
	}
	mark := newWriteID()
	item, overflow, err := s.document(ctx, op, opsKey(runID), opSort+op.OpID, layout.LogOverflow.Key(runID, "op."+op.OpID+"."+mark))
	if err != nil {
		return err
	}
	tx := &dynamodb.TransactWriteItemsInput{
		// If the response is lost, the token makes the retry of the transaction idempotent.
		ClientRequestToken: &mark,
		TransactItems: []types.TransactWriteItem{
			{ConditionCheck: &types.ConditionCheck{
				TableName: &s.Table, Key: key(runKey(runID), headerSort),
				ConditionExpression:      aws.String("#status = :status AND #epoch = :epoch"),
				ExpressionAttributeNames: map[string]string{"#status": "status", "#epoch": "epoch"},
				ExpressionAttributeValues: map[string]types.AttributeValue{
					":status": text(string(in)), ":epoch": number(int64(op.Epoch)),
				},
			}},
			s.versionedPut(item, op.Version),
		},
	}
	tx.TransactItems = append(tx.TransactItems, more...)
	err = s.retry(ctx, func() error {
		_, err := s.Client.TransactWriteItems(ctx, tx)
		return err
	})
	// Delete an oversized record's S3 object only after a failed condition. After any other error the item may have been written, and would
	// refer to the object.
	if len(failedConditions(err)) > 0 {
		s.discard(ctx, overflow)
	}
	return err
}

// versionedPut returns the action that writes a version of an operation's item, on condition that it follows the stored one.
func (s *Store) versionedPut(item map[string]types.AttributeValue, version int64) types.TransactWriteItem {
	item["version"] = number(version)
	put := &types.Put{TableName: &s.Table, Item: item, ConditionExpression: aws.String("attribute_not_exists(pk)")}
	if read := version - 1; read != 0 {
		put.ConditionExpression = aws.String("#version = :read")
		put.ExpressionAttributeNames = map[string]string{"#version": "version"}
		put.ExpressionAttributeValues = map[string]types.AttributeValue{":read": number(read)}
	}
	return types.TransactWriteItem{Put: put}
}

// whyRejected returns the error for a write of an operation whose transaction failed a condition. If another process has changed the run's
// status or epoch, the error is ErrFenced, even if the operation's version conflicts too. whyRejected therefore always reads the run's
// status and epoch, whichever condition DynamoDB reported.
func (s *Store) whyRejected(ctx context.Context, runID string, in runlog.Status, op runlog.Op, headerFailed bool) error {
	h, err := s.get(ctx, runKey(runID), headerSort)
	switch {
	case err != nil:
		return err
	case textOf(h, "status") != string(in) || intOf(h, "epoch") != int64(op.Epoch):
		return runlog.ErrFenced
	case headerFailed:
		// The transaction's check of the run's status and epoch failed, although both match now. Nothing points to a version conflict, so
		// return ErrFenced, which tells the caller that another process has taken over the run.
		return runlog.ErrFenced
	}
	return runlog.ErrConflict
}

// Op implements runlog.Store.
func (s *Store) Op(ctx context.Context, runID, opID string) (runlog.Op, error) {
	var op runlog.Op
	item, err := s.get(ctx, opsKey(runID), opSort+opID)
	if err == nil {
		op, err = s.op(ctx, item)
	}
	if err != nil {
		return runlog.Op{}, fmt.Errorf("reading operation %s of run %s: %w", opID, runID, err)
	}
	return op, nil
}

// Ops implements runlog.Store.
func (s *Store) Ops(ctx context.Context, runID string) ([]runlog.Op, error) {
	var out []runlog.Op
	err := s.query(ctx, between(opsKey(runID), opSort, opSortEnd), func(item map[string]types.AttributeValue) (bool, error) {
		op, err := s.op(ctx, item)
		out = append(out, op)
		return true, err
	})
	if err != nil {
		return nil, fmt.Errorf("reading the operations of run %s: %w", runID, err)
	}
	return out, nil
}

// maxConcurrentReads is how many operations are read at once.
const maxConcurrentReads = 16

// OpsByID implements runlog.Store.
func (s *Store) OpsByID(ctx context.Context, runID string, ids []string) ([]runlog.Op, error) {
	found := make([]*runlog.Op, len(ids))
	reads, ctx := errgroup.WithContext(ctx)
	reads.SetLimit(maxConcurrentReads)
	for i, id := range ids {
		reads.Go(func() error {
			op, err := s.Op(ctx, runID, id)
			if errors.Is(err, runlog.ErrNotFound) {
				return nil
			}
			found[i] = &op
			return err
		})
	}
	if err := reads.Wait(); err != nil {
		return nil, err
	}
	out := make([]runlog.Op, 0, len(ids))
	for _, op := range found {
		if op != nil {
			out = append(out, *op)
		}
	}
	return out, nil
}

// op decodes a resource operation, such as a create, from its DynamoDB item.
func (s *Store) op(ctx context.Context, item map[string]types.AttributeValue) (runlog.Op, error) {
	var op runlog.Op
	if err := s.decode(ctx, item, &op); err != nil {
		return runlog.Op{}, err
	}
	op.Version = intOf(item, "version")
	return op, nil
}
