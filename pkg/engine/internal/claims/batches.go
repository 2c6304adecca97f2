package claims

import (
	"context"
	"slices"
	"sync"
)

// Batches lets the stacks of a deployment that run in one process take their claims with one write, instead of competing for the document.
// The requests that arrive during a write share the next one. That one reads the document only after all of its runs have their locks, just
// as their own writes would.
//
// The zero value is ready to use, and Batches is safe for concurrent use.
type Batches struct {
	mu    sync.Mutex
	lines map[string]*line
}

// line has the requests of one deployment for one document. Batches.mu protects callers and waiting.
type line struct {
	// turn has a token while a caller writes.
	turn    chan struct{}
	callers int
	// waiting has the requests that no write has served yet.
	waiting []*request
}

// join returns once a write has served r. Unless that of another caller does, it calls write with all requests that wait. An error
// concerns only the caller who has written, and the other requests keep waiting.
func (b *Batches) join(ctx context.Context, name string, r *request, write func([]*request) error) error {
	if b == nil {
		return write([]*request{r})
	}
	l := b.enter(name, r)
	defer b.leave(name, l, r)
	select {
	case l.turn <- struct{}{}:
		defer func() { <-l.turn }()
	case <-ctx.Done():
		return ctx.Err()
	}
	b.mu.Lock()
	batch := slices.Clone(l.waiting)
	b.mu.Unlock()
	if !slices.Contains(batch, r) {
		return nil
	}
	if err := write(batch); err != nil {
		b.remove(l, r)
		return err
	}
	b.remove(l, batch...)
	return nil
}

func (b *Batches) enter(name string, r *request) *line {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.lines == nil {
		b.lines = map[string]*line{}
	}
	l := b.lines[name]
	if l == nil {
		l = &line{turn: make(chan struct{}, 1)}
		b.lines[name] = l
	}
	l.callers++
	l.waiting = append(l.waiting, r)
	return l
}

func (b *Batches) remove(l *line, requests ...*request) {
	b.mu.Lock()
	defer b.mu.Unlock()
	l.waiting = slices.DeleteFunc(l.waiting, func(r *request) bool { return slices.Contains(requests, r) })
}

func (b *Batches) leave(name string, l *line, r *request) {
	b.remove(l, r)
	b.mu.Lock()
	defer b.mu.Unlock()
	if l.callers--; l.callers == 0 {
		delete(b.lines, name)
	}
}
