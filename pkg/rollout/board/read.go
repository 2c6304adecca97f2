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
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/state/driftrecord"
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
	// Index has the entries of all rollouts, newest first.
	Index []eventlog.Entry
	// Stacks are the stacks that the caller may see, without those of previews.
	Stacks []deployed.Stack
	// Drift has the known drift of the stacks.
	Drift map[addrs.StackRef]*driftrecord.Record
	// Versions has the version records of those stacks of which no successful deploy is recorded.
	Versions map[addrs.StackRef]*versions.Record
	// Open has the specs of the rollouts that have not ended.
	Open []*spec.Order
	// HeldBack reports whether a freeze would refuse the approval that a rollout itself has requested. It is called only if there are freezes.
	HeldBack func(ctx context.Context, id string) (bool, error)
	// CanRetry reports whether a retry of a failed rollout would be accepted, and would not be stale.
	CanRetry func(ctx context.Context, id string) (bool, error)
	// RetryTime is how long after its end a rollout can be retried.
	RetryTime time.Duration
	Now       time.Time
}

// Read builds the board. It reads no index of the table of runs, which the rollout function may not query.
func Read(ctx context.Context, src Source) (Board, error) {
	r := newReader(src)
	apps := r.apps()

	var reading errgroup.Group
	reading.SetLimit(appsAtOnce)
	for _, a := range apps {
		reading.Go(func() error { return r.readRollouts(ctx, a) })
	}
	if err := reading.Wait(); err != nil {
		return Board{}, err
	}

	b := r.board(apps)
	return b, r.checkRetries(ctx, b)
}

// reader builds one board.
type reader struct {
	Source
	open map[string]bool
	// entries has the index's entries, newest first, and byID finds them.
	entries []*entry
	byID    map[string]*entry
	// newest has the newest rollout of each stack, other than a revert.
	newest map[addrs.StackRef]placed
}

// entry is an entry of the index.
type entry struct {
	eventlog.Entry
	// rank is greater for a newer rollout. The lowest is 1.
	rank int
	// visible has the environments with the stacks that the caller may see.
	visible []eventlog.Environment
	// stacks has the stacks of visible.
	stacks []addrs.StackRef
}

// isRevert reports whether `slipway rollout revert` has started a rollout. Any other rollout with stacks has a version.
func (e *entry) isRevert() bool { return e.Version == "" }

// placed is a stack's environment in a rollout.
type placed struct {
	rollout     *entry
	environment string
}

func newReader(src Source) *reader {
	r := &reader{Source: src, open: map[string]bool{}, byID: map[string]*entry{}, newest: map[addrs.StackRef]placed{}}
	for i, indexed := range src.Index {
		e := &entry{Entry: indexed, rank: len(src.Index) - i}
		r.entries = append(r.entries, e)
		r.byID[e.ID] = e
	}

	for _, o := range src.Open {
		r.open[o.ID] = true
		if e := r.byID[o.ID]; e != nil && e.Environments == nil { // Release 0.10.0 or an earlier one has written the entry.
			e.Environments = eventlog.Environments(o)
			if o.Revert == nil {
				e.Version = o.Version()
			}
		}
	}

	sees := map[addrs.StackRef]bool{}
	hidden := func(stack addrs.StackRef) bool {
		if _, known := sees[stack]; !known {
			sees[stack] = r.Sees(stack)
		}
		return !sees[stack]
	}
	for _, e := range r.entries {
		for _, environment := range e.Environments {
			environment.Stacks = slices.DeleteFunc(slices.Clone(environment.Stacks), hidden)
			e.stacks = append(e.stacks, environment.Stacks...)
			if len(environment.Stacks) > 0 {
				e.visible = append(e.visible, environment)
			}
			for _, stack := range environment.Stacks {
				if _, has := r.newest[stack]; !has && !e.isRevert() {
					r.newest[stack] = placed{e, environment.Name}
				}
			}
		}
	}
	return r
}

// rank is greater for a newer rollout. It is 0 for one that the index does not have.
func (r *reader) rank(id string) int {
	if e := r.byID[id]; e != nil {
		return e.rank
	}
	return 0
}

// followed is a rollout whose events have been read.
type followed struct {
	*entry
	summary eventlog.Summary
	// events has only the first and the last one if the rollout has succeeded.
	events []eventlog.Event
	// runs has the runs of the current step or revert.
	runs []currentRun
	// heldBack is true if a freeze would refuse the approval of its own request.
	heldBack bool
	// outdated is true if a newer version's rollout has ended too. This one then matters only where it has deployed what runs.
	outdated bool
}

// readRollouts reads an app's open rollouts, its newest version's rollout that has ended, and the newest revert since that one. It also
// reads the rollouts that have deployed what runs, because their stage may have failed afterwards.
func (r *reader) readRollouts(ctx context.Context, a *app) error {
	hasEnded := false
	hasRevert := false
	for _, e := range a.entries {
		outdated := (hasEnded || (hasRevert && e.isRevert())) && !hasDeployed(e.ID, a.stacks)
		if outdated && !r.open[e.ID] {
			continue
		}

		f, err := r.follow(ctx, e)
		if err != nil {
			return fmt.Errorf("reading rollout %s: %w", e.ID, err)
		}
		if len(f.events) == 0 { // Its events are not visible yet, or they have expired, and so have those of the older rollouts.
			hasEnded = hasEnded || !r.open[e.ID]
			continue
		}
		if outdated && f.summary.Over() { // It stays among the open ones until its events are delivered.
			continue
		}

		f.outdated = hasEnded && f.summary.Over()
		a.rollouts = slices.Insert(a.rollouts, 0, f)
		if f.summary.Over() {
			hasRevert = true
			hasEnded = hasEnded || !e.isRevert()
		}
	}
	return nil
}

func (r *reader) follow(ctx context.Context, e *entry) (f followed, err error) {
	f.entry = e
	if f.events, err = r.eventsOf(ctx, e); err != nil {
		return f, err
	}
	f.summary.Add(f.events...)
	f.summary.Expire(r.Now)
	if r.Paused != nil && (f.summary.Status == eventlog.Running || f.summary.Status == eventlog.Waiting) {
		if f.summary.Paused, err = r.Paused(ctx, e.ID); err != nil {
			return f, err
		}
	}
	if f.summary.Status == eventlog.Waiting && len(r.Freezes) > 0 {
		f.heldBack, err = r.HeldBack(ctx, e.ID)
	}
	if f.summary.Status != eventlog.Running {
		return f, err
	}

	f.runs, err = r.currentRuns(ctx, f.events)
	return f, err
}

// eventsOf returns a rollout's events, or only the first and the last one if it has succeeded. The index has the first one without its
// steps, which the board needs only if the environments are missing.
func (r *reader) eventsOf(ctx context.Context, e *entry) ([]eventlog.Event, error) {
	if !r.open[e.ID] && e.Environments != nil {
		end, err := r.Log.Success(ctx, e.ID)
		if err != nil {
			return nil, err
		}
		if end != nil {
			return []eventlog.Event{e.Event, *end}, nil
		}
	}
	return r.Log.EventsOrEnds(ctx, e.ID)
}
