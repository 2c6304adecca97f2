package executor

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// keepEarlierAttributes adds to a handler's response in a rollback the attributes that it lacks and that the resource had before the deploy.
// Many handlers return data only for a Create, and the earlier template can't be deployed again without it. A secret attribute stays secret,
// and is left out if its value is no longer known. The rollback is incomplete then, and also if a secret attribute has another value,
// because its readers return to the earlier one.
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
	var unrestored []string
	for name, value := range input.Earlier {
		now, returned := p.Attributes[name]
		secretValue, isSecret := opened[name]
		switch {
		case returned && isSecret && !jsonvalue.Equal(now, secretValue):
			unrestored = append(unrestored, name)
		case returned:
		case isSecret:
			kept[name] = secretValue
			p.NoEcho = p.NoEcho || !slices.Contains(secretWithoutNoEcho(input, before, input.Earlier), name)
		case !secrets.HasMask(value):
			kept[name] = value
		default:
			unrestored = append(unrestored, name)
		}
	}
	p.Attributes = collections.Merge(kept, p.Attributes)

	if len(unrestored) > 0 {
		p.NotInForce = p.NotInForce.And(&provider.NotInForce{
			Reason: "its handler has not returned the earlier value of the secret attribute " + strings.Join(collections.SortUnique(unrestored), ", "),
			Next:   "Deploy again. That updates the resources that use the attribute, or says how to get it back.",
		})
	}
	return nil
}
