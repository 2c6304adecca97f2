// Package pace rate-limits a provider with token buckets. A process shares one bucket per account, region, service and kind of call.
// When the service throttles a request, the bucket lowers its rate at once and then raises it slowly (additive increase, multiplicative
// decrease: https://en.wikipedia.org/wiki/Additive_increase/multiplicative_decrease). A wave thus converges on the rate that the
// service accepts instead of being throttled repeatedly.
//
// The planner limits the combined rate of several processes (plan.Pace).
package pace

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// The bounds of a bucket's rate, in calls per second. A bucket has no limit until the service throttles a call. The limit is lifted again
// once the rate has recovered to maxRate. minRate keeps a run going under heavy throttling.
const (
	maxRate = 40
	minRate = 0.5
	// firstThrottledRate is the rate after the first throttling error, when the service's limit is still unknown.
	firstThrottledRate = 5
	// throttleCooldown is how long a bucket ignores throttling errors after it has lowered its rate. Those errors come from calls that were sent at
	// the old rate.
	throttleCooldown = time.Second
	// MaxWait is the longest that a call waits for the rate limiter. A process holds a time-limited lock (a lease) on each operation that
	// it performs, and must finish before the lease expires. The lease includes spare time, and MaxWait is much shorter than that.
	MaxWait = 10 * time.Second
)

// CodeHeldBack is the error code for a call that was not sent because it would have waited longer than MaxWait for the rate limiter. The
// error has KindThrottled. Its Undecided field is true, so the call is retried with the same client token. Its RetryAfter says when the
// rate limiter will allow the call.
const CodeHeldBack = "HeldBack"

// Buckets are the token buckets of one process. The zero value with a Clock is ready to use, and safe for concurrent
// use.
type Buckets struct {
	Clock clock.Clock

	mu      sync.Mutex
	buckets map[bucketKey]*bucket
}

// bucketKey identifies a bucket. AWS limits calls by account, region and service, and counts reads and writes separately.
type bucketKey struct {
	account, region, service string
	reads                    bool
}

type bucket struct {
	limiter   *rate.Limiter
	loweredAt time.Time // loweredAt is when the rate was last lowered, or zero if it never was.
}

// Wrap returns a provider whose calls are rate-limited by the buckets.
func (b *Buckets) Wrap(p provider.Provider) provider.Provider { return &paced{next: p, buckets: b} }

// Service returns the service part of a resource type, such as "SQS" for "AWS::SQS::Queue".
func Service(typeName string) string {
	parts := strings.Split(typeName, "::")
	if len(parts) < 3 {
		return typeName
	}
	return parts[1]
}

// bucket returns the token bucket for a key, and creates it on first use. The caller holds the mutex.
func (b *Buckets) bucket(l bucketKey) *bucket {
	if b.buckets == nil {
		b.buckets = map[bucketKey]*bucket{}
	}
	if b.buckets[l] == nil {
		b.buckets[l] = &bucket{limiter: rate.NewLimiter(rate.Inf, 1)}
	}
	return b.buckets[l]
}

// wait reserves a token and waits for it. If that would take longer than MaxWait, it fails without reserving one.
func (b *Buckets) wait(ctx context.Context, l bucketKey) error {
	b.mu.Lock()
	now := b.Clock.Now()
	turn := b.bucket(l).limiter.ReserveN(now, 1)
	delay := turn.DelayFrom(now)
	if delay > MaxWait {
		turn.CancelAt(now)
	}
	b.mu.Unlock()
	switch {
	case delay == 0:
		return nil
	case delay > MaxWait:
		return &provider.Error{
			Kind: provider.KindThrottled, Code: CodeHeldBack, RetryAfter: delay, Undecided: true,
			Message: fmt.Sprintf("%s is throttling requests, and other calls to it come first", l.service),
		}
	}
	return b.Clock.Sleep(ctx, delay)
}

// adjustRate adjusts the bucket's rate to the result of a call.
func (b *Buckets) adjustRate(l bucketKey, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	k := b.bucket(l)
	now := b.Clock.Now()
	at := float64(k.limiter.Limit())
	switch {
	case provider.IsThrottled(err):
		if !k.loweredAt.IsZero() && now.Sub(k.loweredAt) < throttleCooldown {
			return
		}
		k.loweredAt = now
		k.limiter.SetLimitAt(now, rate.Limit(max(min(at, 2*firstThrottledRate)/2, minRate)))
	case err == nil && at < maxRate:
		// Each successful call raises the rate r by 1/r. There are r calls in a second, so each second adds about 1 to the rate.
		next := rate.Limit(at + 1/max(at, 1))
		if next >= maxRate {
			next = rate.Inf
		}
		k.limiter.SetLimitAt(now, next)
	}
}

// paced is a rate-limited provider.
type paced struct {
	next    provider.Provider
	buckets *Buckets
}

var _ provider.Provider = (*paced)(nil)

func bucketKeyOf(req provider.Request, reads bool) bucketKey {
	return bucketKey{account: req.Account, region: req.Region, service: Service(req.Type), reads: reads}
}

func (p *paced) call(ctx context.Context, req provider.Request, do func() (provider.Progress, error)) (provider.Progress, error) {
	l := bucketKeyOf(req, false)
	if err := p.buckets.wait(ctx, l); err != nil {
		return provider.Progress{}, err
	}
	out, err := do()
	p.buckets.adjustRate(l, outcome(out, err))
	return out, err
}

// outcome returns the error of a call. If the provider returned no error but is waiting because it was throttled, outcome returns a
// throttling error.
func outcome(out provider.Progress, err error) error {
	if err == nil && out.Throttled {
		return &provider.Error{Kind: provider.KindThrottled}
	}
	return err
}

// Create implements provider.Provider.
func (p *paced) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	return p.call(ctx, req, func() (provider.Progress, error) { return p.next.Create(ctx, req) })
}

// Update implements provider.Provider.
func (p *paced) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	return p.call(ctx, req, func() (provider.Progress, error) { return p.next.Update(ctx, req) })
}

// Delete implements provider.Provider.
func (p *paced) Delete(ctx context.Context, req provider.Request) (provider.Progress, error) {
	return p.call(ctx, req, func() (provider.Progress, error) { return p.next.Delete(ctx, req) })
}

// Poll implements provider.Provider. If the rate limiter would delay the poll for longer than MaxWait, Poll returns h unchanged so that the
// caller polls again later. Returning an error would fail the operation.
// A throttled poll lowers the rate for writes as well as for reads, because the throttled request may have been the write that started the
// operation.
func (p *paced) Poll(ctx context.Context, req provider.Request, h provider.Handle) (provider.Progress, error) {
	if held := p.buckets.wait(ctx, bucketKeyOf(req, true)); held != nil {
		if e, ok := held.(*provider.Error); ok { //nolint:errorlint // Buckets.wait returns this error unwrapped
			return provider.Progress{Handle: &h, RetryAfter: e.RetryAfter, Throttled: true}, nil
		}
		return provider.Progress{}, held
	}
	out, err := p.next.Poll(ctx, req, h)
	result := outcome(out, err)
	if provider.IsThrottled(result) {
		p.buckets.adjustRate(bucketKeyOf(req, false), result)
	}
	p.buckets.adjustRate(bucketKeyOf(req, true), result)
	return out, err
}

// Read implements provider.Provider.
func (p *paced) Read(ctx context.Context, req provider.Request) (provider.Snapshot, error) {
	l := bucketKeyOf(req, true)
	if err := p.buckets.wait(ctx, l); err != nil {
		return provider.Snapshot{}, err
	}
	out, err := p.next.Read(ctx, req)
	p.buckets.adjustRate(l, err)
	return out, err
}
