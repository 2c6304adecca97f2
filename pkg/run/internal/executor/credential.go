package executor

import (
	"context"
	"maps"

	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/secret"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// credential returns the name of the secret attribute in a provider's response, or "" if there is nothing to redact. A value that the state
// already has in plain text is not redacted, because the entries of the resources that refer to it contain it too.
func credential(typeName string, before *state.Resource, p provider.Progress) string {
	name, _ := provider.SecretAttribute(typeName)
	value, _ := p.Attributes[name].(string)
	if name == "" || value == "" || value == secret.Mask || before != nil && before.Attributes[name] == value {
		return ""
	}
	return name
}

// concealOnly is Sealing.ConcealAttributes for a single attribute. The other attributes stay readable for later deploys.
func (e Executor) concealOnly(name string) func(context.Context, runstore.OperationInput, *provider.Progress) (string, map[string]string, error) {
	return func(ctx context.Context, input runstore.OperationInput, p *provider.Progress) (string, map[string]string, error) {
		part := provider.Progress{Attributes: map[string]any{name: p.Attributes[name]}}
		entryID, digests, err := e.Sealing.ConcealAttributes(ctx, input, &part)
		p.Attributes, p.Observed = maps.Clone(p.Attributes), maps.Clone(p.Observed)
		delete(p.Observed, name) // Cloud Control's model has the attributes too
		p.Attributes[name] = secret.Mask
		return entryID, digests, err
	}
}
