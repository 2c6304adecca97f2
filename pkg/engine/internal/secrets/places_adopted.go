package secrets

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// A migration from CloudFormation adopts resources whose secret attributes no operation has received. It gives them the digests that a
// deploy would have left, so their readers stay unchanged until their expression or its source changes.

// AdoptingScope is Scope for a template whose secret attributes are added while it is resolved.
func (pl *Places) AdoptingScope() *intrinsic.Scope {
	scope := pl.Scope()
	scope.Secret = pl.isSecret
	return scope
}

// AttributeDigests returns the digests of a resource's secret attributes, by path. The value of an attribute that nobody can read is "***".
// If seal is set, the digests include the encrypted attributes.
func (pl *Places) AttributeDigests(ctx context.Context, id string, attributes map[string]any, seal bool) (map[string]string, error) {
	if len(attributes) == 0 {
		return nil, nil
	}
	if pl.Vault.Vault == nil {
		return nil, ErrNoVault
	}
	digests := map[string]string{}
	var err error
	for _, name := range slices.Sorted(maps.Keys(attributes)) {
		path := AttributePath(name)
		if digests[path.Key()], err = pl.Vault.Digest(ctx, pl.Stack.StackRef, PlaceKey(id, path), attributes[name]); err != nil {
			return nil, err
		}
	}
	if seal {
		if digests[sealedPath], err = pl.Vault.sealAttributes(ctx, pl.Stack.StackRef, attributes); err != nil {
			return nil, fmt.Errorf("encrypting the attributes of %s: %w", id, err)
		}
	}
	return digests, nil
}
