package workingstate

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
)

// LoadNested reads the stacks that are nested in a stack at any depth, by their names. parent is the state of the stack at the given
// address. It leaves out a nested stack without state.
func LoadNested(ctx context.Context, states stackstate.Bucket, at addrs.StateAddress, parent *state.Record) (map[string]*State, error) {
	ids := slices.DeleteFunc(slices.Sorted(maps.Keys(parent.Resources)), func(id string) bool {
		return !resourcetype.IsStack(parent.Resources[id].ResourceType)
	})

	found, err := parallel.Map(ids, func(id string) (map[string]*State, error) {
		child := at.Named(state.NestedStackName(at.Name, id))
		files := states.Of(child)
		ws, err := Load(files.AheadOfLoad(ctx), files)
		if err != nil || ws.Persisted == nil {
			return nil, err
		}

		family, err := LoadNested(ctx, states, child, ws.Persisted)
		if err != nil {
			return nil, err
		}
		family[child.Name] = ws
		return family, nil
	})

	all := map[string]*State{}
	for _, family := range found {
		maps.Copy(all, family)
	}
	return all, err
}
