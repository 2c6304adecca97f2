package secrets

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// Outputs works out what is behind those of the evaluated outputs that are secret, from the resources and from what the operations of
// the run, where it has begun, were answered.
func (v *Places) Outputs(ctx context.Context, root string, set diff.OutputSet, resources map[string]intrinsic.Resource, ops map[string]runlog.Op) (Outputs, error) {
	outputs := Outputs{}
	for _, name := range set.Unknown {
		if OutputDigest(v.Masked, name) != "" {
			outputs[name] = Output{} // the plan of a nested stack is not given the secrets of its parent
		}
	}
	var resolver *intrinsic.Resolver
	for _, name := range slices.Sorted(maps.Keys(v.Template.Outputs)) {
		if !HasMask(set.Values[name]) || v.Vault.Vault == nil {
			continue
		}
		var err error
		if resolver == nil {
			scope := v.Scope()
			if scope.Resources, err = v.Open(ctx, root, WithoutMasked(maps.Clone(resources), v.Masked), ops); err != nil {
				return nil, err
			}
			resolver = intrinsic.NewResolver(scope)
		}
		value, marks, err := resolver.ResolveMarked(v.Template.Outputs[name].Value, "Outputs")
		if err != nil || len(marks) == 0 {
			continue // it is what a service has echoed of a secret, which nobody has
		}
		if outputs[name], err = v.output(ctx, name, set.Values[name], value, marks); err != nil {
			return nil, err
		}
	}
	for export, name := range set.Sources {
		if o, secret := outputs[name]; secret {
			outputs[export] = o
		}
	}
	return outputs, nil
}

// output describes an output by what is recorded of it, and by its marked places.
func (v *Places) output(ctx context.Context, name string, recorded, value any, marks []intrinsic.Mark) (Output, error) {
	whole, origins := intrinsic.Mark{Path: []string{name}}, []any{recorded}
	for _, m := range marks {
		origins, whole.Secrets, whole.Waits = append(origins, m.Origin), append(whole.Secrets, m.Secrets...), append(whole.Waits, m.Waits...)
	}
	whole.Origin = origins
	digest, err := v.Digest(ctx, OutputsPlace, whole)
	if len(intrinsic.HasUnknown(value)) > 0 {
		value = nil
	}
	return Output{Digest: digest, Value: value, From: whole.Secrets}, err
}
