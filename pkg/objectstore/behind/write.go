package behind

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/objectstore"
)

const (
	// tries is how often a write is tried that nothing refuses, and firstPause the pause after the first time; it doubles.
	tries = 7
	// grace is how long a head that nobody waits for takes changes after all that it follows has landed.
	grace      = 5 * time.Millisecond
	firstPause = 500 * time.Millisecond
)

// write is one write, or removal. All but done belongs to writer.mu until done is closed.
type write struct {
	key, run string
	kind     Kind
	removes  bool
	body     []byte
	cond     objectstore.Condition
	of       *object
	// render makes the body of a head when that takes no more changes.
	render func() ([]byte, error)
	// due receives the writes that a head follows, once it is a good time to write the head.
	due   chan []*write
	isDue bool
	// unwanted ends when a caller waits for the head, and with it the head's grace period.
	unwanted context.Context
	wanted   context.CancelFunc
	// place is its place in the order, 0 for a head that takes changes. It follows what has a place up to after: of other objects only
	// where it is a head, or the last of something.
	place, after int
	follows      bool
	// told: it is a head with the result of its run, of which the last word tells.
	told bool
	// began is when it was last sent.
	began time.Time
	// apart: nothing but its own run waits for it.
	apart bool

	done chan struct{}
	// answered: the store has answered. Else the process has died in the call.
	answered bool
	err      error
}

// trails: nobody but a later head of its run, or nobody at all, waits for it.
func (w *write) trails() bool {
	return w.kind == Last || w.kind == Listed || w.kind == Own && w.cond.IfMatch != "" || w.removes && w.kind != Lock
}

// needs reports whether a write has to come after an earlier one.
func (w *write) needs(o *write) bool {
	switch {
	case o.key == w.key && o.key != "":
		return true
	case !w.follows, o.removes, o.trails() && (o.kind != Last || w.kind != Head || o.run != w.run):
		return false
	case w.kind == Last && o.run != w.run:
		return false
	case w.kind == Head && o.run != w.run:
		// Of another run a head may say that it has ended, or that it is there.
		return o.kind != Head || o.told || o.cond.IfNoneMatch
	}
	return true
}

// want has a head written without a grace period, because a caller waits for it. The caller holds mu.
func (s *writer) want(w *write) {
	if w.due != nil {
		w.wanted()
		s.makeDue(w)
	}
}

// makeDue has a head written although nobody may wait for it. The caller holds mu, so what the head waits for does not depend on when
// its goroutine runs.
func (s *writer) makeDue(w *write) {
	if !w.isDue {
		w.isDue = true
		w.due <- s.predecessors(w)
	}
}

// stands returns when a write does, or can't.
func (w *write) stands(ctx context.Context) error {
	select {
	case <-w.done:
	case <-ctx.Done():
		return ctx.Err()
	}
	if !w.answered {
		runtime.Goexit() // so has the call that was made for this one
	}
	return nil
}

// follow has a write come after all that was there before. The caller holds mu, here and below.
func (s *writer) follow(w *write) {
	for _, h := range slices.Clone(s.heads) {
		h.told = h.told || w.kind == Last && h.run == w.run
		s.settle(h)
		s.want(h)
	}
	w.after, w.follows = s.order, true
}

// settle fixes what a write is, and its place.
func (s *writer) settle(w *write) {
	if w.render != nil {
		w.body, w.err = w.render()
		w.of.next = nil
		s.heads = slices.DeleteFunc(s.heads, func(h *write) bool { return h == w })
	}
	s.order++
	w.place = s.order
	s.open = append(s.open, w)
	s.latest[w.key] = w
}

// begin has a write made that takes no changes.
func (s *writer) begin(ctx context.Context, w *write) {
	w.done, w.apart = make(chan struct{}), s.apart[w.run]
	if before := s.latest[w.key]; before != nil {
		w.after = max(w.after, before.place)
	}
	s.settle(w)
	go func() {
		defer close(w.done)
		s.carry(context.WithoutCancel(ctx), w)
	}()
}

// carryHead writes a head once somebody wants it, or after a while.
func (s *writer) carryHead(ctx context.Context, w *write) {
	defer close(w.done)
	defer w.wanted()
	waiting, stopWaiting := context.WithCancel(ctx)
	go func() {
		defer func() { // also where the process dies in its sleep
			s.mu.Lock()
			defer s.mu.Unlock()
			s.makeDue(w)
		}()
		_ = s.clock.Sleep(waiting, linger)
	}()
	predecessors := <-w.due
	stopWaiting()
	// Those who come while it waits for others share this write with them.
	outwait(predecessors)
	_ = s.clock.Sleep(w.unwanted, grace) // what its owner has waited for is there, too, and leads to the next change
	s.mu.Lock()
	if w.place == 0 {
		s.settle(w)
	}
	s.mu.Unlock()
	s.carry(ctx, w)
}

// predecessors returns the open writes that a write follows. The caller holds mu.
func (s *writer) predecessors(w *write) []*write {
	if w.after == 0 {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(s.open), func(o *write) bool {
		return o == w || o.place > w.after || o.apart && !w.apart || !w.needs(o)
	})
}

// outwait returns when some writes have ended. Their runs report their errors.
func outwait(writes []*write) {
	for _, w := range writes {
		_ = w.stands(context.Background())
	}
}

// carry makes a write when its time has come.
func (s *writer) carry(ctx context.Context, w *write) {
	s.mu.Lock()
	predecessors := s.predecessors(w)
	s.mu.Unlock()
	outwait(predecessors)
	s.slots <- struct{}{}
	defer func() { <-s.slots }()
	s.mu.Lock()
	err := w.err
	if err == nil && s.lost[w.run] && (w.removes || w.kind == Head || w.kind == Last) {
		err = errLost
	}
	s.mu.Unlock()
	var etag string
	pause := firstPause
	for n := 1; err == nil; n++ {
		if etag, err = s.try(ctx, w); err == nil || errors.Is(err, objectstore.ErrPrecondition) || n == tries {
			break
		}
		if err = s.clock.Sleep(ctx, pause); err != nil {
			break
		}
		pause *= 2
	}
	s.ended(w, etag, err)
}

// errLost: somebody else has written to the run.
var errLost = errors.New("another process has taken the run over")

// try makes a write once.
func (s *writer) try(ctx context.Context, w *write) (etag string, err error) {
	cond := w.cond
	if w.of != nil && !cond.IfNoneMatch {
		s.mu.Lock()
		cond.IfMatch = w.of.etag
		s.mu.Unlock()
	}
	if w.removes {
		if err = s.to.Delete(ctx, w.key, cond); errors.Is(err, objectstore.ErrNotFound) || errors.Is(err, objectstore.ErrPrecondition) {
			return "", nil // it is gone, or another's
		}
		return "", err
	}
	w.began = s.wall()
	etag, err = s.to.Put(ctx, w.key, w.body, cond)
	if !errors.Is(err, objectstore.ErrPrecondition) && !errors.Is(err, objectstore.ErrNotFound) {
		return etag, err
	}
	if w.kind == Note || w.kind == Last {
		return "", nil // it is told already
	}
	// It may be this very write, whose answer was lost.
	stands, err := s.to.Get(ctx, w.key)
	switch {
	case err == nil && bytes.Equal(stands.Body, w.body):
		return stands.ETag, nil
	case err == nil || errors.Is(err, objectstore.ErrNotFound):
		return "", fmt.Errorf("writing %s: %w: %w", w.key, errLost, objectstore.ErrPrecondition)
	}
	return "", err
}

// ended notes how a write has ended.
func (s *writer) ended(w *write, etag string, err error) {
	s.mu.Lock()
	s.open = slices.DeleteFunc(s.open, func(o *write) bool { return o == w })
	if s.latest[w.key] == w {
		delete(s.latest, w.key)
	}
	w.answered, w.err = true, err
	first := false
	switch {
	case w.removes:
		// Whoever meets what it has left removes it.
	case err == nil && w.of != nil:
		w.of.etag = etag
		if g := s.guards[w.run]; g != nil && s.ours[w.key] == w.of {
			g.seen = w.began
		}
		if w.kind == Own && !w.cond.IfNoneMatch {
			delete(s.ours, w.key)
		}
	case err != nil && w.kind == Lock:
		s.failed = err
		if s.ours[w.key] == w.of {
			delete(s.guards, w.run)
			delete(s.ours, w.key)
		}
	case err != nil && (w.kind == Own || w.kind == Note):
		// Whoever misses it looks for himself.
	case err != nil:
		first = !s.lost[w.run]
		s.lost[w.run] = true
		if first {
			s.failed = err
		}
	}
	s.mu.Unlock()
	if first && s.Lost != nil {
		s.Lost(w.run)
	}
}
