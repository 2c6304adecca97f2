package cloudcontrol

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/livemodel"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// redeclared returns the operations that add the unchanged properties which no read returns, although the schema says that it does. The
// handler would take them for removed. A property that a read has returned before is left alone, because its absence is drift.
func redeclared(req provider.Request, previous, desired, live map[string]any, patch []PatchOperation) (added []PatchOperation) {
	t := req.Schema()
	for _, name := range req.Withheld {
		at := []string{name}
		value := desired[name]
		isLacking := live != nil && live[name] == nil && !empty(value) && jsonvalue.Equal(previous[name], value)
		isPatched := slices.ContainsFunc(patch, func(op PatchOperation) bool { return op.Path == pointer(at) })
		hasOwnRules := contains(value, at, func(path []string) bool {
			return t.IsWriteOnly(path) || t.IsReadOnly(path) || livemodel.CreateOnly(t, path)
		})

		if isLacking && !isPatched && !hasOwnRules && !jsonvalue.Contains(value, secret.Mask) {
			added = append(added, PatchOperation{Op: "add", Path: pointer(at), Value: value})
		}
	}
	return added
}
