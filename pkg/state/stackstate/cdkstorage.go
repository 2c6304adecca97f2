package stackstate

import (
	"cmp"
	"context"
	"encoding/json"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// cdkStorageKey is the key in state.Generation.Extra that marks an outermost stack which keeps its assets in the storage of cdk bootstrap.
//
// The mark is part of a generation for two reasons. A migration saves it in the same step as the state. And release 0.6.0, which ignores
// the mark, drops it in the deploy that moves the assets, so that a later deploy does not move them back.
const cdkStorageKey = "cdkAssetStorage"

// KeepsCDKStorage reports whether a generation has the mark of a stack that keeps the asset storage of cdk bootstrap.
func KeepsCDKStorage(gen state.Generation) bool { return gen.Extra[cdkStorageKey] != nil }

// WithCDKStorage returns a generation with the mark that KeepsCDKStorage looks for.
func WithCDKStorage(gen state.Generation) state.Generation {
	gen.Extra = collections.Merge(gen.Extra, map[string]json.RawMessage{cdkStorageKey: json.RawMessage("true")})
	return gen
}

// ReadCDKStorage reports whether a stack keeps the asset storage of cdk bootstrap. It reads only sidecars, because a sidecar with the mark
// always names its account. A sidecar that can't be decoded has no mark, and the planner reports it.
func ReadCDKStorage(ctx context.Context, b Bucket, ref addrs.StackRef) (bool, error) {
	addresses := []addrs.StateAddress{{StackRef: ref, AccountPrefix: true}, {StackRef: ref}}
	if b.isOwn(ref.Account) {
		addresses = addresses[1:]
	}
	for _, at := range addresses {
		sidecar, _, err := b.Of(at).LoadSidecar(ctx)
		switch {
		case err == nil:
			return KeepsCDKStorage(sidecar.Next) && cmp.Or(sidecar.Next.Account, ref.Account) == ref.Account, nil
		case !state.IsNotFound(err) && !unreadable(err):
			return false, err
		}
	}
	return false, nil
}
