package command

import (
	"cmp"
	"context"

	"github.com/slipway-cdk/slipway/pkg/asset/unused"
	"github.com/slipway-cdk/slipway/pkg/engine/assettrust"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

// recordRemover deletes the record of an asset's publishers together with the asset. It is not safe for concurrent use, and gc deletes
// one asset at a time.
type recordRemover struct {
	records         assettrust.Records
	account, region string
	// failed is the first error for a record. It is only a warning, because a record without its asset blocks nobody.
	failed error
}

// recordedStorage is a storage whose Delete also removes records.
type recordedStorage struct {
	unused.Storage
	remover *recordRemover
}

func (r *recordRemover) wrap(s unused.Storage) unused.Storage { return recordedStorage{s, r} }

// Delete implements unused.Storage.
func (s recordedStorage) Delete(ctx context.Context, a unused.Asset) error {
	r := s.remover
	at := assettrust.File(a.Store, a.Name)
	if a.Image {
		at = assettrust.Image(r.account, r.region, a.Store, a.Name)
	}
	record, unread := r.records.Read(ctx, at)
	if err := s.Storage.Delete(ctx, a); err != nil {
		return err
	}
	r.failed = cmp.Or(r.failed, unread, r.records.Remove(ctx, at, record))
	return nil
}

func (r *recordRemover) warnings() diag.Diagnostics {
	if r.failed == nil {
		return nil
	}
	return diag.Diagnostics{{
		Severity: diag.Warning, Code: "asset_record_kept", Summary: "the record of who has published a deleted asset could not be deleted", Detail: r.failed.Error(),
		Next: "It does no harm. To let gc delete such records, allow s3:GetObject and s3:DeleteObject on " + layout.AssetRecord.Prefix() + "* in the state bucket.",
	}}
}
