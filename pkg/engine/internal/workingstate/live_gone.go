package workingstate

import (
	"context"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
)

const (
	// goneTimeout limits a search for deleted resources, which only improves a message.
	goneTimeout = 15 * time.Second
	// goneConcurrency is how many resources it reads at once.
	goneConcurrency = 16
)

// FindDeleted returns the resources that no longer exist, sorted by logical ID. It reads the suspects, and then the dependencies and the
// dependents of each deleted one, because AWS deletes a resource's parts with it. One command can then remove them all from the state.
//
// Only a read of the resource itself counts as proof. A resource whose read fails is left out.
func (reader LiveReader) FindDeleted(
	ctx context.Context, stack addrs.StackRef, resources map[string]*state.Resource, types schema.Registered, suspects []string,
) []tasks.Finding {
	return reader.findDeleted(ctx, stack, resources, types, map[string]bool{}, suspects)
}

// WithDeletedNeighbours is FindDeleted for resources that a read has already found deleted.
func (reader LiveReader) WithDeletedNeighbours(
	ctx context.Context, stack addrs.StackRef, resources map[string]*state.Resource, types schema.Registered, deleted []string,
) []tasks.Finding {
	var suspects []string
	for _, id := range deleted {
		suspects = append(suspects, neighbours(resources, id)...)
	}
	return reader.findDeleted(ctx, stack, resources, types, collections.Set(deleted), suspects)
}

// findDeleted adds the results of its reads to isGone, and reads no resource that is already there.
func (reader LiveReader) findDeleted(
	ctx context.Context, stack addrs.StackRef, resources map[string]*state.Resource, types schema.Registered, isGone map[string]bool, suspects []string,
) (deleted []tasks.Finding) {
	ctx, cancel := context.WithTimeout(ctx, goneTimeout)
	defer cancel()
	for len(suspects) > 0 {
		suspects = slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(suspects))), func(id string) bool {
			_, read := isGone[id]
			r := resources[id]
			return read || r == nil || provider.IsCustom(r.ResourceType) || resourcetype.IsStack(r.ResourceType)
		})
		errs := make([]error, len(suspects))
		var reads errgroup.Group
		reads.SetLimit(goneConcurrency)
		for i, id := range suspects {
			reads.Go(func() error {
				_, errs[i] = reader.Read(ctx, stack, resources[id], provider.Request{LogicalID: id, Registered: types[resources[id].ResourceType]})
				return nil
			})
		}
		_ = reads.Wait() // errs has the errors.
		var next []string
		for i, id := range suspects {
			isGone[id] = provider.IsNotFound(errs[i])
			if isGone[id] {
				next = append(next, neighbours(resources, id)...)
			}
		}
		suspects = next
	}
	for _, id := range slices.Sorted(maps.Keys(isGone)) {
		if isGone[id] {
			r := resources[id]
			deleted = append(deleted, tasks.Finding{LogicalID: id, Type: r.ResourceType, PhysicalID: r.PhysicalID, Status: tasks.Deleted})
		}
	}
	return deleted
}

// neighbours returns the dependencies and the dependents of a resource.
func neighbours(resources map[string]*state.Resource, id string) []string {
	ids := slices.Clone(resources[id].Dependencies)
	for other, r := range resources {
		if slices.Contains(r.Dependencies, id) {
			ids = append(ids, other)
		}
	}
	return ids
}
