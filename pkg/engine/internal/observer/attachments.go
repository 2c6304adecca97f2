package observer

import (
	"context"
	"errors"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/plan/drift"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Attachments caches the policies, rules and subscriptions that the stacks of an account attach to resources. Finding them means reading
// the state of every stack, so that happens only when something looks like drift. It is safe for concurrent use.
type Attachments struct {
	// Visit calls visit for each resource that the stacks of an account own. complete is false if a state can't be read.
	Visit func(ctx context.Context, account string, visit func(workingstate.Owner, *state.Resource)) (complete bool, err error)

	mu        sync.Mutex
	byAccount map[string]func() (byTarget, error)
}

// byTarget has the attachments by the physical ID of the resource that they modify.
type byTarget map[string][]*state.Resource

func (a *Attachments) to(ctx context.Context, account, physicalID string) ([]*state.Resource, error) {
	found, err := a.searchOf(ctx, account)()
	return found[physicalID], err
}

func (a *Attachments) searchOf(ctx context.Context, account string) func() (byTarget, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.byAccount == nil {
		a.byAccount = map[string]func() (byTarget, error){}
	}
	if a.byAccount[account] == nil {
		a.byAccount[account] = lazy.Shared(func() (byTarget, error) { return a.search(ctx, account) })
	}
	return a.byAccount[account]
}

func (a *Attachments) search(ctx context.Context, account string) (byTarget, error) {
	found := byTarget{}
	complete, err := a.Visit(ctx, account, func(_ workingstate.Owner, r *state.Resource) {
		for _, target := range drift.AttachedTo(r) {
			found[target] = append(found[target], r)
		}
	})
	if err == nil && !complete {
		err = errors.New("its attachments may belong to a stack whose state can't be read")
	}
	return found, err
}
