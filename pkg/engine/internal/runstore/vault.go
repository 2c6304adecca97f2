package runstore

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// PurgeVault deletes the vault entries of a root run with all their versions. It returns a warning if versions may remain.
func PurgeVault(ctx context.Context, vault *secret.Vault, root string) (diag.Diagnostics, error) {
	store := &objectstore.ErasingStore{Store: vault.Objects}
	erasing := secret.Vault{Objects: store}
	if err := erasing.Purge(ctx, root); err != nil || store.Failure == nil {
		return nil, err
	}
	return diag.Diagnostics{objectstore.EraseWarning("the run's encrypted secrets", store.Failure)}, nil
}
