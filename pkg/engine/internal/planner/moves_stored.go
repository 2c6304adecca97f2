package planner

import (
	"context"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
)

// storedMoves reads and indexes the history and the state of each outermost stack once. It is safe for concurrent use.
type storedMoves struct {
	bucket    stackstate.Bucket
	mu        sync.Mutex
	histories map[addrs.StackRef]func() (indexedHistory, error)
	states    map[addrs.StackRef]func() (indexedState, error)
}

type indexedHistory struct {
	moves.History
	departures moves.Departures
}

// indexedState has the resources of a stack and its nested stacks. entries has them by their stack and logical ID.
type indexedState struct {
	list    []moves.Resource
	entries map[string]map[string]*state.Resource
}

func newStoredMoves(bucket stackstate.Bucket) *storedMoves {
	return &storedMoves{
		bucket: bucket, histories: map[addrs.StackRef]func() (indexedHistory, error){}, states: map[addrs.StackRef]func() (indexedState, error){},
	}
}

func readOnce[T any](mu *sync.Mutex, reads map[addrs.StackRef]func() (T, error), stack addrs.StackRef, read func() (T, error)) (T, error) {
	mu.Lock()
	if reads[stack] == nil {
		reads[stack] = lazy.Shared(read)
	}
	once := reads[stack]
	mu.Unlock()
	return once()
}

func (s *storedMoves) history(ctx context.Context, stack addrs.StackRef) (indexedHistory, error) {
	return readOnce(&s.mu, s.histories, stack, func() (indexedHistory, error) {
		h, err := s.bucket.Moves(ctx, stack)
		return indexedHistory{History: h, departures: h.Departures()}, err
	})
}

func (s *storedMoves) state(ctx context.Context, stack addrs.StackRef) (indexedState, error) {
	return readOnce(&s.mu, s.states, stack, func() (indexedState, error) {
		list, entries, err := stackgroup.Addresses(ctx, s.bucket, stack)
		indexed := indexedState{list: list, entries: map[string]map[string]*state.Resource{}}
		for _, r := range list {
			if indexed.entries[r.Stack] == nil {
				indexed.entries[r.Stack] = map[string]*state.Resource{}
			}
			indexed.entries[r.Stack][r.LogicalID] = entries[r.String()]
		}
		return indexed, err
	})
}

// entry returns what the state has at an address, or nil if that is nothing of the resource's type.
func (s indexedState) entry(at moves.Resource) *state.Resource {
	if r := s.entries[at.Stack][at.LogicalID]; r != nil && r.ResourceType == at.Type {
		return r
	}
	return nil
}

func (s indexedState) risksData(r moves.Resource) bool {
	return planrisk.RemovalRisksData(s.entries[r.Stack], r.LogicalID)
}

func addressSet(list []moves.Resource) map[string]bool {
	return collections.Set(collections.Map(list, moves.Resource.String))
}

// outermostOf returns the outermost stack of a resource in the account and region of another stack.
func outermostOf(place addrs.StackRef, r moves.Resource) addrs.StackRef {
	place.Name = state.OutermostStack(r.Stack)
	return place
}

// plansByStack returns the plans of the outermost stacks.
func (d *deployment) plansByStack() map[addrs.StackRef]*Stack {
	plans := map[addrs.StackRef]*Stack{}
	for _, p := range d.plans {
		plans[p.ref()] = p
	}
	return plans
}
