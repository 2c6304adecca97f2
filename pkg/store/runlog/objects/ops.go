package objects

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func opKey(runID, opID, mark string) string {
	return layout.LogOperation.Key(escape(runID), escape(opID), mark)
}

// PutOp implements runlog.Store.
func (s *Store) PutOp(ctx context.Context, runID string, in runlog.Status, op runlog.Op) (runlog.Op, error) {
	read := op.Version
	op.Version++
	if err := s.putOp(ctx, runID, in, op, read); err != nil {
		return runlog.Op{}, fmt.Errorf("recording operation %s of run %s: %w", op.OpID, runID, err)
	}
	return op, nil
}

// PutOps implements runlog.Store.
func (s *Store) PutOps(ctx context.Context, runID string, in runlog.Status, ops []runlog.Op) ([]runlog.Op, error) {
	return runlog.PutEach(ctx, s, runID, in, ops)
}

// PutOpWithEvent implements runlog.Store. It leaves the event to the caller.
func (s *Store) PutOpWithEvent(ctx context.Context, runID string, in runlog.Status, op runlog.Op, _ runlog.Event) (runlog.Op, bool, error) {
	stored, err := s.PutOp(ctx, runID, in, op)
	return stored, false, err
}

func (s *Store) putOp(ctx context.Context, runID string, in runlog.Status, op runlog.Op, read int64) error {
	if runID == "" || op.OpID == "" {
		return errors.New("it needs a run id and an operation id")
	}
	body, err := runlog.Encode(op)
	if err != nil {
		return err
	}
	d := s.batcher(runID)
	arrive := d.expect()
	defer arrive()
	mark := s.newWriteID(runID + "/" + op.OpID)
	key := opKey(runID, op.OpID, mark)
	// No other call writes this key, so a retry after a lost response writes the same content.
	if _, err := s.Objects.Put(ctx, key, body, objectstore.Condition{}); err != nil {
		return err
	}
	// Cache the record before run.json refers to it, because a concurrent reader can find the reference before this call returns.
	s.immutableCache.Put(key, objectstore.Object{Body: body})

	submit := d.submit
	// An operation has a lease holder once a process is about to start it. Store its record now and not in the background, so that recovery
	// finds it after a crash. Assets are exempt: publishing is idempotent, so recovery need not know that it began.
	if op.Lease.Holder != "" && op.Kind != operation.KindAsset {
		submit = d.submitAndFlush
	}
	return submit(ctx, arrive, func(doc *runDocument) (bool, error) {
		entry := doc.Ops[op.OpID]
		switch {
		case entry.Mark == mark:
			return true, nil
		case doc.Header.Epoch < op.Epoch:
			return false, outdatedError{runlog.ErrFenced}
		case doc.Header.Status != in || doc.Header.Epoch != op.Epoch:
			return false, runlog.ErrFenced
		case entry.Version != read:
			return false, runlog.ErrConflict
		}
		if doc.Ops == nil {
			doc.Ops = map[string]opEntry{}
		}
		doc.Ops[op.OpID] = opEntry{Version: op.Version, Mark: mark}
		return false, nil
	})
}

// Op implements runlog.Store.
func (s *Store) Op(ctx context.Context, runID, opID string) (runlog.Op, error) {
	var op runlog.Op
	doc, _, err := s.read(ctx, runID)
	if err == nil {
		if entry, ok := doc.Ops[opID]; ok {
			op, err = s.op(ctx, runID, opID, entry)
		} else {
			err = runlog.ErrNotFound
		}
	}
	if err != nil {
		return runlog.Op{}, fmt.Errorf("reading operation %s of run %s: %w", opID, runID, err)
	}
	return op, nil
}

// Ops implements runlog.Store.
func (s *Store) Ops(ctx context.Context, runID string) ([]runlog.Op, error) {
	doc, _, err := s.read(ctx, runID)
	if errors.Is(err, runlog.ErrNotFound) {
		return nil, nil
	}
	ids := slices.Sorted(maps.Keys(doc.Ops))
	out := make([]runlog.Op, len(ids))
	if err == nil {
		var group *errgroup.Group
		group, ctx = errgroup.WithContext(ctx)
		group.SetLimit(readsAtOnce)
		for i, id := range ids {
			group.Go(func() (err error) {
				out[i], err = s.op(ctx, runID, id, doc.Ops[id])
				return err
			})
		}
		err = group.Wait()
	}
	if err != nil {
		return nil, fmt.Errorf("reading the operations of run %s: %w", runID, err)
	}
	return out, nil
}

// OpsByID implements runlog.Store. It returns all operations of the run.
func (s *Store) OpsByID(ctx context.Context, runID string, _ []string) ([]runlog.Op, error) {
	return s.Ops(ctx, runID)
}

// op reads an operation's current record from the S3 object that its entry in run.json identifies. That object never changes.
func (s *Store) op(ctx context.Context, runID, opID string, entry opEntry) (runlog.Op, error) {
	var op runlog.Op
	if err := s.readImmutable(ctx, opKey(runID, opID, entry.Mark), &op); err != nil {
		return runlog.Op{}, fmt.Errorf("operation %s: %w", opID, err)
	}
	op.Version = entry.Version
	return op, nil
}

// readImmutable reads and caches an immutable document.
func (s *Store) readImmutable(ctx context.Context, key string, into any) error {
	obj, ok := s.immutableCache.Get(key)
	if !ok {
		var err error
		if obj, err = s.Objects.Get(ctx, key); err != nil {
			return err
		}
		s.immutableCache.Put(key, obj)
	}
	return runlog.Decode(key, obj.Body, into)
}
