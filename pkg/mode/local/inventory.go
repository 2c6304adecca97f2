package local

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/sandbox"
)

// Identifiers lists the simulated resources of one resource type. The import command uses the list to find a resource by name or tag.
func (f facts) Identifiers(ctx context.Context, account, region, typeName string) (ids []string, err error) {
	all, err := f.sandbox.List(ctx, sandbox.Filter{Account: account, Type: typeName})
	for _, r := range all {
		if r.Region == region || r.Region == sandbox.GlobalRegion {
			ids = append(ids, r.Identifier)
		}
	}
	return ids, err
}
