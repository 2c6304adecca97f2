package dynamo

import (
	"context"
	"fmt"
	"slices"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// maxBatchedOp is the size of the largest operation that shares a transaction with others. A full batch of those fits into one.
const maxBatchedOp = maxBatchBytes / maxBatch

// PutOps implements runlog.Store. It needs only one transaction for 99 operations. Concurrent calls of PutOp would cancel each other,
// because each of them checks the run's header.
func (s *Store) PutOps(ctx context.Context, runID string, in runlog.Status, ops []runlog.Op) (stored []runlog.Op, err error) {
	if len(ops) == 1 {
		return runlog.PutEach(ctx, s, runID, in, ops)
	}

	for batch := range slices.Chunk(slices.Clone(ops), maxBatch-1) {
		written, err := s.putTogether(ctx, runID, in, batch)
		if err != nil {
			return nil, fmt.Errorf("recording %d operations of run %s: %w", len(batch), runID, err)
		}
		for _, op := range batch {
			if written {
				op.Version++
			} else if op, err = s.PutOp(ctx, runID, in, op); err != nil {
				return nil, err
			}
			stored = append(stored, op)
		}
	}
	return stored, nil
}

// putTogether writes operations in one transaction. It writes none and returns false if they don't suit one, or if a condition fails. PutOp
// then finds the reason.
func (s *Store) putTogether(ctx context.Context, runID string, in runlog.Status, ops []runlog.Op) (written bool, err error) {
	first := ops[0]
	first.Version++
	var others []types.TransactWriteItem
	for _, op := range ops[1:] {
		op.Version++
		if body, err := runlog.Encode(op); err != nil || len(body) > maxBatchedOp || op.OpID == "" || op.Epoch != first.Epoch {
			return false, nil
		}
		item, _, err := s.document(ctx, op, opsKey(runID), opSort+op.OpID, "") // It is too small to need an object in S3.
		if err != nil {
			return false, err
		}
		others = append(others, s.versionedPut(item, op.Version))
	}
	err = s.putOp(ctx, runID, in, first, others...)
	if len(failedConditions(err)) > 0 {
		return false, nil
	}
	return err == nil, err
}
