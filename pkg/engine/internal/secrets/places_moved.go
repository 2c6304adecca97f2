package secrets

import (
	"cmp"
	"context"
	"maps"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// ForStack returns a copy that compares this template's places with the digests of another stack, from which a resource is moved. A digest
// includes the name of its stack, so it can only be recomputed for the parameters whose values this run has.
func (pl *Places) ForStack(ctx context.Context, other addrs.StackRef, masked map[string]string) (*Places, error) {
	as := *pl
	as.Masked = masked
	if other == pl.Stack.StackRef {
		return &as, nil
	}
	as.Stack.StackRef, as.NoEcho.Digests = other, maps.Clone(pl.NoEcho.Digests)
	for name, value := range pl.Scope().Parameters {
		if !pl.isNoEcho(name) || !known(value) {
			continue
		}
		var err error
		if as.NoEcho.Digests[name], err = pl.Vault.Digest(ctx, other, "parameter."+name, value); err != nil {
			return nil, err
		}
	}
	return &as, nil
}

// WithAttributes returns digests that also have those of a resource's secret attributes, which are given by path. It does not change masked.
func WithAttributes(masked map[string]string, id string, attributes map[string]string) map[string]string {
	if len(attributes) == 0 {
		return masked
	}
	all := collections.Merge(masked)
	for path, digest := range attributes {
		all[id+"."+path] = digest
	}
	return all
}

// withFormerNames returns the origin of a place as it was before the resources whose secret attributes it reads were renamed. formerly has
// the earlier name of each such attribute. Without this, a rename would look like a new value, which AWS may never return again.
func withFormerNames(origin any, formerly map[string]string) any {
	if len(formerly) == 0 {
		return origin
	}
	switch v := origin.(type) {
	case string:
		var placeholders []string
		for name, former := range formerly {
			placeholders = append(placeholders, "${"+name+"}", "${"+former+"}")
		}
		return cmp.Or(formerly[v], strings.NewReplacer(placeholders...).Replace(v))
	case []any:
		if len(v) == 2 { // These may be the arguments of an Fn::GetAtt.
			id, _ := v[0].(string)
			attribute, _ := v[1].(string)
			if former := formerly[id+"."+attribute]; former != "" {
				return []any{strings.TrimSuffix(former, "."+attribute), attribute}
			}
		}
		return collections.Map(v, func(item any) any { return withFormerNames(item, formerly) })
	case map[string]any:
		out := make(map[string]any, len(v))
		for key, field := range v {
			out[cmp.Or(formerly[key], key)] = withFormerNames(field, formerly)
		}
		return out
	}
	return origin
}
