package secrets

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// OpenKept decrypts the values of a resource's unchanged places that derive from a kept secret. An update of the resource then does not
// need that secret. before may be nil.
func (pl *Places) OpenKept(ctx context.Context, id string, marks []intrinsic.Mark, before *state.Resource) error {
	kept := slices.DeleteFunc(slices.Clone(marks), func(m intrinsic.Mark) bool { return !slices.ContainsFunc(m.Secrets, pl.keeps) })
	if len(kept) == 0 || before == nil {
		return nil
	}

	stored := workingstate.SecretsIn(pl.Masked, id)
	all, err := pl.Vault.openValues(ctx, pl.Stack.StackRef, stored)
	if err != nil {
		return err
	}
	all = all.current(stored).fitting(before.Properties)

	if pl.keptValues == nil {
		pl.keptValues = values{}
	}
	for _, m := range kept {
		_, same, err := pl.Unchanged(ctx, id, m, before)
		if err != nil {
			return err
		}
		if v, found := all[jsonvalue.Path(m.Path).Key()]; found && same {
			pl.keptValues[PlaceKey(id, m.Path)] = v
		}
	}
	return nil
}

// valueOf returns what is sealed for a place whose secrets the run has. It lacks the digest.
func (pl *Places) valueOf(m intrinsic.Mark, value any, resolve func(v any, path string) (any, error)) (runstore.PlaceValue, error) {
	v := runstore.PlaceValue{Value: value}
	for _, name := range m.Secrets {
		source := pl.Unmarked.Parameters[name]
		if export, ok := strings.CutPrefix(name, intrinsic.ExportPrefix); ok {
			source = pl.Unmarked.Imports[export]
		} else if output, ok := strings.CutPrefix(name, intrinsic.OutputPrefix); ok {
			source = pl.Unmarked.StackOutputs[output]
		} else if pl.isAttribute(name) {
			var err error
			if source, err = resolve(map[string]any{"Fn::GetAtt": name}, "Properties"); err != nil {
				return v, err
			}
		}

		if source != nil && len(intrinsic.HasUnknown(source)) == 0 && !jsonvalue.Equal(source, value) {
			v.Sources = append(v.Sources, source)
		}
	}
	return v, nil
}

// MovedValues returns the sealed values of a resource that moves into this stack, as an entry of its digests, or nil. stored is what the
// stack from has about the resource. digests has the new digests of the places that keep their values.
func (pl *Places) MovedValues(ctx context.Context, from addrs.StackRef, stored plan.Secrets, digests map[string]string) (map[string]string, error) {
	all, err := pl.Vault.openValues(ctx, from, stored)
	if err != nil {
		return nil, err
	}

	moved := values{}
	for key, v := range all.current(stored) {
		if v.Digest = digests[key]; v.Digest != "" {
			moved[key] = v
		}
	}

	sealed, err := pl.Vault.sealValues(ctx, pl.Stack.StackRef, moved)
	if sealed == "" {
		return nil, err
	}
	return map[string]string{plan.SealedValues: sealed}, nil
}
