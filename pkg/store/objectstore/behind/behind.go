// Package behind is a write-behind cache for a remote object store. It is meant for the objects that record this process's own runs, such
// as deploys. Delaying their writes is safe for two reasons. Only this process writes them, and other processes rely on them only after a
// later write by this process.
//
// Each run has one root object, called its head, through which readers find the run's other objects. A document is an object that is
// written only once. The package orders writes as follows:
//
//   - Documents are written immediately and concurrently, because no head refers to them yet.
//   - A head is written after all earlier writes, and includes every change that was made in the meantime. But the runs of
//     independent stacks don't wait for each other's results (see SetParent). Several pending versions of a head share one request.
//   - Deletions are written after all earlier writes. So is a run's final event, which repeats what the run's head says.
//   - An object that other processes also write is written after the pending heads and documents are stored, and its caller waits. Flush
//     waits for the same writes.
//
// After a crash, the store therefore looks as if the process had crashed slightly earlier, apart from documents that no head refers to. There
// are two exceptions. A run may have a stored result but lack the records of its last scheduling decisions, which are no longer needed at
// that point. And of the runs of independent stacks, a later one may have its result while an earlier one does not.
//
// The same holds if a background write fails for good, for example during an outage. Later writes may refer to the missing object, so the
// store stops: every later write fails with that error. Only deletions, and files that package layout calls optional, may fail alone.
package behind

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// Kind classifies an object by how other processes use it, which determines how its writes are ordered.
type Kind int

// These are the kinds of objects.
const (
	// A Shared object is also written by other processes.
	Shared = Kind(layout.Shared)
	// A Note is an object whose writer does not need to know whether it already existed. It can therefore be written in the background.
	Note = Kind(layout.Note)
	// A Document is written only once.
	Document = Kind(layout.Document)
	// An Own object is created by this process and rewritten once, at the end.
	Own = Kind(layout.Own)
	// A Head is a run's root object, through which readers find the run's other objects.
	Head = Kind(layout.Head)
	// A Last object holds the final event of a run.
	Last = Kind(layout.Last)
	// A Private file is read only by the run that it belongs to.
	Private = Kind(layout.Private)
	// A Sign is an object whose purpose is to send a signal to a run. Other processes may write it.
	Sign = Kind(layout.Sign)
	// A Lock is a lock file. A process must hold it in order to write the files (of kind Guarded) that it protects.
	Lock = Kind(layout.Lock)
	// A Guarded file is protected by a lock file (kind Lock), and is written only while that lock is held.
	Guarded = Kind(layout.Guarded)
	// A Listed file is one that no other object depends on. Its writes don't wait for the pending writes of other keys.
	Listed = Kind(layout.Listed)
)

const (
	// linger is how long the write of a run's head (its root object) is delayed so that more changes can be merged into it. There is no delay
	// if a caller is waiting for the write.
	linger = time.Second
	// maxConcurrentWrites limits concurrent writes. It is enough for the records and events of all the resource operations that a run starts
	// at once.
	maxConcurrentWrites = 128
)

// Store wraps an object store, and performs some writes in the background: those of objects that only this process writes. Create one with
// New. It is safe for concurrent use.
type Store struct {
	objectstore.Store
	*writer
}

// writer performs the background writes.
type writer struct {
	// Lost, if set, is called when another process turns out to have written to a run. From then on, all writes of that run are synchronous.
	// It is also called for the run whose failed write has stopped the store.
	Lost func(run string)

	to       objectstore.Store
	kind     func(key string) (k Kind, run string)
	clock    clock.Clock
	capacity chan struct{}

	mu sync.Mutex
	// lastSeq is the sequence number of the latest write. A write gets its number once its content can no longer change.
	lastSeq int
	// "open" lists the writes that have a sequence number but are not stored yet. "heads" lists the pending writes of each run's root
	// object. Those have no sequence number yet, because more changes can still be merged into them.
	open, heads []*write
	// latest maps each key to its most recent write that has been given a sequence number.
	latest map[string]*write
	// objects counts the calls of newObject, which uses the count to generate unique ETags.
	objects int
	// owned has the objects that this process created and will write again.
	owned map[string]*object
	// written has the keys that this process has already written, for the kinds Document, Note and Sign. With it, a second create of a key
	// can be rejected without a request to the store. It also has each Sign that a read has found.
	written map[string]bool
	// runCreatedAt has the creation time of each run that this process created.
	runCreatedAt map[string]time.Time
	// parents has the parent of each run that SetParent was called for.
	parents map[string]string
	// takenOver is the set of runs that another process has written to. "independent" is the set of runs whose pending writes no other
	// write has to wait for.
	takenOver, independent map[string]bool
	// held has an in-memory buffer for each run whose writes are being held back from the store.
	held map[string]*hold
	// batch buffers the writes of every run that has no buffer of its own in the "held" map. It is nil unless the Batch method has started
	// a batch.
	batch *hold
	// private is the set of runs that have written a file that only they read (kind Private).
	private map[string]bool
	// stopped is the error of the write that has stopped the store.
	stopped error
	// failed holds the conflict of a background write until that error is returned to a caller.
	failed error
	// failures has the error of each run's first failed write.
	failures map[string]error
	// unreleased has the failed deletes of locks, by key, until this process takes the lock again.
	unreleased map[string]failedRelease
	// unstored has the failed writes of the files of versions, by key, until Unstored has returned them.
	unstored map[string]error
	// lastCreateSeq is the sequence number of the latest write that created a run's root object (kind Head) or an object of kind Own. Both
	// are objects that this process will write again.
	lastCreateSeq int
	// guards has the locks that this process holds, keyed by the group of files that each lock protects.
	guards map[string]*guard
	// signalReadAt has the time at which each Sign object (a signal to a run) was last read.
	signalReadAt map[string]time.Time
	// refreshing has the keys of the Sign objects that are being read in the background.
	refreshing map[string]bool
	// unlockedReads caches the lock-protected (Guarded) files that were read without holding their lock.
	unlockedReads map[string]cachedObject
	// changed is the time at which this process last wrote a file that is protected by a lock.
	changed time.Time
	// changedAt has the time at which this process last wrote or deleted each Guarded file.
	changedAt map[string]time.Time
	// snapshot caches the objects that were read with a context from objectstore.Snapshot (see snapshot.go).
	snapshot map[string]cachedObject
	// wrote is the time at which the last synchronous write ended.
	wrote time.Time
}

// object is an object that this process has created and will write again.
type object struct {
	etag string // the ETag in the store
	// next is the pending write into which new changes are merged. It is used only for a run's root object (kind Head).
	next *write
	// tag is the ETag that callers see. It represents this process's latest write, even if that write is not stored yet.
	tag string
}

// newObject returns an object with a made-up ETag that is unique in this process. Even a later object with the same key gets a different
// one. The caller holds mu.
func (s *writer) newObject() *object {
	s.objects++
	return &object{tag: fmt.Sprintf(`"behind-%d"`, s.objects)}
}

// New returns a write-behind store. The callback classifies each key: it returns the key's Kind, and the run that the key belongs to ("" if
// none). Keys of kind Shared, which other processes also write, are written synchronously.
func New(store objectstore.Store, clk clock.Clock, kind func(key string) (k Kind, run string)) *Store {
	return &Store{Store: store, writer: &writer{
		to: store, kind: kind, clock: clk, capacity: make(chan struct{}, maxConcurrentWrites),
		latest: map[string]*write{}, owned: map[string]*object{}, written: map[string]bool{},
		runCreatedAt: map[string]time.Time{}, takenOver: map[string]bool{}, independent: map[string]bool{}, private: map[string]bool{},
		held: map[string]*hold{}, guards: map[string]*guard{}, signalReadAt: map[string]time.Time{}, unlockedReads: map[string]cachedObject{},
		changedAt: map[string]time.Time{}, failures: map[string]error{}, snapshot: map[string]cachedObject{},
		unreleased: map[string]failedRelease{}, unstored: map[string]error{}, parents: map[string]string{}, refreshing: map[string]bool{},
	}}
}

// For returns a Store that shares the background writer of s, but uses the given store for reads and synchronous writes.
func (s *Store) For(caller objectstore.Store) *Store { return &Store{Store: caller, writer: s.writer} }

// Put implements objectstore.Store.
func (s *Store) Put(ctx context.Context, key string, body []byte, cond objectstore.Condition) (string, error) {
	kind, run := s.kind(key)
	if s.waits(kind, run, key, cond) || cond.Durable {
		return s.putNow(ctx, kind, run, key, body, cond)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	of := s.owned[key]
	switch {
	case ctx.Err() != nil:
		return "", ctx.Err()
	case s.stopped != nil:
		return "", s.stopped
	case cond.IfNoneMatch && (of != nil || s.written[key]), cond.IfMatch != "" && (of == nil || of.tag != cond.IfMatch):
		return "", objectstore.ErrPrecondition
	case kind == Lock && s.renewed(run, key, body):
		return of.tag, nil
	}
	w := &write{key: key, run: run, kind: kind, body: body, cond: cond, of: of, late: kind == Note && layout.Lookup(key).Trails}
	switch {
	case kind == Last, kind == Own && cond.IfMatch != "":
		s.follow(w)
	case kind == Document, kind == Note && cond.IfNoneMatch:
		s.written[key] = true
	case kind == Own || kind == Head:
		w.of = s.newObject()
		s.owned[key] = w.of
		s.lastCreateSeq = s.lastSeq + 1
		if kind == Head {
			s.runCreatedAt[run] = s.wall()
		}
	}
	s.begin(ctx, w)
	if w.of == nil {
		return "", nil
	}
	return w.of.tag, nil
}

// waits reports whether a write must be synchronous. If it returns false, the write can happen in the background.
func (s *writer) waits(kind Kind, run, key string, cond objectstore.Condition) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	ours := s.owned[key] != nil && s.owned[key].tag == cond.IfMatch
	switch kind {
	case Private:
		s.private[run] = true
		return true
	case Sign:
		s.written[key] = true
		return true
	case Shared, Guarded, Listed:
		return true
	case Lock:
		return !ours
	case Last:
		return s.runCreatedAt[run].IsZero() || s.takenOver[run]
	}
	return cond.IfMatch != "" && !ours || s.takenOver[run]
}

// putNow writes an object synchronously. It first waits for the pending writes that the object's readers could depend on.
func (s *Store) putNow(ctx context.Context, kind Kind, group, key string, body []byte, cond objectstore.Condition) (string, error) {
	s.mu.Lock()
	s.release(group)
	s.mu.Unlock()
	if err := s.awaitEarlierWrites(ctx, kind, key); err != nil {
		return "", err
	}
	defer s.outdateSnapshot(kind, key)
	if kind == Lock || kind == Guarded {
		return s.putGuarded(ctx, kind, group, key, body, cond)
	}
	return s.Store.Put(ctx, key, body, cond)
}

// awaitEarlierWrites blocks until all pending writes that must precede a synchronous write of the given kind are stored.
//
// A process that finds a run's lock or one of its Private files must also be able to find the run and its request. Those two kinds
// therefore wait for the run's creation. Neither they nor Guarded files wait for the run's latest progress, which their readers don't need:
// the run records each operation that it starts, and recovery rechecks those operations.
func (s *writer) awaitEarlierWrites(ctx context.Context, kind Kind, key string) error {
	earlier := func(w *write) bool {
		switch kind {
		case Listed, Guarded:
			return w.key == key
		case Lock, Private:
			if w.seq > s.lastCreateSeq && w.run != "" && (w.kind == Document || w.kind == Note) {
				return false
			}
			return !w.independent && !w.trails() && (w.kind != Head || w.cond.IfNoneMatch)
		}
		return !w.independent && !w.trails()
	}
	if kind == Private {
		_, run := s.kind(key)
		// Only the run that owns this file reads it, so a failed background write of another run does not matter here. Call s.await instead
		// of s.wait, because s.wait would consume that error. The error must stay available for a caller that it affects.
		if err := s.await(ctx, earlier); err != nil || s.Failure(run) == nil {
			return err
		}
	}
	err := s.wait(ctx, earlier)
	if errors.Is(err, objectstore.ErrPrecondition) || errors.Is(err, objectstore.ErrNotFound) {
		// Don't wrap these two errors. The caller would mistake them for the result of its own conditional write, and might conclude that its
		// object exists.
		return fmt.Errorf("%s was not written, because an earlier write has failed: %s", key, err.Error())
	}
	return err
}

// Delete implements objectstore.Store.
func (s *Store) Delete(ctx context.Context, key string, cond objectstore.Condition) error {
	kind, run := s.kind(key)
	s.mu.Lock()
	w := &write{key: key, run: run, kind: kind, removes: true, cond: cond, of: s.owned[key]}
	behind := false
	switch kind {
	case Lock:
		if behind = w.of != nil && w.of.tag == cond.IfMatch; behind {
			w.holder = s.guards[run].holder()
			s.unguard(run, key)
		}
	case Guarded:
		s.forget(key)
	case Note, Own, Last:
		behind = !cond.HasPrecondition() && !s.takenOver[run] && (run == "" || !s.runCreatedAt[run].IsZero())
	}
	if behind && s.stopped == nil {
		defer s.mu.Unlock()
		s.follow(w)
		s.begin(ctx, w)
		return nil
	}
	s.mu.Unlock()
	if kind == Lock {
		// Treat the lock like an object that other processes write (kind Shared), so that the run's pending writes are stored before the
		// lock is released. The next process that takes the lock relies on those records of the run.
		kind = Shared
	}
	order := kind
	if kind == Guarded && layout.Lookup(key).DeletedAfterLog {
		order = Shared
	}
	if err := s.awaitEarlierWrites(ctx, order, key); err != nil {
		return err
	}
	defer s.outdateSnapshot(kind, key)
	if kind == Guarded {
		return s.deleteGuarded(ctx, key, cond)
	}
	return s.Store.Delete(ctx, key, cond)
}

// Amend modifies a run's head (its root object) in memory, and schedules a background write. "change" runs immediately, and Amend returns
// its error. "render" runs later, to produce the bytes to write. The two callbacks never run concurrently.
//
// Amend returns false if this process did not create the head, or if another process has taken the run over. The caller must then read and
// write the head like an ordinary object.
func (s *writer) Amend(ctx context.Context, key string, change func() error, render func() ([]byte, error)) (ours bool, err error) {
	_, run := s.kind(key)
	s.mu.Lock()
	defer s.mu.Unlock()
	of := s.owned[key]
	if of == nil || s.takenOver[run] {
		return false, nil
	}
	if err := cmp.Or(ctx.Err(), s.stopped); err != nil {
		return true, err
	}
	if err := change(); err != nil {
		return true, err
	}
	if of.next == nil {
		of.next = &write{key: key, run: run, kind: Head, of: of, render: render, follows: true, independent: s.independent[run], hold: s.holdOf(run)}
		of.next.due = make(chan []*write, 1)
		of.next.done = make(chan struct{})
		of.next.graceCtx, of.next.cancelGrace = context.WithCancel(context.WithoutCancel(ctx))
		s.heads = append(s.heads, of.next)
		go s.performHead(context.WithoutCancel(ctx), of.next)
	}
	of.next.after = s.lastSeq
	return true, nil
}

// Flush waits for the pending background writes, except for those that no later write has to wait for, such as final events. If a
// background write has failed, Flush returns its error, even if another caller made that write.
func (s *writer) Flush(ctx context.Context) error {
	return s.wait(ctx, func(w *write) bool { return !w.independent && !w.trails() })
}

// Failure returns the error of a run's first failed background write, or nil. Flush returns that error only once, possibly to another
// caller. A caller that needs its run to be stored must therefore call Failure after Flush.
//
// Once the store has stopped, Failure returns the cause for every run, and for "".
func (s *writer) Failure(run string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return cmp.Or(s.stopped, s.failures[run])
}

// FlushAll is like Flush, but also waits for the runs that Apart has excluded from the ordering of writes. Like Flush, it does not wait for
// final events and most deletions, because no later write depends on them.
func (s *writer) FlushAll(ctx context.Context) error {
	return s.wait(ctx, func(w *write) bool { return !w.trails() })
}

// Wait waits until all pending writes are stored, including those that the functions of Do make meanwhile.
func (s *writer) Wait(ctx context.Context) error {
	all := func(*write) bool { return true }
	if err := s.wait(ctx, all); err != nil {
		return err
	}
	return s.wait(ctx, all)
}

func (s *writer) wait(ctx context.Context, which func(*write) bool) error {
	if err := s.takeError(); err != nil {
		return err
	}
	if err := s.await(ctx, which); err != nil {
		return err
	}
	return s.takeError()
}

// await waits until the selected writes have succeeded or failed.
func (s *writer) await(ctx context.Context, which func(*write) bool) error {
	s.mu.Lock()
	waits := slices.DeleteFunc(slices.Concat(s.open, s.heads), func(w *write) bool { return !which(w) })
	for _, w := range waits {
		if w.hold == s.batch || w.follows {
			s.endBatch()
		}
		s.release(w.run)
		s.expedite(w)
	}
	s.mu.Unlock()
	for _, w := range waits {
		if err := w.wait(ctx); err != nil {
			return err
		}
	}
	return nil
}

// takeError returns and clears the conflict of a background write. The error that has stopped the store is never cleared.
func (s *writer) takeError() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	err := cmp.Or(s.stopped, s.failed)
	s.failed = nil
	return err
}

// Do runs a function in the background. Only the Wait method waits for the function to finish, so nothing may depend on its effects.
func (s *writer) Do(do func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	w := &write{kind: Listed, done: make(chan struct{})}
	s.open = append(s.open, w)
	go func() {
		defer close(w.done)
		do()
		s.recordResult(w, "", nil)
	}()
}

// Leave waits for all pending writes and then hands a run over to another process.
func (s *writer) Leave(ctx context.Context, run string) error {
	if err := s.Wait(ctx); err != nil {
		return err
	}
	s.mu.Lock()
	s.takenOver[run] = true
	s.mu.Unlock()
	if s.Lost != nil {
		s.Lost(run)
	}
	return nil
}

// SetParent records that the head of the run parent reports the result of another run. Of two runs that have parents, a head waits for the
// other's result only if one is the parent of the other. A run that continues the work of another needs that one's lock, and a lock is
// released only after the result is stored.
func (s *writer) SetParent(run, parent string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.parents[run] = parent
}

// Apart excludes a run from write ordering, so that other writes no longer wait for the run's writes. Use it for a finished run that
// nothing depends on.
func (s *writer) Apart(run string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.setIndependent(run, true)
}

// setIndependent sets whether later writes of other runs may be stored before this run's writes. The caller holds mu.
func (s *writer) setIndependent(run string, apart bool) {
	s.independent[run] = apart
	for _, w := range slices.Concat(s.open, s.heads) {
		if w.run == run {
			w.independent = apart
		}
	}
}

// Get implements objectstore.Store. It returns the cached object if the cache is known to be current. Otherwise it waits for this
// process's pending writes to the key, and then reads the store.
func (s *Store) Get(ctx context.Context, key string) (objectstore.Object, error) {
	age := briefCacheTTL
	if objectstore.IsFresh(ctx) {
		age = 0
	}
	if k, ok, err := s.cachedOrWait(ctx, key, age); ok || err != nil {
		return k, err
	}
	asked := s.wall()
	o, err := s.Store.Get(ctx, key)
	s.cacheRead(key, asked, &o, err)
	if objectstore.IsSnapshot(ctx) {
		s.addToSnapshot(key, asked, o, err)
	}
	return o, err
}

// Head implements objectstore.Store. It uses the cache like Get, but is stricter, because callers use Head to check that an earlier read is
// still current. It ignores a cached file that this process read without holding the file's lock, unless the read was part of a snapshot
// (see snapshot.go).
func (s *Store) Head(ctx context.Context, key string) (objectstore.Info, error) {
	if k, ok, err := s.cachedOrWait(ctx, key, 0); ok || err != nil {
		return k.Info, err
	}
	return s.Store.Head(ctx, key)
}

// cachedOrWait returns the cached object if it is known to be current. Otherwise it waits for this process's pending writes to the key.
func (s *Store) cachedOrWait(ctx context.Context, key string, age time.Duration) (o objectstore.Object, known bool, err error) {
	if err := ctx.Err(); err != nil {
		return o, false, err
	}
	k, ok := s.readCached(key, age)
	if k.absent && objectstore.IsExpected(ctx) {
		ok = false
	}
	if ok {
		s.refreshSign(ctx, key)
	}
	if !ok && !objectstore.IsFresh(ctx) {
		k, ok = s.inSnapshot(key)
	}
	if ok {
		o, err = k.result()
		return o, true, err
	}
	var unsent *write
	s.mu.Lock()
	if of := s.owned[key]; of != nil {
		unsent = of.next
	}
	s.mu.Unlock()
	if err := s.await(ctx, func(w *write) bool { return w.key == key }); err != nil || unsent == nil || unsent.err != nil {
		return o, false, err
	}
	// Return the content of the write that was just awaited, without reading the store. That write is a conditional write of a run's head
	// (its root object). It was sent after this read began and it succeeded, so its content is current.
	return objectstore.Object{Info: objectstore.Info{Key: key, ETag: unsent.etag, Size: int64(len(unsent.body))}, Body: bytes.Clone(unsent.body)}, true, nil
}

// List implements objectstore.Store.
func (s *Store) List(ctx context.Context, prefix string, bounds objectstore.Bounds) ([]objectstore.Info, error) {
	if _, empty := s.inSnapshot(listingKey(prefix)); empty && !objectstore.IsFresh(ctx) {
		return nil, ctx.Err()
	}
	kind, run := s.kind(prefix)
	s.mu.Lock()
	if kind == Private && !s.runCreatedAt[run].IsZero() && !s.takenOver[run] && !s.private[run] {
		s.mu.Unlock()
		// The listing must be empty, so skip the request. This process created the run and has written no Private file for it, and no other
		// process has taken the run over.
		return nil, ctx.Err()
	}
	gone := map[string]bool{}
	for _, w := range s.open {
		if w.removes && strings.HasPrefix(w.key, prefix) {
			gone[w.key] = true
		}
	}
	s.mu.Unlock()
	listed := func(w *write) bool {
		return strings.HasPrefix(w.key, prefix) && !gone[w.key] && (w.run == run || s.held[w.run] == nil)
	}
	if err := s.await(ctx, listed); err != nil {
		return nil, err
	}
	asked := s.wall()
	list, err := s.Store.List(ctx, prefix, bounds.Widen(len(gone)))
	if objectstore.IsSnapshot(ctx) {
		s.addListingToSnapshot(prefix, asked, err == nil && len(list) == 0 && bounds.After == "")
	}
	list = slices.DeleteFunc(list, func(i objectstore.Info) bool { return gone[i.Key] })
	return bounds.Apply(prefix, list), err
}
