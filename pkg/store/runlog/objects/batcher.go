package objects

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/backoff"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// A write that conflicts with another process's write is retried on the updated object. conflictRetries limits the retries.
var conflictRetries = backoff.Policy{First: 20 * time.Millisecond, Max: 1280 * time.Millisecond, Attempts: 20}

// gatherStep is how often a delayed write checks whether the changes that it waits for have been submitted.
const gatherStep = 2 * time.Millisecond

// change is a function that applies one caller's modification to doc, the content of a run's run.json. If the modification is rejected, the
// function returns a runlog error and leaves doc unchanged. It returns true if doc already has the modification, which happens after a lost
// response. The function may be called again with a different doc.
type change func(doc *runDocument) (done bool, err error)

// outdatedError is the rejection of a change whose caller has seen a later header than the one in doc.
type outdatedError struct{ error }

func (e outdatedError) Unwrap() error { return e.error }

// batcher combines this process's concurrent changes to one run into a single write of run.json. One of the waiting callers performs the
// write for all of them.
type batcher struct {
	store *Store
	runID string
	// writeLock acts as a lock. The channel contains a token while a caller is writing.
	writeLock chan struct{}
	// doc is the content of the run's run.json, as this process last wrote or read it. Only the caller that holds writeLock may use doc and
	// etag.
	doc runDocument
	// etag is the S3 ETag of doc, the cached copy of run.json. It is "" if nothing is cached.
	etag string

	mu    sync.Mutex
	queue []*queuedChange
	// expected counts the callers that are about to submit a change.
	expected int
	// lastWriteDuration is how long the last write took.
	lastWriteDuration time.Duration
}

// queuedChange is a queued change and the channel for its result.
type queuedChange struct {
	change change
	ctx    context.Context
	result chan error // buffered, with capacity 1
}

func (s *Store) batcher(runID string) *batcher {
	s.mu.Lock()
	defer s.mu.Unlock()
	d, ok := s.batchers[runID]
	if !ok {
		if s.batchers == nil {
			s.batchers = map[string]*batcher{}
		}
		d = &batcher{store: s, runID: runID, writeLock: make(chan struct{}, 1)}
		s.batchers[runID] = d
	}
	return d
}

// begin caches the run.json that this process has just written for a new run. If etag is empty, the batcher doesn't rely on doc, and reads
// the file from S3 before its first write.
func (d *batcher) begin(doc runDocument, etag string) {
	d.writeLock <- struct{}{}
	defer func() { <-d.writeLock }()
	if d.etag == "" {
		d.doc = doc
		d.etag = etag
	}
}

// dropBatcher forgets the object that batches this process's writes to a run, once the run has ended. A caller that still has that object
// can keep using it. Its writes then compete with those of a new batcher, as if they came from another process.
func (s *Store) dropBatcher(runID string) {
	if s.Behind != nil {
		// Keep the object that batches the run's writes. The store writes in the background, and has not written the run's last change yet.
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.batchers, runID)
}

// submit queues a change and waits until it is stored or rejected. If ctx ends first, the outcome is unknown. The `arrived` callback runs
// once the change is queued.
func (d *batcher) submit(ctx context.Context, arrived func(), c change) error {
	if ours, err := d.applyInBackground(ctx, c); ours {
		return err
	}
	h := &queuedChange{change: c, ctx: ctx, result: make(chan error, 1)}
	d.mu.Lock()
	d.queue = append(d.queue, h)
	d.mu.Unlock()
	arrived()
	select {
	case err, answered := <-h.result:
		return resultOrUnknown(err, answered)
	case <-ctx.Done():
		return ctx.Err()
	case d.writeLock <- struct{}{}:
	}
	defer func() { <-d.writeLock }()
	d.gather(ctx)
	d.mu.Lock()
	batch := d.queue
	d.queue = nil
	d.mu.Unlock()
	if len(batch) > 0 {
		// The other callers in the batch have their own contexts, so this caller's cancellation must not stop the write.
		d.write(context.WithoutCancel(ctx), batch)
	}
	err, answered := <-h.result
	return resultOrUnknown(err, answered)
}

// resultOrUnknown returns err if the queued change received a result. If it received none, the goroutine that was writing the batch has
// exited, as when the process dies. resultOrUnknown then exits the calling goroutine too.
func resultOrUnknown(err error, answered bool) error {
	if !answered {
		runtime.Goexit()
	}
	return err
}

// applyInBackground applies a change to the in-memory copy of run.json, and lets the object store write it in the background. That needs
// three things: the store supports background writes, this process created the run, and no other process has written to the run. If one is
// missing, the result `ours` is false.
func (d *batcher) applyInBackground(ctx context.Context, c change) (ours bool, err error) {
	background := d.store.Behind
	if background == nil {
		return false, nil
	}

	amend := func(c change) (bool, error) {
		return background.Amend(ctx, runKey(d.runID), func() error {
			_, err := c(&d.doc)
			return err
		}, func() ([]byte, error) { return documents.Encode(d.doc) })
	}
	ours, err = amend(c)
	if _, outdated := errors.AsType[outdatedError](err); !outdated {
		return ours, err
	}

	// Another process must have written to the run. The store only learns that from a write that fails, so write the copy as it is.
	if ours, err = amend(func(*runDocument) (bool, error) { return false, nil }); !ours || err != nil {
		return ours, err
	}
	if err := background.Flush(ctx); err != nil && !errors.Is(err, background.Failure(d.runID)) {
		return true, err
	}
	return amend(c)
}

// submitAndFlush is like submit, but also waits for the store's background writes, so that other processes see the change before the caller
// continues.
func (d *batcher) submitAndFlush(ctx context.Context, arrived func(), c change) error {
	background := d.store.Behind
	if background == nil {
		return d.submit(ctx, arrived, c)
	}
	amended, err := d.applyInBackground(ctx, c)
	if !amended {
		err = d.submit(ctx, arrived, c)
	}
	if err != nil {
		return err
	}
	if err = background.Flush(ctx); err == nil && amended {
		err = background.Failure(d.runID)
	}
	if err != nil {
		// The write may have failed because another process has written to the run. Apply the change again, this time to the run.json that
		// is in S3.
		err = errors.Join(d.submit(ctx, arrived, c), err)
	}
	return err
}

// expect announces that a change is about to be submitted. The caller must call the returned function once the change is queued or
// abandoned.
func (d *batcher) expect() (arrive func()) {
	d.count(1)
	return sync.OnceFunc(func() { d.count(-1) })
}

func (d *batcher) count(n int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.expected += n
}

// gather delays a write of run.json, so that changes that are about to be submitted (see expect) can join it. It waits for at most a
// quarter of the last write's duration. The wait is worthwhile, because a change that misses this write must wait for it to end, and then
// for the next write too.
func (d *batcher) gather(ctx context.Context) {
	for waited := time.Duration(0); ; waited += gatherStep {
		d.mu.Lock()
		enough := d.expected == 0 || waited >= d.lastWriteDuration/4
		d.mu.Unlock()
		if enough || d.store.clock().Sleep(ctx, gatherStep) != nil {
			return
		}
	}
}

// write applies and stores a batch, and sends every caller its result.
func (d *batcher) write(ctx context.Context, batch []*queuedChange) {
	defer func(all []*queuedChange) {
		for _, h := range all {
			close(h.result)
		}
	}(batch)
	retries := conflictRetries
	for attempt := 1; len(batch) > 0; attempt++ {
		fresh := d.etag == ""
		if fresh {
			doc, etag, err := d.store.read(ctx, d.runID)
			if err != nil {
				completeBatch(batch, err)
				return
			}
			d.doc = doc
			d.etag = etag
		}
		next := d.doc
		next.Ops = maps.Clone(d.doc.Ops)
		var accepted []*queuedChange
		refused := map[*queuedChange]error{}
		for _, h := range batch {
			// skip a change whose caller has stopped waiting
			done := false
			err := h.ctx.Err()
			if err == nil {
				done, err = h.change(&next)
			}
			switch {
			case err != nil || done:
				refused[h] = err
			default:
				accepted = append(accepted, h)
			}
		}
		if len(refused) > 0 && !fresh {
			// Some changes were rejected, but only against this process's cached copy of run.json. Their callers may have read a newer
			// version from S3, so drop the cached copy and try again.
			d.etag = ""
			continue
		}
		for h, err := range refused {
			h.result <- err
		}
		if batch = accepted; len(batch) == 0 {
			return
		}
		body, err := documents.Encode(next)
		if err != nil {
			completeBatch(batch, err)
			return
		}
		began := d.store.clock().Now()
		etag, err := d.store.Objects.Put(ctx, runKey(d.runID), body, objectstore.Condition{IfMatch: d.etag})
		d.timed(d.store.clock().Now().Sub(began))
		switch {
		case err == nil:
			d.doc = next
			d.etag = etag
			completeBatch(batch, nil)
			return
		case !errors.Is(err, objectstore.ErrPrecondition):
			d.etag = ""
			if errors.Is(err, objectstore.ErrNotFound) {
				err = runlog.ErrNotFound
			}
			completeBatch(batch, err)
			return
		case attempt == retries.Attempts:
			d.etag = ""
			completeBatch(batch, fmt.Errorf("somebody else wrote first, %d times in a row: %w", attempt, err))
			return
		}
		d.etag = ""
		// Derive the jitter from the body. The body contains a random ID, so competing writers wait for different times.
		retries.Jitter = func(pause time.Duration) time.Duration {
			return pause/2 + time.Duration(crc32.ChecksumIEEE(body))%(pause/2)
		}
		if err := retries.Sleep(ctx, d.store.clock(), attempt); err != nil {
			completeBatch(batch, err)
			return
		}
	}
}

func (d *batcher) timed(took time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.lastWriteDuration = took
}

func completeBatch(batch []*queuedChange, err error) {
	for _, h := range slices.Clone(batch) {
		h.result <- err
	}
}
