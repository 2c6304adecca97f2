package submit

import (
	"cmp"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/asset/assetname"
)

// assetNames returns the object keys and image tags of the stacks' assets. It leaves out a destination that can't be resolved,
// because publishing reports that.
func (d Desk) assetNames(stacks ...*assembly.Stack) []string {
	var names []string
	for _, s := range stacks {
		at := d.Place(s)
		for _, a := range s.Assets {
			for _, to := range a.Destinations {
				if loc, err := asset.Resolve(to, asset.Env{Account: at.Account, Region: at.Region}); err == nil {
					names = append(names, cmp.Or(loc.Key, loc.Tag))
				}
			}
		}
	}
	return assetname.Union(names)
}

// appAssets returns the assets of all stacks of the app, selected or not. The CDK lets one stack refer to an asset that only the
// manifest of another has.
func (d Desk) appAssets(asm *assembly.Assembly, selected []*assembly.Stack) assetname.Set {
	names := d.assetNames(selected...)
	if asm != nil {
		names = assetname.Union(names, d.assetNames(asm.Stacks...))
	}
	return assetname.NewSet(names)
}

// usableAssets returns the assets that the resources of a stack may refer to. The result is never nil.
func (d Desk) usableAssets(s *assembly.Stack, parameters map[string]string, app assetname.Set) []string {
	texts := []any{string(s.Template)}
	for _, value := range parameters {
		texts = append(texts, value)
	}
	return append([]string{}, assetname.Union(d.assetNames(s), app.In(texts...))...)
}
