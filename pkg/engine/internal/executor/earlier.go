package executor

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// keepEarlierAttributes adds to a handler's response in a rollback the attributes that it lacks and that the resource had before the deploy.
// Many handlers return data only for a Create, and the earlier template can't be deployed again without it. A secret attribute stays secret,
// and is left out if its value is no longer known.
func (e Executor) keepEarlierAttributes(ctx context.Context, input runstore.OperationInput, before *state.Resource, p *provider.Progress) error {
	isAnother := p.PhysicalID != "" && p.PhysicalID != input.Operation.PhysicalID
	if len(input.Earlier) == 0 || input.Operation.Action != plan.ActionUpdate || p.Skipped != "" || isAnother {
		return nil
	}
	opened, err := e.Sealing.OpenEarlier(ctx, input)
	if err != nil {
		return err
	}
	kept := map[string]any{}
	for name, value := range input.Earlier {
		_, returned := p.Attributes[name]
		secretValue, isSecret := opened[name]
		switch {
		case returned:
		case isSecret:
			kept[name] = secretValue
			p.NoEcho = p.NoEcho || !slices.Contains(secretWithoutNoEcho(input, before, input.Earlier), name)
		case !secrets.HasMask(value):
			kept[name] = value
		}
	}
	p.Attributes = collections.Merge(kept, p.Attributes)
	return nil
}
