package secrets

import (
	"context"
	"maps"

	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// ForStack returns a copy that compares this template's places with the digests of another stack, from which a resource is moved. A digest
// includes the name of its stack, so it can only be recomputed for the parameters whose values this run has.
func (pl *Places) ForStack(ctx context.Context, other runlog.StackRef, masked map[string]string) (*Places, error) {
	as := *pl
	as.Masked = masked
	if other == pl.Stack.StackRef {
		return &as, nil
	}
	as.Stack.StackRef, as.NoEcho.Digests = other, maps.Clone(pl.NoEcho.Digests)
	for name, value := range pl.Scope().Parameters {
		if !pl.isNoEcho(name) || !known(value) {
			continue
		}
		var err error
		if as.NoEcho.Digests[name], err = pl.Vault.Digest(ctx, other, "parameter."+name, value); err != nil {
			return nil, err
		}
	}
	return &as, nil
}
