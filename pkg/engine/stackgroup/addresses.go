package stackgroup

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
)

// Addresses reads the resources of an outermost stack and its nested stacks. entries has their entries by moves.Resource.String.
func Addresses(ctx context.Context, states stackstate.Bucket, ref addrs.StackRef) (list []moves.Resource, entries map[string]*state.Resource, err error) {
	stored, err := ReadResources(ctx, states, ref)
	entries = make(map[string]*state.Resource, len(stored))
	for _, r := range stored {
		at := moves.Resource{Stack: ref.Name + r.Nested, LogicalID: r.LogicalID, Type: r.Entry.ResourceType, Path: r.Entry.ConstructPath()}
		list = append(list, at)
		entries[at.String()] = r.Entry
	}
	return list, entries, err
}
