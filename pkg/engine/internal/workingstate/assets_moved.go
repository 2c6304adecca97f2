package workingstate

import (
	"encoding/json"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// movedAssetsKey is the key in state.Generation.Extra that has the assets of the resources that have moved in from other stacks. The
// next deploy lists them as the stack's own, and drops the key.
const movedAssetsKey = "movedAssets"

// MovedAssets returns the outermost stack that each asset has moved in from, by its object key or image tag.
func MovedAssets(gen state.Generation) map[string]addrs.StackRef {
	var from map[string]addrs.StackRef
	if json.Unmarshal(gen.Extra[movedAssetsKey], &from) != nil {
		return nil
	}
	return from
}

// WithMovedAssets adds the assets of a resource that has moved in from another outermost stack.
func WithMovedAssets(gen state.Generation, names []string, source addrs.StackRef) (state.Generation, error) {
	from := collections.Merge(MovedAssets(gen))
	for _, name := range names {
		from[name] = source
	}
	raw, err := format.Marshal(from)
	gen.Extra = collections.Merge(gen.Extra, map[string]json.RawMessage{movedAssetsKey: raw})
	return gen, err
}
