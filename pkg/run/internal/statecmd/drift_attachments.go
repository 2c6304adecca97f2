package statecmd

import (
	"context"
	"errors"
	"sync"

	"github.com/slipway-cdk/slipway/internal/core/drift"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// attachments caches the policies, rules and subscriptions that the stacks of an account attach to resources. Finding them means reading
// the state of every stack, so that happens only when something looks like drift. It is safe for concurrent use.
type attachments struct {
	mu        sync.Mutex
	byAccount map[string]attached
}

type attached struct {
	byTarget map[string][]*state.Resource
	err      error
}

func (a *attachments) to(ctx context.Context, s *Session, account, physicalID string) ([]*state.Resource, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	found, read := a.byAccount[account]
	if !read {
		found.byTarget = map[string][]*state.Resource{}
		complete, err := s.VisitOwned(ctx, account, func(_ OwnedResource, r *state.Resource) {
			for _, target := range drift.AttachedTo(r) {
				found.byTarget[target] = append(found.byTarget[target], r)
			}
		})
		if found.err = err; err == nil && !complete {
			found.err = errors.New("its attachments may belong to a stack whose state can't be read")
		}
		if a.byAccount == nil {
			a.byAccount = map[string]attached{}
		}
		a.byAccount[account] = found
	}
	return found.byTarget[physicalID], found.err
}
