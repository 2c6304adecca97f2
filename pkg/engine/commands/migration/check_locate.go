package migration

import (
	"context"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/commands/draft"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/backoff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// readRetries limits the attempts to read a resource while its service throttles or fails.
var readRetries = backoff.Policy{First: time.Second, Step: time.Second, Attempts: 6, Interrupted: backoff.LastError}

// prepare implements draft.Builder.Prepare. It reads a resource that CloudFormation has created, unless an earlier draft has read it.
func (c *checker) prepare(ctx context.Context, d *draft.Stack, want *draft.Resource) {
	q, err := c.Search(ctx, d, want)
	c.mu.Lock()
	c.searches[want] = q
	c.mu.Unlock()
	want.Live = c.live[address{d.Name, want.LogicalID}]
	want.LiveErr = err
	if want.Live != nil || err != nil {
		return
	}
	want.Live, want.LiveErr = c.retried(ctx, func() (*provider.Snapshot, error) {
		if f, err := q.ByName(ctx, q.Derived()); f != nil || err != nil {
			return f, err
		}
		return q.Selected(ctx, tasks.Selector{Name: c.ids[d.Name][want.LogicalID]})
	})
}

// retried repeats a read while it fails with a transient error.
func (c *checker) retried(ctx context.Context, read func() (*provider.Snapshot, error)) (f *provider.Snapshot, err error) {
	isTransient := func(err error) bool {
		_, transient := runstore.AsDiagnostics(err)
		return transient != nil
	}
	err = readRetries.Retry(ctx, c.Session.Clock, isTransient, func() (err error) {
		f, err = read()
		return err
	})
	return f, err
}
