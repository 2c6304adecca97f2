package secrets

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// Restorable reports whether earlier, which the sidecar has about the entry was, has a value for each of its secrets.
func (vault Vault) Restorable(ctx context.Context, s addrs.StackRef, was *state.Resource, earlier plan.Secrets) (bool, error) {
	properties, err := vault.withValues(ctx, s, was.Properties, earlier)
	return plan.MaskedPath(properties) == "", err
}

// withValues returns properties with the known values of their places, in clear text. stored is what the sidecar has about them.
func (vault Vault) withValues(ctx context.Context, s addrs.StackRef, properties map[string]any, stored plan.Secrets) (map[string]any, error) {
	all, err := vault.openValues(ctx, s, stored)
	return all.current(stored).fitting(properties).into(properties), err
}

// RestoreValues gives a rollback operation the sealed values of the entry that it returns to. earlier is what the sidecar had about that
// entry. A place whose value is unknown stays "***". in must have its attempted properties already.
func (vault Vault) RestoreValues(ctx context.Context, in *runstore.OperationInput, earlier plan.Secrets) error {
	all, err := vault.openValues(ctx, in.State().StackRef, earlier)
	all = all.current(earlier).fitting(in.Properties)
	if err != nil || len(all) == 0 {
		return err
	}

	// The earlier version of a secret is better than a new one with the same value.
	byVersion := in.RestoresByVersion()
	in.Secrets = &runstore.OperationSecrets{Masked: map[string]string{}, Sealed: earlier[plan.SealedValues]}
	for _, key := range slices.Sorted(maps.Keys(all)) {
		in.Secrets.Masked[key] = earlier[key]
		if byVersion && key == resourcetype.LiteralSecret {
			continue
		}

		path := secret.ParsePath(key)
		send(in, path, all[key])
		attempted, _ := jsonvalue.At(in.Attempted, path)
		inPlace := in.Attempted == nil || jsonvalue.Contains(secret.Concealed(attempted), secret.Mask)
		if inPlace && in.Stored[key] == earlier[key] {
			in.Secrets.Same = append(in.Secrets.Same, path)
		}
	}
	return nil
}
