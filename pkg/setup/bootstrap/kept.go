package bootstrap

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

// retainedStore returns the store that lists the resources left in AWS when a control plane was removed. A later installation reads the
// list and reuses those resources. It could not create new ones, because the retained resources still have the same custom names.
func retainedStore(states *state.Store) *state.Store {
	return &state.Store{Objects: states.Objects, Clock: states.Clock, Prefix: layout.RemovedPlanePrefix}
}

// Remember records which resources a stack will retain. Call it before deleting the stack. If the stack has no state, the previous list is
// kept.
func Remember(ctx context.Context, states *state.Store, stack, region string, now time.Time) error {
	rec, _, err := states.Load(ctx, stack, region)
	if state.IsNotFound(err) {
		return nil
	}
	if err != nil {
		return err
	}
	note := &state.Record{StackName: stack, Region: region, Resources: map[string]*state.Resource{}, Outputs: map[string]any{}}
	for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
		if r := rec.Resources[id]; r.DeletionPolicy == "Retain" || r.DeletionPolicy == "RetainExceptOnCreate" {
			note.Orphans = append(note.Orphans, state.Orphan{LogicalID: id, OrphanedAt: now.UnixMilli(), Resource: r})
		}
	}
	if len(note.Orphans) == 0 {
		return nil
	}
	_, etag, err := retainedStore(states).Load(ctx, stack, region)
	if err != nil && !state.IsNotFound(err) {
		return err
	}
	if _, err := retainedStore(states).Save(ctx, note, etag); err != nil {
		return fmt.Errorf("noting what stack %s will leave: %w", stack, err)
	}
	return nil
}

// Retained returns a stack's retained resources, as recorded by [Remember] before the stack was deleted.
func Retained(ctx context.Context, states *state.Store, stack, region string) ([]state.Orphan, error) {
	note, _, err := retainedStore(states).Load(ctx, stack, region)
	if state.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return note.Orphans, nil
}

// Recall lets a reinstalled stack reuse the resources that it retained when it was deleted. It does nothing if the stack has state.
// Otherwise it creates a state file that lists the retained resources, as saved by [Remember]. The next deploy then adopts those resources.
func Recall(ctx context.Context, states *state.Store, stack, region string) error {
	if _, _, err := states.Load(ctx, stack, region); !state.IsNotFound(err) {
		return err
	}
	note, _, err := retainedStore(states).Load(ctx, stack, region)
	if state.IsNotFound(err) {
		return nil
	}
	if err != nil {
		return err
	}
	if _, err := states.Save(ctx, note, ""); err != nil {
		return fmt.Errorf("restoring the retained resources of an earlier stack %s: %w", stack, err)
	}
	return nil
}
