package state

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/ahead"
)

// AheadOfPlan prefetches the files that the planner reads for a stack. It does nothing if the store can't prefetch.
func (s *Store) AheadOfPlan(ctx context.Context, stack, region string) context.Context {
	keys := append(s.stateKeys(stack, region), s.JournalKey(stack, region), s.pendingMovesKey(), s.instanceKey(stack, region))
	if s.usesRegistry() {
		keys = append(keys, registryKey(stack, region))
	}
	return ahead.Read(ctx, s.Objects, keys...)
}

// AheadOfRedeploy is AheadOfPlan without the files that only the first deploy of a stack reads.
func (s *Store) AheadOfRedeploy(ctx context.Context, stack, region string) context.Context {
	return ahead.Read(ctx, s.Objects, append(s.stateKeys(stack, region), s.JournalKey(stack, region), s.pendingMovesKey())...)
}

// AheadOfWork prefetches a stack's lock file, and the state files that each step of a deploy reads while it holds the lock.
func (s *Store) AheadOfWork(ctx context.Context, stack, region string) context.Context {
	return ahead.Read(ctx, s.Objects, append(s.stateKeys(stack, region), s.LockKey(stack, region))...)
}

// AheadOfMore prefetches a stack's lock file and the ETag of its state file. Use it in a later step of a deploy, when the state is already
// cached. The ETag is enough to check that the cached copy is current.
func (s *Store) AheadOfMore(ctx context.Context, stack, region string) context.Context {
	return ahead.Look(ahead.Read(ctx, s.Objects, s.LockKey(stack, region)), s.Objects, s.StateKey(stack, region))
}

// AheadOfEnd prefetches the files that a deploy needs only when it ends. These are the stack's list of changes to roll back, the stack's
// list of past runs, and the index of exports in the region where the command runs.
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
