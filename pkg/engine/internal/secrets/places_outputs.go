package secrets

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// Outputs returns the digests and, where they are known, the values of a stack's secret outputs. It resolves them from the resources, and
// from the secret attributes that ops have received if the run has started.
func (pl *Places) Outputs(ctx context.Context, root string, set diff.OutputSet, resources map[string]intrinsic.Resource, ops map[string]runlog.Op) (Outputs, error) {
	outputs := Outputs{}
	for _, name := range set.Unknown {
		if OutputDigest(pl.Masked, name) != "" {
			outputs[name] = Output{} // the plan of a nested stack is not given the secrets of its parent
		}
	}
	var resolver *intrinsic.Resolver
	for _, name := range slices.Sorted(maps.Keys(pl.Template.Outputs)) {
		if !HasMask(set.Values[name]) || pl.Vault.Vault == nil {
			continue
		}
		var err error
		if resolver == nil {
			scope := pl.Scope()
			if scope.Resources, err = pl.RevealAttributes(ctx, root, WithoutMasked(maps.Clone(resources), pl.Masked), ops); err != nil {
				return nil, err
			}
			resolver = intrinsic.NewResolver(scope)
		}
		value, marks, err := resolver.ResolveMarked(pl.Template.Outputs[name].Value, "Outputs")
		if err != nil || len(marks) == 0 {
			continue // a service echoed a secret in this value, and the original is not known
		}
		if outputs[name], err = pl.output(ctx, name, set.Values[name], value, marks); err != nil {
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

// output builds an Output from its redacted value, its value in clear text and its marked places.
func (pl *Places) output(ctx context.Context, name string, recorded, value any, marks []intrinsic.Mark) (Output, error) {
	whole := intrinsic.Mark{Path: []string{name}}
	origins := []any{recorded}
	for _, m := range marks {
		origins, whole.Secrets, whole.Waits = append(origins, m.Origin), append(whole.Secrets, m.Secrets...), append(whole.Waits, m.Waits...)
	}
	whole.Origin = origins
	digest, err := pl.Digest(ctx, outputsPlace, whole)
	if len(intrinsic.HasUnknown(value)) > 0 {
		value = nil
	}
	return Output{Digest: digest, Value: value, From: whole.Secrets}, err
}
