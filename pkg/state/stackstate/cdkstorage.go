package stackstate

import (
	"cmp"
	"context"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// KeepsCDKStorage reports whether a generation has the mark of a stack that keeps the asset storage of cdk bootstrap.
func KeepsCDKStorage(gen state.Generation) bool { return gen.Extensions.CDKStorage.Exists() }

// WithCDKStorage returns a generation with the mark that KeepsCDKStorage looks for.
func WithCDKStorage(gen state.Generation) state.Generation {
	gen.Extensions.CDKStorage.Set(true)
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
