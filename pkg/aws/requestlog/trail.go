package requestlog

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
)

// maxKept is the length of a Trail. A create makes up to ten calls.
const maxKept = 12

// Trail keeps the last requests of one operation. Equal requests in a row count as one, so that polls don't displace the request that
// began the work. A Trail is safe for concurrent use.
type Trail struct {
	mu       sync.Mutex
	requests []Request
	ended    bool
	written  atomic.Bool
}

// Continue returns a Trail that begins with the requests that an earlier invocation has stored.
func Continue(earlier []Request) *Trail { return &Trail{requests: slices.Clone(earlier)} }

type trailKey struct{}

// In returns a context whose requests are added to the Trail.
func (t *Trail) In(ctx context.Context) context.Context { return context.WithValue(ctx, trailKey{}, t) }

func trailOf(ctx context.Context) *Trail {
	t, _ := ctx.Value(trailKey{}).(*Trail)
	return t
}

// Requests returns the requests, the oldest first.
func (t *Trail) Requests() []Request {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clone(t.requests)
}

// End makes the Trail ignore further requests.
func (t *Trail) End() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.ended = true
}

func (t *Trail) add(r Request) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.ended {
		return
	}
	if n := len(t.requests); n > 0 && alike(t.requests[n-1], r) {
		r.Repeats = t.requests[n-1].Repeats + 1
		t.requests = t.requests[:n-1]
	}
	t.requests = append(t.requests[max(len(t.requests)-maxKept+1, 0):], r)
}

func alike(a, b Request) bool {
	return a.Service == b.Service && a.Operation == b.Operation && a.Status == b.Status && a.Code == b.Code
}
