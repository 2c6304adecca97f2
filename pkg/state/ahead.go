package state

import (
	"context"

	"github.com/slipway-cdk/slipway/internal/model/layout"
	"github.com/slipway-cdk/slipway/pkg/objectstore/ahead"
)

// AheadOfPlan prefetches the files that the planner reads for a stack. It does nothing if the store can't prefetch.
func (s *Store) AheadOfPlan(ctx context.Context, stack, region string) context.Context {
	keys := append(s.stateKeys(stack, region), s.JournalKey(stack, region), s.pendingMovesKey(), s.instanceKey(stack, region))
	if s.usesRegistry() {
		keys = append(keys, registryKey(stack, region))
	}
	return ahead.Read(ctx, s.Objects, keys...)
}

// AheadOfWork prefetches the stack's lock, and the files that a step of a run reads while it holds the lock.
func (s *Store) AheadOfWork(ctx context.Context, stack, region string) context.Context {
	return ahead.Read(ctx, s.Objects, append(s.stateKeys(stack, region), s.LockKey(stack, region))...)
}

// AheadOfMore prefetches the lock and the state's ETag. It is for a step of a run that has already cached the state, and only needs to
// check that the cached copy is current.
func (s *Store) AheadOfMore(ctx context.Context, stack, region string) context.Context {
	return ahead.Look(ahead.Read(ctx, s.Objects, s.LockKey(stack, region)), s.Objects, s.StateKey(stack, region))
}

// AheadOfEnd prefetches the additional files that a run reads when it ends: the rollback journal, the exports index of the command's
// region, and the index of the stack's runs.
func (s *Store) AheadOfEnd(ctx context.Context, commandRegion, stack, region string) context.Context {
	return ahead.Read(ctx, s.Objects, s.JournalKey(stack, region), s.ExportsKey(commandRegion), s.stackKey(stack, region, layout.DeploymentIndex))
}

// AheadOfIdle prefetches for a deploy that expects no changes. It fetches the state's ETag, and the files that a run reads when it ends
// (see AheadOfEnd).
func (s *Store) AheadOfIdle(ctx context.Context, commandRegion, stack, region string) context.Context {
	return ahead.Look(s.AheadOfEnd(ctx, commandRegion, stack, region), s.Objects, s.StateKey(stack, region))
}

func (s *Store) stateKeys(stack, region string) []string {
	return []string{s.StateKey(stack, region), s.legacyStateKey(stack), s.SidecarKey(stack, region)}
}
