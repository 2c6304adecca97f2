package board

import (
	"context"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/engine/freeze"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
)

// appsAtOnce limits for how many apps the events are read concurrently.
const appsAtOnce = 16

// Viewer is the caller for whom a board is read. The zero value sees every stack, and no freeze binds it.
type Viewer struct {
	// Covers reports whether the caller may see a stack. If it is nil, the caller sees all stacks.
	Covers func(addrs.StackRef) bool
	// Principal is the caller's aws:userid.
	Principal string
	// Freezes are those of the admission policy.
	Freezes freeze.List
	// Paused reports whether the process of an open rollout has exited. It is nil for a control plane.
	Paused func(ctx context.Context, id string) (bool, error)
}

// Sees reports whether the caller may see a stack.
func (v Viewer) Sees(stack addrs.StackRef) bool { return v.Covers == nil || v.Covers(stack) }

// Source is what a board is built from.
type Source struct {
	Viewer
	Log eventlog.Log
	// Versions are the deployed versions of the stacks that the caller may see.
	Versions []versions.Deployed
	// Open has the specs of the rollouts that have not ended.
	Open []*spec.Order
	// RetryTime is how long after its end a rollout can be retried.
	RetryTime time.Duration
	Now       time.Time
}

// Read builds the board. It reads no index of the table of runs, which the rollout function may not query.
func Read(ctx context.Context, src Source) (Board, error) {
	entries, err := src.Log.Index(ctx)
	if err != nil {
		return Board{}, fmt.Errorf("listing the rollouts: %w", err)
	}

	r := newReader(src, entries)
	apps := r.apps(entries)
	var reading errgroup.Group
	reading.SetLimit(appsAtOnce)
	for _, a := range apps {
		reading.Go(func() error { return r.readRollouts(ctx, a) })
	}
	if err := reading.Wait(); err != nil {
		return Board{}, err
	}
	return r.board(apps), nil
}

// reader builds one board.
type reader struct {
	Source
	open map[string]*spec.Order
	// entries has the index's entries by their rollouts' IDs.
	entries map[string]indexed
}

// indexed is an entry of the index. A newer rollout has a greater rank, and the lowest is 1.
type indexed struct {
	eventlog.Entry
	rank int
}

func newReader(src Source, entries []eventlog.Entry) *reader {
	r := &reader{Source: src, open: map[string]*spec.Order{}, entries: map[string]indexed{}}
	for _, o := range src.Open {
		r.open[o.ID] = o
	}
	for i, e := range entries {
		if o := r.open[e.ID]; o != nil && e.Environments == nil { // Release 0.10.0 or an earlier one has written the entry.
			e.Environments = eventlog.Environments(o)
			if o.Revert == nil {
				e.Version = o.Version()
			}
		}
		r.entries[e.ID] = indexed{Entry: e, rank: len(entries) - i}
	}
	return r
}

// followed is a rollout whose events have been read.
type followed struct {
	eventlog.Entry
	summary eventlog.Summary
	events  []eventlog.Event
	// runs has the runs of the current step or revert. For is empty if a run does not wait.
	runs []eventlog.RunWait
}

// isRevert reports whether `slipway rollout revert` has started a rollout. Any other rollout with stacks has a version.
func isRevert(e eventlog.Entry) bool { return e.Version == "" }

// readRollouts reads an app's open rollouts, its newest version's rollout that has ended, and the newest revert since that one.
func (r *reader) readRollouts(ctx context.Context, a *app) error {
	hasEnded := false
	hasRevert := false
	for _, e := range a.entries {
		outdated := hasEnded || (hasRevert && isRevert(e))
		if outdated && r.open[e.ID] == nil {
			continue
		}

		f, err := r.follow(ctx, e)
		if err != nil {
			return fmt.Errorf("reading rollout %s: %w", e.ID, err)
		}
		if len(f.events) == 0 { // Its events are not visible yet, or they have expired, and so have those of the older rollouts.
			hasEnded = hasEnded || r.open[e.ID] == nil
			continue
		}
		if outdated && f.summary.Over() { // It stays among the open ones until its events are delivered.
			continue
		}

		a.rollouts = slices.Insert(a.rollouts, 0, f)
		if f.summary.Over() {
			hasRevert = true
			hasEnded = !isRevert(e)
		}
	}
	return nil
}

func (r *reader) follow(ctx context.Context, e eventlog.Entry) (f followed, err error) {
	f.Entry = e
	if f.events, err = r.Log.Events(ctx, e.ID, 0); err != nil {
		return f, err
	}
	f.summary.Add(f.events...)
	f.summary.Expire(r.Now)
	if f.summary.Status != eventlog.Running {
		return f, nil
	}

	if r.Paused != nil {
		if f.summary.Paused, err = r.Paused(ctx, e.ID); err != nil {
			return f, err
		}
	}
	f.runs, err = r.Log.CurrentRuns(ctx, f.events)
	return f, err
}
