package submit

import (
	"cmp"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// assetID returns an asset's ID in a request. An asset is published once to each environment whose stacks need it.
func (d Desk) assetID(a assembly.Asset, at addrs.StackRef) string {
	if at.Account != d.Account || at.Region != d.Region {
		return a.ID + "." + at.Account + "." + at.Region
	}
	return a.ID
}

// listAssetUses sets the AssetUses of a request's stacks. These are the assets in a stack's own manifest, and those of the app's other
// stacks that its templates refer to. stacks and redirects are in the order of the request's stacks.
func (d Desk) listAssetUses(req *request.Request, asm *assembly.Assembly, stacks []*assembly.Stack, redirects []redirect) {
	type declared struct {
		asset assembly.Asset
		by    addrs.StackRef
	}
	app := stacks
	if asm != nil {
		app = asm.Stacks
	}
	byName := map[string][]declared{}
	for _, s := range app {
		for _, a := range s.Assets {
			for _, use := range d.usesOf(a, d.Place(s)) {
				name := nameOf(use)
				sameEnvironment := func(other declared) bool { return d.assetID(other.asset, other.by) == use.ID }
				if !slices.ContainsFunc(byName[name], sameEnvironment) {
					byName[name] = append(byName[name], declared{a, d.Place(s)})
				}
			}
		}
	}
	for i, s := range stacks {
		r := &req.Stacks[i]
		listed := map[string]bool{}
		for _, a := range s.Assets {
			for _, use := range d.usesOf(a, r.StackRef) {
				r.AssetUses = append(r.AssetUses, use)
				listed[nameOf(use)] = true
			}
		}
		names := slices.Clone(r.AssetNames)
		for _, nested := range r.Nested {
			names = append(names, nested.AssetNames...)
		}
		slices.Sort(names)
		for _, name := range slices.Compact(names) {
			if listed[name] {
				continue
			}
			for _, other := range byName[name] {
				// The stack's templates have been rewritten with its own redirect.
				r.AssetUses = append(r.AssetUses, d.usesOf(redirects[i].Assets([]assembly.Asset{other.asset})[0], other.by)...)
			}
		}
	}
}

// usesOf lists the destinations of an asset of a stack. It leaves out one that can't be resolved, because publishing reports that.
func (d Desk) usesOf(a assembly.Asset, stack addrs.StackRef) (uses []request.AssetUse) {
	for _, to := range a.Destinations {
		loc, err := asset.Resolve(to, asset.Env{Account: stack.Account, Region: stack.Region})
		if err != nil {
			continue
		}
		at := asset.Location{Bucket: loc.Bucket, Key: loc.Key, Region: loc.Region}
		if a.Kind == assembly.AssetImage {
			at = asset.Location{Repository: loc.Repository, Tag: loc.Tag, Region: loc.Region}
		}
		uses = append(uses, request.AssetUse{ID: d.assetID(a, stack), Label: a.DisplayName, At: at, Role: to.AssumeRoleARN})
	}
	return uses
}

func nameOf(use request.AssetUse) string { return cmp.Or(use.At.Key, use.At.Tag) }
