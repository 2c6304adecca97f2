package run

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// The caller of a control plane omits the sources of the assets that are published. A plan tells it which those are, and the deploy checks
// that again before it changes anything. The publisher checks a third time, and a stack waits for its assets.

// lookupsAtOnce is how many omitted assets are looked for at once.
const lookupsAtOnce = 32

// findOmitted looks for the omitted assets of a request, each with the role of the first stack that needs it. It returns the request's
// assets with the results.
func (e *Engine) findOmitted(ctx context.Context, req request.Request) []request.Asset {
	if e.AssetPublished == nil || !slices.ContainsFunc(req.Assets, isLacking) {
		return req.Assets
	}
	users := runstore.FirstUsers(req.Stacks)
	assets := slices.Clone(req.Assets)
	var group errgroup.Group
	group.SetLimit(lookupsAtOnce)
	for i, a := range assets {
		if s, used := users[a.ID]; used && isLacking(a) {
			group.Go(func() error {
				there, err := e.AssetPublished(s.Acting(ctx, req.RunID), a.Asset, asset.Env{Account: s.Account, Region: s.Region})
				assets[i].Present = there
				if err != nil {
					assets[i].Unchecked = err.Error()
				}
				return nil
			})
		}
	}
	_ = group.Wait() // each asset has its own error
	return assets
}

// isLacking reports whether an asset has no source, and is not known to be published.
func isLacking(a request.Asset) bool { return a.Omitted && !a.Present }

// checkOmitted returns an error if a deploy may have to publish an asset whose source it does not have.
func (e *Engine) checkOmitted(ctx context.Context, req request.Request) diag.Diagnostics {
	if e.AssetPublished == nil || req.Command != runlog.CommandDeploy {
		return nil
	}
	var lacking []request.Asset
	for _, a := range e.findOmitted(ctx, req) {
		if isLacking(a) {
			lacking = append(lacking, a)
		}
	}
	if len(lacking) == 0 {
		return nil
	}
	first := lacking[0]
	name := cmp.Or(first.Asset.DisplayName, first.Asset.ID)
	d := diag.Diagnostic{
		Severity: diag.Error, Code: codes.AssetOmitted, Summary: request.SummaryOmitted, Next: "Nothing was changed. " + request.NextForOmitted,
		Detail: "the asset " + name + " is not at its destination, and the upload does not have it",
	}
	if first.Unchecked != "" {
		d.Detail = "the upload does not have the asset " + name + ", and its destination could not be checked: " + first.Unchecked
	}
	if len(lacking) > 1 {
		d.Detail += fmt.Sprintf(" (%d assets are missing)", len(lacking))
	}
	if i := slices.IndexFunc(req.Stacks, func(s request.Stack) bool { return slices.Contains(s.Assets, first.ID) }); i >= 0 {
		d.Stack = req.Stacks[i].Name
	}
	return diag.Diagnostics{d}
}
