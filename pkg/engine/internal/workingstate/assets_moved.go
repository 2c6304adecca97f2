package workingstate

import (
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// MovedAssets returns the outermost stack that each asset has moved in from, by its object key or image tag.
func MovedAssets(gen state.Generation) map[string]addrs.StackRef {
	return gen.Extensions.MovedAssets.Get()
}

// WithMovedAssets adds the assets of a resource that has moved in from another outermost stack.
func WithMovedAssets(gen state.Generation, names []string, source addrs.StackRef) state.Generation {
	from := collections.Merge(MovedAssets(gen))
	for _, name := range names {
		from[name] = source
	}
	gen.Extensions.MovedAssets.Set(from)
	return gen
}
