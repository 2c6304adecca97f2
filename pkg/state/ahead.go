package state

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/objectstore/ahead"
)

// AheadOfPlan asks at once for the files that a plan of a stack reads one after the other, where the store can be asked ahead.
func (s *Store) AheadOfPlan(ctx context.Context, stack, region string) context.Context {
	keys := append(s.recordKeys(stack, region), s.JournalKey(stack, region), s.pendingMovesKey(), s.instanceKey(stack, region))
	if s.usesRegistry() {
		keys = append(keys, registryKey(stack, region))
	}
	return ahead.Read(ctx, s.Objects, keys...)
}

// AheadOfWork does the same for the files that a step of a run reads under the stack's lock, and the lock.
func (s *Store) AheadOfWork(ctx context.Context, stack, region string) context.Context {
	return ahead.Read(ctx, s.Objects, append(s.recordKeys(stack, region), s.LockKey(stack, region))...)
}

// AheadOfMore does the same for a step that remembers the record, and only looks whether it still stands.
func (s *Store) AheadOfMore(ctx context.Context, stack, region string) context.Context {
	return ahead.Look(ahead.Read(ctx, s.Objects, s.LockKey(stack, region)), s.Objects, s.StateKey(stack, region))
}

// AheadOfEnd does the same for what the end of a run reads beside that: the journal, the exports index that the commands of a region
// share, and the list of the stack's runs.
func (s *Store) AheadOfEnd(ctx context.Context, commandRegion, stack, region string) context.Context {
	return ahead.Read(ctx, s.Objects, s.JournalKey(stack, region), s.ExportsKey(commandRegion), s.deploymentsKey(stack, region, "index.json"))
}

// AheadOfIdle does the same for a deploy that expects to write nothing: which record stands, and what its end reads.
func (s *Store) AheadOfIdle(ctx context.Context, commandRegion, stack, region string) context.Context {
	return ahead.Look(s.AheadOfEnd(ctx, commandRegion, stack, region), s.Objects, s.StateKey(stack, region))
}

func (s *Store) recordKeys(stack, region string) []string {
	return []string{s.StateKey(stack, region), s.legacyStateKey(stack), s.SidecarKey(stack, region)}
}
