package locate

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Several steps of a command each look up the stack that it names. The planes of this file let those steps share one listing. They are not
// for a command that goes on running, such as the console.

// ListingStatesOnce returns a plane that repeats the result of each listing of the state bucket. It is for a command that changes nothing.
func ListingStatesOnce(p Plane) Plane {
	states := *p.States()
	states.Objects = &listedObjects{Store: states.Objects}
	return statesListedOnce{Plane: p, states: &states}
}

type statesListedOnce struct {
	Plane
	states *state.Store
}

// States implements Plane.
func (p statesListedOnce) States() *state.Store { return p.states }

type listedObjects struct {
	objectstore.Store
	listings listings[objectstore.Info]
}

// List implements objectstore.Store.
func (s *listedObjects) List(ctx context.Context, prefix string, bounds objectstore.Bounds) ([]objectstore.Info, error) {
	key := fmt.Sprintf("%q %#v", prefix, bounds)
	return s.listings.get(key, func() ([]objectstore.Info, error) { return s.Store.List(ctx, prefix, bounds) })
}

// ListingRunsOnce returns a plane that lists the runs of each stack's name once, until the command submits a run.
func ListingRunsOnce(p Plane) Plane { return &runsListedOnce{Plane: p} }

type runsListedOnce struct {
	Plane
	listings  listings[runlog.Header]
	submitted atomic.Bool
}

// Submit implements Plane.
func (p *runsListedOnce) Submit(ctx context.Context, asm *assembly.Assembly, stacks []*assembly.Stack, req run.Submission) (string, error) {
	p.submitted.Store(true)
	return p.Plane.Submit(ctx, asm, stacks, req)
}

// Log implements Plane.
func (p *runsListedOnce) Log() runlog.Store { return listedRuns{Store: p.Plane.Log(), of: p} }

type listedRuns struct {
	runlog.Store
	of *runsListedOnce
}

// ListRuns implements runlog.Store.
func (l listedRuns) ListRuns(ctx context.Context, f runlog.Filter) ([]runlog.Header, error) {
	ofStack := f.Stack.Name != "" && f.Limit > 0 && f == runlog.Filter{Stack: f.Stack, Limit: f.Limit}
	if !ofStack || l.of.submitted.Load() {
		return l.Store.ListRuns(ctx, f)
	}

	runs, err := l.of.listings.get(f.Stack.Name, func() ([]runlog.Header, error) {
		return l.Store.ListRuns(ctx, runlog.Filter{Stack: addrs.StackRef{Name: f.Stack.Name}, Limit: ListedRuns})
	})
	if err != nil {
		return nil, err
	}

	complete := len(runs) < ListedRuns
	differs := func(want, have string) bool { return want != "" && want != have }
	runs = slices.DeleteFunc(runs, func(h runlog.Header) bool {
		return differs(f.Stack.Account, h.Stack.Account) || differs(f.Stack.Region, h.Stack.Region)
	})
	if !complete && len(runs) < f.Limit { // The runs of other places have pushed some out.
		return l.Store.ListRuns(ctx, f)
	}
	return runs[:min(len(runs), f.Limit)], nil
}

// listings keeps successful listings by a key. It is safe for concurrent use.
type listings[T any] struct{ byKey sync.Map }

// get returns a copy of the listing with a key. Concurrent calls share one call of list.
func (l *listings[T]) get(key string, list func() ([]T, error)) ([]T, error) {
	shared, _ := l.byKey.LoadOrStore(key, lazy.Shared(list))
	found, err := shared.(func() ([]T, error))()
	if err != nil {
		l.byKey.Delete(key)
	}
	return slices.Clone(found), err
}
