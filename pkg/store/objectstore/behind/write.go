package behind

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/backoff"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// grace is a last short delay before a run's root object (its head) is written, so that one write can include more changes. The delay
// starts once the preceding writes are stored. It ends early if a caller starts waiting for the write.
const grace = 5 * time.Millisecond

// writeRetries limits the attempts of a write.
var writeRetries = backoff.Policy{First: 500 * time.Millisecond, Attempts: 7}

// write is a pending put or delete. Until done is closed, writer.mu protects the other fields.
type write struct {
	key, run string
	kind     Kind
	removes  bool
	body     []byte
	cond     objectstore.Condition
	of       *object
	// holder is the run whose lock the write releases, or "".
	holder string
	// render encodes the content of a run's root object (its head). It is called after the last change has been merged into this write.
	render func() ([]byte, error)
	// due receives a value when it is time to write a run's root object (its head). The value lists the writes that must finish first.
	due   chan []*write
	isDue bool
	// graceCtx is cancelled when a caller starts waiting for this write. The write then skips the short delay in which it would collect
	// more changes to a run's root object (see the constant grace).
	graceCtx    context.Context
	cancelGrace context.CancelFunc
	// seq is the write's sequence number. It is 0 while changes can still be merged into the write. The write may have to wait for earlier
	// writes, but only for those with a sequence number up to the value of after.
	seq, after int
	// follows is true if the write also waits for earlier writes to other keys. Otherwise it waits only for writes to its own key.
	follows bool
	// late is layout.Entry.Trails of the key.
	late bool
	// hasResult is true if this write stores a run's root object (its head) after the run has ended, so that the object contains the run's
	// result. The run's final event repeats that result.
	hasResult bool
	// began is when the latest attempt of the write was sent.
	began time.Time
	// independent is true if the write belongs to a run that is marked as independent, such as one that only computes a plan. The writes of
	// unmarked runs don't wait for it.
	independent bool
	// hold keeps this write in memory until the write may go to the store or is discarded. It is nil unless the writes of the run were
	// being held back when this write was made (see writer.held and writer.batch).
	hold *hold
	// started is true once the write's own predecessors have ended.
	started bool
	// merged is true once it is decided which versions of a head share this write's request (see versions.go).
	merged bool
	// includes lists the later versions of a head that this write stores. alsoAfter lists the writes that those have to wait for.
	includes, alsoAfter []*write
	// includedIn is the write of an earlier version that stores this one, or nil.
	includedIn *write

	done chan struct{}
	// responded is true once the store has responded. If it is false after done is closed, the process died during the call.
	responded bool
	etag      string
	err       error
}

// trails reports whether w may be stored late, which means that later writes need not wait for it. There is one exception. If w stores a
// run's final event, a later write of that run's root object still waits for w.
func (w *write) trails() bool {
	endsExecution := w.kind == Own && w.cond.IfMatch != ""
	cleansUp := w.removes && w.kind != Lock
	return w.late || w.kind == Last || w.kind == Listed || endsExecution || cleansUp
}

// needs reports whether w has to wait for the earlier write o. The caller holds mu.
func (s *writer) needs(w, o *write) bool {
	switch {
	case o.key == w.key && o.key != "":
		return true
	case !w.follows, o.removes, o.trails() && (o.kind != Last || w.kind != Head || o.run != w.run):
		return false
	case w.kind == Last && o.run != w.run:
		return false
	case w.hasResult && o.run == w.run && layout.Lookup(o.key).UnneededOnceEnded:
		return false
	case w.kind == Head && o.run != w.run:
		// Each run has a root object, through which readers find the run's other objects. Here w writes one run's root object, and o writes
		// an object of a second run. What w writes may say that the second run exists or has ended, so w must wait for o. It need not wait
		// if o only updates the second run's root object, without creating or ending that run. Nor does it wait for a result that it
		// does not report, because the results of all stacks would then be written one after another.
		return o.kind != Head || o.cond.IfNoneMatch || (o.hasResult && !s.unrelated(w.run, o.run))
	}
	return true
}

// unrelated reports whether two runs are known not to report each other's results. The caller holds mu.
func (s *writer) unrelated(a, b string) bool {
	parentOfA := s.parents[a]
	parentOfB := s.parents[b]
	return parentOfA != "" && parentOfB != "" && parentOfA != b && parentOfB != a
}

// expedite ends the delay in which a write of a run's root object collects more changes, because a caller is waiting for the write. The
// caller of expedite must have locked mu.
func (s *writer) expedite(w *write) {
	if w.due != nil {
		w.cancelGrace()
		s.makeDue(w)
	}
}

// makeDue signals that it is time to write a run's root object (its head), and passes on the list of writes that must finish first. The
// caller holds mu while the list is computed, so the order of writes does not depend on goroutine scheduling.
func (s *writer) makeDue(w *write) {
	if !w.isDue {
		w.isDue = true
		w.due <- s.predecessors(w)
	}
}

// wait waits until the write has succeeded or failed.
func (w *write) wait(ctx context.Context) error {
	select {
	case <-w.done:
	case <-ctx.Done():
		return ctx.Err()
	}
	if !w.responded {
		// The writing goroutine exited inside the store call, as in a simulated crash. End this goroutine too.
		runtime.Goexit()
	}
	return nil
}

// follow orders a write after all earlier writes. The caller must hold mu, as must the callers of finalize and begin.
func (s *writer) follow(w *write) {
	pending := slices.Clone(s.heads)
	for _, h := range pending {
		s.finalize(h)
	}
	if w.kind == Last {
		// The run's latest head has its result. A write of another run may already have made that head final.
		for _, h := range s.open {
			h.hasResult = h.hasResult || (h.kind == Head && h.run == w.run && s.latest[h.key] == h)
		}
	}
	for _, h := range pending {
		s.expedite(h)
	}
	w.after = s.lastSeq
	w.follows = true
}

// finalize fixes the content of a pending write, so that no further changes are merged into it. It also gives the write its sequence
// number.
func (s *writer) finalize(w *write) {
	if w.render != nil {
		w.body, w.err = w.render()
		w.of.next = nil
		s.heads = slices.DeleteFunc(s.heads, func(h *write) bool { return h == w })
	}
	s.lastSeq++
	w.seq = s.lastSeq
	s.open = append(s.open, w)
	s.latest[w.key] = w
}

// begin starts a write whose content is final.
func (s *writer) begin(ctx context.Context, w *write) {
	w.done, w.independent, w.hold = make(chan struct{}), s.independent[w.run], s.holdOf(w.run)
	if before := s.latest[w.key]; before != nil {
		w.after = max(w.after, before.seq)
	}
	s.finalize(w)
	go func() {
		defer close(w.done)
		s.perform(context.WithoutCancel(ctx), w)
	}()
}

// performHead writes a run's root object, through which readers find the run's other objects. It first waits for the duration in the
// constant linger, so that one write can include several changes. It stops waiting as soon as a caller needs the write.
func (s *writer) performHead(ctx context.Context, w *write) {
	defer close(w.done)
	defer w.cancelGrace()
	waiting, stopWaiting := context.WithCancel(ctx)
	go func() {
		// The code is deferred so that it also runs if a test simulates a crash, which ends this goroutine during the sleep.
		defer func() {
			s.mu.Lock()
			defer s.mu.Unlock()
			s.makeDue(w)
		}()
		_ = s.clock.Sleep(waiting, linger)
	}()
	predecessors := <-w.due
	stopWaiting()
	// Changes that arrive during this wait are included in the same write.
	if dropped := w.hold.wait(); !dropped {
		waitForAll(predecessors)
	}
	// The goroutine that executes the run may have been waiting for the same earlier writes. It may now change the run's root object again.
	// Wait briefly, so that one write can include that change too.
	_ = s.clock.Sleep(w.graceCtx, grace)
	s.mu.Lock()
	if w.seq == 0 {
		s.finalize(w)
	}
	s.mu.Unlock()
	s.perform(ctx, w)
}

// predecessors returns the pending writes that must finish before w. The caller holds mu.
func (s *writer) predecessors(w *write) []*write {
	if w.after == 0 {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(s.open), func(o *write) bool { return !s.precedes(o, w) })
}

// precedes reports whether the pending write o must finish before w. The caller holds mu.
func (s *writer) precedes(o, w *write) bool {
	if o == w || o.seq > w.after {
		return false
	}
	apart := (o.independent && !w.independent) || (o.run != w.run && s.held[o.run] != nil)
	return !apart && s.needs(w, o)
}

// waitForAll waits until the writes have ended. Their failures reach later writes through writer.stopped and writer.takenOver.
func waitForAll(writes []*write) {
	for _, w := range writes {
		_ = w.wait(context.Background())
	}
}

// perform waits for the earlier writes that must be stored before w. It then sends w to the store, with retries.
func (s *writer) perform(ctx context.Context, w *write) {
	if w.hold.wait() {
		s.recordResult(w, "", nil)
		return
	}
	s.mu.Lock()
	predecessors := s.predecessors(w)
	s.mu.Unlock()
	waitForAll(predecessors)
	s.mu.Lock()
	w.started = true
	included := w.responded
	s.mu.Unlock()
	if included {
		return // The request of an earlier version has given w its result.
	}
	waitForAll(w.alsoAfter)
	s.capacity <- struct{}{}
	defer func() { <-s.capacity }()
	s.mu.Lock()
	err := cmp.Or(w.err, s.stopped)
	if err == nil && s.takenOver[cmp.Or(w.holder, w.run)] && (w.removes || w.kind == Head || w.kind == Last) {
		err = errTakenOver
	}
	s.mu.Unlock()
	var etag string
	if err == nil {
		err = writeRetries.Retry(ctx, s.clock, isRetryable, func() (err error) {
			etag, err = s.try(ctx, w)
			return err
		})
	}
	s.recordResult(w, etag, err)
}

// isRetryable reports whether a failed write may succeed later. The S3 client has already tried to renew expired credentials.
func isRetryable(err error) bool {
	return !errors.Is(err, objectstore.ErrPrecondition) && awscall.Code(err) != "ExpiredToken" && !awscall.Final(err)
}

// errTakenOver means that another process has changed the stored objects of a run that this process was executing.
var errTakenOver = errors.New("another process has taken the run over")

// try makes one attempt of a write.
func (s *writer) try(ctx context.Context, w *write) (etag string, err error) {
	cond := w.cond
	if w.of != nil && !cond.IfNoneMatch {
		s.mu.Lock()
		cond.IfMatch = w.of.etag
		s.mu.Unlock()
	}
	if w.removes {
		if err = s.to.Delete(ctx, w.key, cond); errors.Is(err, objectstore.ErrNotFound) || errors.Is(err, objectstore.ErrPrecondition) {
			// The object is already gone, or another process has replaced it. In both cases there is nothing left to delete.
			return "", nil
		}
		return "", err
	}
	w.began = s.wall()
	etag, err = s.to.Put(ctx, w.key, w.body, cond)
	if !errors.Is(err, objectstore.ErrPrecondition) && !errors.Is(err, objectstore.ErrNotFound) {
		return etag, err
	}
	if w.kind == Note || w.kind == Last {
		// The write's condition failed because the object is already stored. Treat that as success.
		return "", nil
	}
	// The conflict may be with an earlier attempt of this write whose response was lost.
	stored, err := s.to.Get(ctx, w.key)
	switch {
	case err == nil && bytes.Equal(stored.Body, w.body):
		return stored.ETag, nil
	case err == nil && cond.IfMatch != "" && stored.ETag == cond.IfMatch:
		// Nobody else has written the object, so the write is repeated.
		return "", fmt.Errorf("writing %s: the store has rejected a condition that holds", w.key)
	case w.kind == Head && errors.Is(err, objectstore.ErrNotFound):
		// A process that takes a run over does not delete its head. The store may be wrong, so the write is repeated.
		return "", fmt.Errorf("writing %s: the store does not find it", w.key)
	case err == nil || errors.Is(err, objectstore.ErrNotFound):
		return "", fmt.Errorf("writing %s: %w: %w", w.key, errTakenOver, objectstore.ErrPrecondition)
	}
	return "", err
}

// recordResult records the result of a write, and of the versions that it includes.
func (s *writer) recordResult(w *write, etag string, err error) {
	s.mu.Lock()
	for _, ended := range append([]*write{w}, w.includes...) {
		if s.latest[w.key] == ended {
			delete(s.latest, w.key)
		}
		ended.responded = true
		ended.body = w.body
		ended.etag = etag
		ended.err = err
	}
	s.open = slices.DeleteFunc(s.open, func(o *write) bool { return o.responded })
	s.mergeVersions()
	first := false
	switch {
	case w.removes && w.kind == Lock && err != nil && !errors.Is(err, errTakenOver):
		s.unreleased[w.key] = failedRelease{at: s.wall(), err: err}
	case w.removes:
		// Another failed delete needs no handling, because the next process that finds the object deletes it.
	case err == nil && w.of != nil:
		w.of.etag = etag
		if g := s.guards[w.run]; g != nil && s.owned[w.key] == w.of {
			g.seen = w.began
		}
		if w.kind == Own && !w.cond.IfNoneMatch {
			delete(s.owned, w.key)
		}
	case err != nil && !errors.Is(err, errTakenOver) && layout.Lookup(w.key) == layout.Version:
		s.unstored[w.key] = err
	case err == nil || layout.Lookup(w.key).Optional:
	case !errors.Is(err, errTakenOver):
		first = s.stopped == nil
		s.stopped = cmp.Or(s.stopped, err)
	case w.kind == Lock:
		s.failed = err
		if s.owned[w.key] == w.of {
			delete(s.guards, w.run)
			delete(s.owned, w.key)
		}
	case w.kind == Own:
		// Another process has ended the execution. The run's head shows whether it has also taken the run over.
	default:
		first = !s.takenOver[w.run]
		s.takenOver[w.run] = true
		if first {
			s.failures[w.run] = err
			s.failed = err
		}
	}
	s.mu.Unlock()
	if first && s.Lost != nil {
		s.Lost(w.run)
	}
}
