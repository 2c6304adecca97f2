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

	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// A write that meets another process's is decided again on what that one has left, at most attempts times; the waits
// before grow from firstWait to sixty-four times as much.
const (
	attempts  = 20
	firstWait = 20 * time.Millisecond
	waitSteps = 6
	// gatherStep is how often it is looked whether all have come who are about to.
	gatherStep = 2 * time.Millisecond
)

// change is one call's change to a run's object. It changes doc, refuses with an error of the contract and then leaves
// doc alone, or says that doc has it already: the answer to an earlier write was lost. It may be asked again, about
// another doc.
type change func(doc *runDocument) (done bool, err error)

// desk is where the changes of this process to one run are handed in. One of those who wait writes for all.
type desk struct {
	store *Store
	runID string
	// turn holds a token while somebody writes.
	turn chan struct{}
	// doc and etag are what the run's object was when this process last wrote or read it; etag "" is unknown. They
	// belong to whoever holds the turn.
	doc  runDocument
	etag string

	mu    sync.Mutex
	queue []*handed
	// coming counts those who are about to hand something in, and took is how long the last write has taken.
	coming int
	took   time.Duration
}

// handed is a change that waits, and its answer.
type handed struct {
	change change
	ctx    context.Context
	answer chan error // of capacity 1
}

func (s *Store) desk(runID string) *desk {
	s.mu.Lock()
	defer s.mu.Unlock()
	d, ok := s.desks[runID]
	if !ok {
		if s.desks == nil {
			s.desks = map[string]*desk{}
		}
		d = &desk{store: s, runID: runID, turn: make(chan struct{}, 1)}
		s.desks[runID] = d
	}
	return d
}

// begin puts down what this process has just made of a run. etag "" is unknown.
func (d *desk) begin(doc runDocument, etag string) {
	d.turn <- struct{}{}
	defer func() { <-d.turn }()
	if d.etag == "" {
		d.doc, d.etag = doc, etag
	}
}

// dismiss forgets the desk of a run that is closed. Who still has it goes on with it, and meets the next one as
// another process would.
func (s *Store) dismiss(runID string) {
	if _, ok := s.Objects.(ahead); ok {
		return // its last change is still to be written
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.desks, runID)
}

// hand makes a change and returns once it is stored or refused. When ctx ends first, it may be either. arrived is called when the
// change is in the queue.
func (d *desk) hand(ctx context.Context, arrived func(), c change) error {
	if ours, err := d.amend(ctx, c); ours {
		return err
	}
	h := &handed{change: c, ctx: ctx, answer: make(chan error, 1)}
	d.mu.Lock()
	d.queue = append(d.queue, h)
	d.mu.Unlock()
	arrived()
	select {
	case err, answered := <-h.answer:
		return known(err, answered)
	case <-ctx.Done():
		return ctx.Err()
	case d.turn <- struct{}{}:
	}
	defer func() { <-d.turn }()
	d.gather(ctx)
	d.mu.Lock()
	batch := d.queue
	d.queue = nil
	d.mu.Unlock()
	if len(batch) > 0 {
		// The others of the batch have contexts of their own: this one's end is not theirs.
		d.write(context.WithoutCancel(ctx), batch)
	}
	err, answered := <-h.answer
	return known(err, answered)
}

// known is an answer. Where there is none, the process has died in the call of whoever wrote for all.
func known(err error, answered bool) error {
	if !answered {
		runtime.Goexit()
	}
	return err
}

// ahead is a store that lets this process go on while its own objects are written (package objectstore/behind).
type ahead interface {
	Amend(ctx context.Context, key string, change func() error, render func() ([]byte, error)) (ours bool, err error)
	Flush(ctx context.Context) error
}

// amend makes a change to a run that this process has made and nobody else has written to, and leaves it to the store to write it.
func (d *desk) amend(ctx context.Context, c change) (ours bool, err error) {
	a, ok := d.store.Objects.(ahead)
	if !ok {
		return false, nil
	}
	return a.Amend(ctx, runKey(d.runID), func() error {
		_, err := c(&d.doc)
		return err
	}, func() ([]byte, error) { return documents.Encode(d.doc) })
}

// handStanding is hand for a change that others must meet before the caller goes on.
func (d *desk) handStanding(ctx context.Context, arrived func(), c change) error {
	if err := d.hand(ctx, arrived, c); err != nil {
		return err
	}
	a, ok := d.store.Objects.(ahead)
	if !ok {
		return nil
	}
	err := a.Flush(ctx)
	if err != nil {
		// Where somebody else has written to the run, what stands there decides.
		err = errors.Join(d.hand(ctx, arrived, c), err)
	}
	return err
}

// expect notes that somebody is about to hand something in, until arrive is called.
func (d *desk) expect() (arrive func()) {
	d.count(1)
	return sync.OnceFunc(func() { d.count(-1) })
}

func (d *desk) count(n int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.coming += n
}

// gather waits for those who are about to hand something in, for a quarter of the time that a write takes at most: who comes after
// it has begun waits for the whole of it, and for another one.
func (d *desk) gather(ctx context.Context) {
	for waited := time.Duration(0); ; waited += gatherStep {
		d.mu.Lock()
		enough := d.coming == 0 || waited >= d.took/4
		d.mu.Unlock()
		if enough || d.store.clock().Sleep(ctx, gatherStep) != nil {
			return
		}
	}
}

// write decides a batch and answers all of it.
func (d *desk) write(ctx context.Context, batch []*handed) {
	defer func(all []*handed) {
		for _, h := range all {
			close(h.answer)
		}
	}(batch)
	for n := 0; len(batch) > 0; n++ {
		fresh := d.etag == ""
		if fresh {
			doc, etag, err := d.store.read(ctx, d.runID)
			if err != nil {
				answer(batch, err)
				return
			}
			d.doc, d.etag = doc, etag
		}
		next := d.doc
		next.Ops = maps.Clone(d.doc.Ops)
		var accepted []*handed
		refused := map[*handed]error{}
		for _, h := range batch {
			done, err := false, h.ctx.Err() // what nobody waits for any more is not begun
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
			// They may have read what somebody else has written since this process has.
			d.etag = ""
			continue
		}
		for h, err := range refused {
			h.answer <- err
		}
		if batch = accepted; len(batch) == 0 {
			return
		}
		body, err := documents.Encode(next)
		if err != nil {
			answer(batch, err)
			return
		}
		began := d.store.clock().Now()
		etag, err := d.store.Objects.Put(ctx, runKey(d.runID), body, objectstore.Condition{IfMatch: d.etag})
		d.timed(d.store.clock().Now().Sub(began))
		switch {
		case err == nil:
			d.doc, d.etag = next, etag
			answer(batch, nil)
			return
		case !errors.Is(err, objectstore.ErrPrecondition):
			d.etag = ""
			if errors.Is(err, objectstore.ErrNotFound) {
				err = runlog.ErrNotFound
			}
			answer(batch, err)
			return
		case n == attempts-1:
			d.etag = ""
			answer(batch, fmt.Errorf("somebody else wrote first, %d times in a row: %w", attempts, err))
			return
		}
		d.etag = ""
		wait := firstWait << min(n, waitSteps)
		// The body has this write's random mark, so competing writers wait for different times.
		jitter := time.Duration(crc32.ChecksumIEEE(body)) % (wait / 2)
		if err := d.store.clock().Sleep(ctx, wait/2+jitter); err != nil {
			answer(batch, err)
			return
		}
	}
}

func (d *desk) timed(took time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.took = took
}

func answer(batch []*handed, err error) {
	for _, h := range slices.Clone(batch) {
		h.answer <- err
	}
}
