package secrets

import (
	"context"
	"maps"

	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// As judges the places of this template by the digests that another stack has, which a resource comes from. They were made with
// that stack's name, so only the parameters count whose values this run has.
func (v *Places) As(ctx context.Context, other runlog.StackRef, masked map[string]string) (*Places, error) {
	as := *v
	if as.Masked = masked; other == v.Stack.StackRef {
		return &as, nil
	}
	as.Stack.StackRef, as.NoEcho.Digests = other, maps.Clone(v.NoEcho.Digests)
	for name, value := range v.Scope().Parameters {
		if !v.isNoEcho(name) || !known(value) {
			continue
		}
		var err error
		if as.NoEcho.Digests[name], err = v.Vault.Digest(ctx, other, "parameter."+name, value); err != nil {
			return nil, err
		}
	}
	return &as, nil
}
