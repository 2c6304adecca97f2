// Package behind lets a process go on while what it writes is on its way to a distant store. It is for objects that this process
// alone writes, and that nobody relies on before something else has happened: the records of its own runs.
//
// What it keeps is an order. A run has one object, its head, by which everybody finds all the rest. So
//
//   - documents, which nobody knows of yet, are written at once and side by side;
//   - a head is written after all that was there before it, with every change that has come meanwhile;
//   - last words, which repeat what their head says, and removals are written after all that was there before them;
//   - what others write, too, is written when all of that stands, and waited for. So is whatever Flush is called before.
//
// A process that dies has left what it would have left had it died a little earlier, and documents that no head names.
package behind

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/objectstore"
)

// Kind is what an object is to others.
type Kind int

// The kinds of objects. Of a run there are its Head, Documents, which are written once, its Last word, Private files that only it reads, and
// the Sign that others may give it. Whether a Note stands already does not matter. An Own object is made by this process and written once
// more at its end.
//
// What others write, too, is Shared. Nobody writes a Guarded file without its Lock; on a Listed one nothing depends.
const (
	Shared Kind = iota
	Note
	Document
	Own
	Head
	Last
	Private
	Sign
	Lock
	Guarded
	Listed
)

const (
	// linger is how long a head takes changes when nobody waits for it.
	linger = time.Second
	// abreast is how many writes are under way at once: records and events of a whole wave.
	abreast = 128
)

// Store is an object store whose caller does not wait for its own objects. It is safe for concurrent use; New makes one.
type Store struct {
	objectstore.Store
	*writer
}

// writer is who writes behind the callers.
type writer struct {
	// Lost, when set, is told of a run that somebody else has written to. From then on every write of it is waited for.
	Lost func(run string)

	to    objectstore.Store
	kind  func(key string) (k Kind, run string)
	clock clock.Clock
	slots chan struct{}

	mu sync.Mutex
	// order counts the writes whose content is settled. open are those that do not stand yet, latest the last of them by key, and heads
	// are those that still take changes.
	order       int
	open, heads []*write
	latest      map[string]*write
	// objects counts the objects that were made.
	objects int
	// ours are the objects that this process has made and writes again, made the documents and notes that it has written once.
	ours map[string]*object
	made map[string]bool
	// carried are the runs whose heads this process has made, and since when, lost those that somebody else has written to, and
	// apart those that nothing else waits for.
	carried     map[string]time.Time
	lost, apart map[string]bool
	// private are the runs that have private files.
	private map[string]bool
	// failed is what could not be written, until somebody was told.
	failed error
	// guards are the locks that this process has, by group, and signs are when it was asked for signs that were not there.
	guards map[string]*guard
	signs  map[string]time.Time
	// glanced are files that were read while nobody here had their lock, and since changed, when this process has last written such a file.
	glanced map[string]known
	changed time.Time
}

// object is one that this process has made and writes again.
type object struct {
	etag string // as it stands
	next *write // of a head: it takes changes
	// tag is its ETag for the callers: as this process has left it, whether that stands already or not.
	tag string
}

// newObject makes an object with a tag that no other has, the next one under the same key neither. The caller holds mu.
func (s *writer) newObject() *object {
	s.objects++
	return &object{tag: fmt.Sprintf(`"behind-%d"`, s.objects)}
}

// New makes a store that writes what kind doesn't call Shared behind its callers. run is the run that an object belongs to, "" for none.
func New(store objectstore.Store, clk clock.Clock, kind func(key string) (k Kind, run string)) *Store {
	return &Store{Store: store, writer: &writer{
		to: store, kind: kind, clock: clk, slots: make(chan struct{}, abreast),
		latest: map[string]*write{}, ours: map[string]*object{}, made: map[string]bool{},
		carried: map[string]time.Time{}, lost: map[string]bool{}, apart: map[string]bool{}, private: map[string]bool{},
		guards: map[string]*guard{}, signs: map[string]time.Time{}, glanced: map[string]known{},
	}}
}

// For is the same store for a caller who reaches what others write, too, by a way of his own.
func (s *Store) For(caller objectstore.Store) *Store { return &Store{Store: caller, writer: s.writer} }

// Unwrap returns the wrapped store, for objectstore.VersionsOf.
func (s *Store) Unwrap() objectstore.Store { return s.Store }

// Put implements objectstore.Store.
func (s *Store) Put(ctx context.Context, key string, body []byte, cond objectstore.Condition) (string, error) {
	kind, run := s.kind(key)
	if s.waits(kind, run, key, cond) {
		return s.putNow(ctx, kind, run, key, body, cond)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	of := s.ours[key]
	switch {
	case ctx.Err() != nil:
		return "", ctx.Err()
	case cond.IfNoneMatch && (of != nil || s.made[key]), cond.IfMatch != "" && (of == nil || of.tag != cond.IfMatch):
		return "", objectstore.ErrPrecondition
	case kind == Lock && s.renewed(run, key, body):
		return of.tag, nil
	}
	w := &write{key: key, run: run, kind: kind, body: body, cond: cond, of: of}
	switch {
	case kind == Last, kind == Own && cond.IfMatch != "":
		s.follow(w)
	case kind == Document, kind == Note && cond.IfNoneMatch:
		s.made[key] = true
	case kind == Own || kind == Head:
		w.of = s.newObject()
		s.ours[key] = w.of
		if kind == Head {
			s.carried[run] = s.wall()
		}
	}
	s.begin(ctx, w)
	if w.of == nil {
		return "", nil
	}
	return w.of.tag, nil
}

// waits reports whether the caller has to wait for a write.
func (s *writer) waits(kind Kind, run, key string, cond objectstore.Condition) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	ours := s.ours[key] != nil && s.ours[key].tag == cond.IfMatch
	switch kind {
	case Private:
		s.private[run] = true
		return true
	case Sign:
		s.made[key] = true
		return true
	case Shared, Guarded, Listed:
		return true
	case Lock:
		return !ours
	case Last:
		return s.carried[run].IsZero() || s.lost[run]
	}
	return cond.IfMatch != "" && !ours || s.lost[run]
}

// putNow writes what others write, too, when all stands that they could look for.
func (s *Store) putNow(ctx context.Context, kind Kind, group, key string, body []byte, cond objectstore.Condition) (string, error) {
	if err := s.before(ctx, kind, key); err != nil {
		return "", err
	}
	if kind == Lock || kind == Guarded {
		return s.putGuarded(ctx, kind, group, key, body, cond)
	}
	return s.Store.Put(ctx, key, body, cond)
}

// before returns when all stands that must before an object is written which others write, too.
//
// Whoever finds a lock, or what a run keeps for itself, must find that run, and what it was asked for. How far it has come does not matter
// to him, nor to who finds a file which the lock guards: what the run has begun is written down, and is looked at again.
func (s *writer) before(ctx context.Context, kind Kind, key string) error {
	return s.wait(ctx, func(w *write) bool {
		switch kind {
		case Listed, Guarded:
			return w.key == key
		case Lock, Private:
			return !w.apart && !w.trails() && (w.kind != Head || w.cond.IfNoneMatch)
		}
		return !w.apart && !w.trails()
	})
}

// Delete implements objectstore.Store.
func (s *Store) Delete(ctx context.Context, key string, cond objectstore.Condition) error {
	kind, run := s.kind(key)
	s.mu.Lock()
	w := &write{key: key, run: run, kind: kind, removes: true, cond: cond, of: s.ours[key]}
	behind := false
	switch kind {
	case Lock:
		if behind = w.of != nil && w.of.tag == cond.IfMatch; behind {
			s.unguard(run, key)
		}
	case Guarded:
		s.forget(key)
	case Note, Own, Last:
		behind = cond == (objectstore.Condition{}) && !s.lost[run] && (run == "" || !s.carried[run].IsZero())
	}
	if behind {
		defer s.mu.Unlock()
		s.follow(w)
		s.begin(ctx, w)
		return nil
	}
	s.mu.Unlock()
	if kind == Lock {
		kind = Shared // who takes it next relies on what its run has said
	}
	if err := s.before(ctx, kind, key); err != nil {
		return err
	}
	return s.Store.Delete(ctx, key, cond)
}

// Amend changes a head that this process has made. It reports whether it has: else the head is read and written like any object.
// change is made at once, and refused with its error; render is asked when the head is written. Both are called in turn.
func (s *writer) Amend(ctx context.Context, key string, change func() error, render func() ([]byte, error)) (ours bool, err error) {
	_, run := s.kind(key)
	s.mu.Lock()
	defer s.mu.Unlock()
	of := s.ours[key]
	if of == nil || s.lost[run] {
		return false, nil
	}
	if err := ctx.Err(); err != nil {
		return true, err
	}
	if err := change(); err != nil {
		return true, err
	}
	if of.next == nil {
		of.next = &write{key: key, run: run, kind: Head, of: of, render: render, follows: true, apart: s.apart[run]}
		of.next.due, of.next.done = make(chan []*write, 1), make(chan struct{})
		of.next.unwanted, of.next.wanted = context.WithCancel(context.WithoutCancel(ctx))
		s.heads = append(s.heads, of.next)
		go s.carryHead(context.WithoutCancel(ctx), of.next)
	}
	of.next.after = s.order
	return true, nil
}

// Flush returns when all heads and documents stand that were written before. Its error is that of a write which could not be made, whoever
// has asked for that.
func (s *writer) Flush(ctx context.Context) error {
	return s.wait(ctx, func(w *write) bool { return !w.apart && !w.trails() })
}

// FlushAll is Flush for the runs that are apart, too: what is left after it only tidies up.
func (s *writer) FlushAll(ctx context.Context) error {
	return s.wait(ctx, func(w *write) bool { return !w.trails() })
}

// Wait returns when all stands.
func (s *writer) Wait(ctx context.Context) error {
	return s.wait(ctx, func(*write) bool { return true })
}

func (s *writer) wait(ctx context.Context, which func(*write) bool) error {
	if err := s.trouble(); err != nil {
		return err
	}
	if err := s.await(ctx, which); err != nil {
		return err
	}
	return s.trouble()
}

// await returns when some of the writes stand, or can't.
func (s *writer) await(ctx context.Context, which func(*write) bool) error {
	s.mu.Lock()
	waits := slices.DeleteFunc(slices.Concat(s.open, s.heads), func(w *write) bool { return !which(w) })
	for _, w := range waits {
		s.want(w)
	}
	s.mu.Unlock()
	for _, w := range waits {
		if err := w.stands(ctx); err != nil {
			return err
		}
	}
	return nil
}

// trouble returns what could not be written, once.
func (s *writer) trouble() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	err := s.failed
	s.failed = nil
	return err
}

// Do does something beside its caller that nothing depends on. Only Wait waits for it.
func (s *writer) Do(do func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	w := &write{kind: Listed, done: make(chan struct{})}
	s.open = append(s.open, w)
	go func() {
		defer close(w.done)
		do()
		s.ended(w, "", nil)
	}()
}

// Leave returns when all stands, and leaves a run to another process.
func (s *writer) Leave(ctx context.Context, run string) error {
	if err := s.Wait(ctx); err != nil {
		return err
	}
	s.mu.Lock()
	s.lost[run] = true
	s.mu.Unlock()
	if s.Lost != nil {
		s.Lost(run)
	}
	return nil
}

// Apart says that a run has ended on which nothing depends: what else this process does no longer waits for it.
func (s *writer) Apart(run string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.apart[run] = true
	for _, w := range slices.Concat(s.open, s.heads) {
		w.apart = w.apart || w.run == run
	}
}

// Get implements objectstore.Store. It returns what stands when this process's own writes to the object do, or what it knows to stand.
func (s *Store) Get(ctx context.Context, key string) (objectstore.Object, error) {
	if k, ok, err := s.stands(ctx, key, glance); ok || err != nil {
		return k, err
	}
	asked := s.wall()
	o, err := s.Store.Get(ctx, key)
	s.learn(key, asked, &o, err)
	return o, err
}

// Head implements objectstore.Store, as Get does. It is how one asks whether what was read still stands, so a glance does not answer it.
func (s *Store) Head(ctx context.Context, key string) (objectstore.Info, error) {
	if k, ok, err := s.stands(ctx, key, 0); ok || err != nil {
		return k.Info, err
	}
	return s.Store.Head(ctx, key)
}

// stands returns an object that this process knows to stand. Else it returns once its own writes to it do.
func (s *Store) stands(ctx context.Context, key string, age time.Duration) (o objectstore.Object, known bool, err error) {
	if err := ctx.Err(); err != nil {
		return o, false, err
	}
	if k, ok := s.knows(key, age); ok {
		o, err = k.answer()
		return o, true, err
	}
	if kind, _ := s.kind(key); kind != Listed {
		s.hurry()
	}
	return o, false, s.await(ctx, func(w *write) bool { return w.key == key })
}

// hurry has heads written while their owner waits for something else.
func (s *writer) hurry() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, h := range s.heads {
		s.makeDue(h)
	}
}

// List implements objectstore.Store.
func (s *Store) List(ctx context.Context, prefix string) ([]objectstore.Info, error) {
	kind, run := s.kind(prefix)
	s.mu.Lock()
	if kind == Private && !s.carried[run].IsZero() && !s.lost[run] && !s.private[run] {
		s.mu.Unlock()
		return nil, ctx.Err() // nobody else could have written any
	}
	gone := map[string]bool{}
	for _, w := range s.open {
		if w.removes {
			gone[w.key] = true
		}
	}
	s.mu.Unlock()
	if err := s.await(ctx, func(w *write) bool { return strings.HasPrefix(w.key, prefix) && !gone[w.key] }); err != nil {
		return nil, err
	}
	list, err := s.Store.List(ctx, prefix)
	return slices.DeleteFunc(list, func(i objectstore.Info) bool { return gone[i.Key] }), err
}
