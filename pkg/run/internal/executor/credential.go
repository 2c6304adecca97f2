package executor

import (
	"context"
	"maps"

	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/secret"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// credential is the name of the secret attribute that a provider has answered with, "" when there is none to conceal. One that the
// record of the same resource has in clear stays so: what reads it has been recorded with its value.
func credential(typeName string, before *state.Resource, p provider.Progress) string {
	name, _ := provider.SecretAttribute(typeName)
	told, _ := p.Attributes[name].(string)
	if name == "" || told == "" || told == secret.Mask || before != nil && before.Attributes[name] == told {
		return ""
	}
	return name
}

// concealOnly is Sealing.ConcealAttributes for one attribute: the others stay of use to later deploys.
func (w Executor) concealOnly(name string) func(context.Context, runstore.OperationInput, *provider.Progress) (string, map[string]string, error) {
	return func(ctx context.Context, input runstore.OperationInput, p *provider.Progress) (string, map[string]string, error) {
		part := provider.Progress{Attributes: map[string]any{name: p.Attributes[name]}}
		handle, digests, err := w.Sealing.ConcealAttributes(ctx, input, &part)
		p.Attributes, p.Observed = maps.Clone(p.Attributes), maps.Clone(p.Observed)
		delete(p.Observed, name) // Cloud Control's model has the attributes too
		p.Attributes[name] = secret.Mask
		return handle, digests, err
	}
}
