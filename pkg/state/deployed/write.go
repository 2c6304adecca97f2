package deployed

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/ahead"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// writeAttempts limits the attempts of Write. The holder of a lock conflicts only with the unchanged deploys that began before it.
const writeAttempts = 5

// Ahead prefetches a stack's record.
func (s Store) Ahead(ctx context.Context, stack addrs.StackRef) context.Context {
	return ahead.Read(ctx, s.States.Objects(), s.Key(stack))
}

// Current returns a stack's record and its ETag. The record is nil if this release can read none, and the ETag is "" if there is none.
func (s Store) Current(ctx context.Context, stack addrs.StackRef) (*Record, string, error) {
	read, err := s.get(ctx, s.Key(stack))
	return read.record, read.etag, err
}

// Write brings a stack's record up to date with a run that has its result. It is idempotent, and may be called after the run has released
// its lock: it leaves the record alone once a later run has changed the state. A run without the lock replaces only the record that it
// has read, and so yields to every other writer.
func (s Store) Write(ctx context.Context, h runlog.Header) (err error) {
	if !Concerns(h) {
		return nil
	}

	for range writeAttempts {
		if err = s.tryWrite(ctx, h); err == nil {
			return nil
		}
		ctx = objectstore.Fresh(ctx)
	}
	return fmt.Errorf("recording what stack %s runs: %w", h.Stack.Name, err)
}

func (s Store) tryWrite(ctx context.Context, h runlog.Header) error {
	key := s.Key(h.Stack)
	read, err := s.get(ctx, key)
	switch {
	case err != nil:
		return err
	case read.newer != nil:
		return read.newer
	case h.Footprint.Unlocked && read.etag != h.Footprint.RecordETag:
		return nil
	}

	next := after(read.record, h)
	if reflect.DeepEqual(next, read.record) {
		return nil
	}
	if late, err := s.isLate(ctx, read.record, h); late || err != nil {
		return err
	}

	// `slipway gc` deletes a file that stays behind.
	var deleting sync.WaitGroup
	defer deleting.Wait()
	for _, run := range unlisted(read.record, next, h) {
		deleting.Go(func() { _ = s.States.Objects().Delete(ctx, s.VersionKey(h.Stack, run), objectstore.Condition{}) })
	}

	if next == nil {
		err := s.States.Objects().Delete(ctx, key, objectstore.Condition{IfMatch: read.etag})
		if errors.Is(err, objectstore.ErrNotFound) {
			return nil
		}
		return err
	}

	body, err := document.Encode(next)
	if err != nil {
		return err
	}
	_, err = s.States.Objects().Put(ctx, key, body, objectstore.Condition{IfMatch: read.etag, IfNoneMatch: read.etag == ""})
	return err
}

// isLate reports whether a record may be newer than a run. That needs a request only if the record describes neither the state that the run
// has found nor the one that it has left.
func (s Store) isLate(ctx context.Context, record *Record, h runlog.Header) (bool, error) {
	switch {
	case record == nil, record.StateETag == h.Footprint.FoundETag:
		return false, nil
	case record.StateETag == h.StateETag: // The run itself has written it, or an unchanged deploy after it.
		return true, nil
	}

	now, err := s.States.Of(h.State()).ETag(objectstore.Fresh(ctx))
	return now != h.StateETag, err
}

// MarkChanged gives a stack the mark ChangedSince, for a writer that changes only the state of a nested stack. The record has just the
// ETag of the outermost state, which would not reveal that. It is idempotent, and does nothing for a stack without a record.
func (s Store) MarkChanged(ctx context.Context, stack addrs.StackRef) error {
	return s.edit(ctx, stack, func(r *Record) (changed bool) {
		changed = r.StateETag != ""
		r.StateETag = ""
		return changed
	})
}

// MarkUnavailable records that a deployment could not store the file of its version. It is idempotent.
func (s Store) MarkUnavailable(ctx context.Context, stack addrs.StackRef, run string) error {
	return s.edit(ctx, stack, func(r *Record) bool {
		at := slices.IndexFunc(r.Versions, func(v Version) bool { return v.File == run && v.Available() })
		if at >= 0 {
			r.Versions[at].Content = ""
		}
		return at >= 0
	})
}

// edit changes a stack's record, if it has one.
func (s Store) edit(ctx context.Context, stack addrs.StackRef, change func(*Record) (changed bool)) (err error) {
	for range writeAttempts {
		if err = s.tryEdit(objectstore.Fresh(ctx), s.Key(stack), change); err == nil {
			return nil
		}
	}
	return fmt.Errorf("marking the record of stack %s: %w", stack.Name, err)
}

func (s Store) tryEdit(ctx context.Context, key string, change func(*Record) bool) error {
	read, err := s.get(ctx, key)
	if err != nil || read.record == nil || !change(read.record) {
		return err
	}

	body, err := document.Encode(read.record)
	if err != nil {
		return err
	}
	_, err = s.States.Objects().Put(ctx, key, body, objectstore.Condition{IfMatch: read.etag})
	return err
}

// NotStored returns the warning for a version whose file could not be written.
func NotStored(stack addrs.StackRef, err error) diag.Diagnostic {
	return diag.Diagnostic{
		Severity: diag.Warning, Code: "version_not_stored", Stack: stack.Name, Summary: "a revert can't return to this version",
		Detail: err.Error(), Next: "Deploy again to store it.",
	}
}

// NotUpdated returns the warning for an error of Write or MarkChanged.
func NotUpdated(stack addrs.StackRef, err error) diag.Diagnostic {
	return diag.Diagnostic{
		Severity: diag.Warning, Code: "record_outdated", Stack: stack.Name,
		Summary: "the record of what the stack runs was not updated", Detail: err.Error(),
	}.WithNext(diag.Slipway("state list"), " and the board may name an earlier commit until the next deploy.")
}
