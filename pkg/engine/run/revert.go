package run

import (
	"cmp"
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
)

// startAssetCheck begins to look for the assets that the versions of a revert need. wait returns an error for each one that is missing.
func (e *Engine) startAssetCheck(ctx context.Context, req request.Request) (wait func() diag.Diagnostics) {
	var needed []neededAsset
	for _, s := range req.Stacks {
		if s.Return != nil && e.AssetPublished != nil {
			needed = append(needed, collections.Map(s.Return.Assets, func(use request.AssetUse) neededAsset { return neededAsset{s, use} })...)
		}
	}
	if len(needed) == 0 {
		return func() diag.Diagnostics { return nil }
	}

	found := make(chan diag.Diagnostics, 1)
	go func() {
		each, _ := parallel.Map(needed, func(a neededAsset) (diag.Diagnostics, error) { return e.lookFor(ctx, req.RunID, a), nil })
		found <- slices.Concat(each...)
	}()
	return func() diag.Diagnostics { return <-found }
}

// neededAsset is an asset of the version that a stack returns to.
type neededAsset struct {
	stack request.Stack
	use   request.AssetUse
}

func (e *Engine) lookFor(ctx context.Context, runID string, needed neededAsset) diag.Diagnostics {
	s := needed.stack
	a := assetAt(needed.use)
	name := cmp.Or(a.DisplayName, a.ID)

	there, err := e.AssetPublished(s.Acting(ctx, runID), a, asset.Env{Account: s.Account, Region: s.Region})
	switch {
	case err != nil:
		return diag.Diagnostics{{
			Severity: diag.Warning, Code: "asset_unchecked", Stack: s.Name, Summary: "it is not known whether the asset " + name + " is still published",
			Detail: err.Error(),
		}}
	case there:
		return nil
	}

	return diag.Diagnostics{{
		Severity: diag.Error, Code: codes.VersionUnavailable, Stack: s.Name, Summary: "version " + s.Return.Version + " can't be restored",
		Detail: "its asset " + name + " is no longer in " + cmp.Or(needed.use.At.Bucket, needed.use.At.Repository),
	}}.WithNext("Nothing was changed. Deploy that version's commit, or choose another version from ", diag.Slipway("revert").On(s.StackRef).Flags("--list"), ".")
}

func assetAt(use request.AssetUse) assembly.Asset {
	at := use.At
	a := assembly.Asset{
		ID: cmp.Or(at.Key, at.Tag), Kind: assembly.AssetFile, DisplayName: use.Label,
		Destinations: []assembly.Destination{{
			Bucket: at.Bucket, Key: at.Key, Repository: at.Repository, Tag: at.Tag, Region: at.Region, AssumeRoleARN: use.Role,
		}},
	}
	if at.Repository != "" {
		a.Kind = assembly.AssetImage
	}
	return a
}
