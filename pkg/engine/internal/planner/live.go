package planner

import (
	"context"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/lib/backoff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// liveRead is the read of a resource that a plan removes.
type liveRead struct {
	// change is the index of the removal in the plan's changes.
	change   int
	resource *state.Resource
	// properties are those that the caller needs, also if the template does not set them. There is at least one.
	properties []string
	// skipTags is true if the caller does not look at the tags.
	skipTags bool
	// found and err are the result. found is not redacted.
	found provider.Snapshot
	err   error
}

// request returns a request that needs no more permissions than the read after a deploy. Without Properties, a provider would also read
// settings that the template never had, as it does for drift detection and imports.
func (r *liveRead) request() provider.Request {
	req := provider.Request{Properties: r.resource.Properties, AlsoRead: r.properties, SkipTags: r.skipTags}
	if len(req.Properties) == 0 {
		req.Properties = map[string]any{r.properties[0]: nil}
	}
	return req
}

// readLive reads resources of the stack concurrently. It repeats a read a few times if AWS is busy, and then keeps the error as its result.
func (c *planning) readLive(ctx context.Context, reads []*liveRead) {
	retries := backoff.Policy{First: time.Second, Attempts: 4, Interrupted: backoff.LastError}
	busy := func(err error) bool { return provider.IsThrottled(err) || provider.IsUnavailable(err) }
	var group errgroup.Group
	group.SetLimit(concurrentLookups)
	for _, r := range reads {
		group.Go(func() error {
			r.err = retries.Retry(ctx, c.Clock, busy, func() (err error) {
				r.found, err = c.Live.Read(ctx, c.stack.StackRef, r.resource, r.request())
				return err
			})
			return nil
		})
	}
	_ = group.Wait() // The reads have the errors.
}
