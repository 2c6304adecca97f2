package executor

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/customresource"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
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

// alwaysNoEcho returns the attributes in a handler's response that stay secret although the response does not ask for that.
func alwaysNoEcho(input runstore.OperationInput, before *state.Resource, p provider.Progress) []string {
	if p.NoEcho || p.Skipped != "" {
		return nil
	}
	return slices.DeleteFunc(secretWithoutNoEcho(input, before, p.Attributes), func(name string) bool {
		return p.Attributes[name] == nil || secrets.HasMask(p.Attributes[name])
	})
}

// secretWithoutNoEcho returns the attributes that a migration has found to be secret, and those in which a handler of the CDK returns a
// secret that it has read.
func secretWithoutNoEcho(input runstore.OperationInput, before *state.Resource, attributes map[string]any) []string {
	read := resourcetype.SecretsRead(input.Operation.Type, input.Properties, attributes)
	return collections.SortUnique(slices.Concat(customresource.AlwaysNoEcho(before), read))
}

// concealOnly is Sealing.ConcealAttributes for some attributes. The other attributes stay readable for later deploys.
func (e Executor) concealOnly(names ...string) func(context.Context, runstore.OperationInput, *provider.Progress) (string, map[string]string, error) {
	return func(ctx context.Context, input runstore.OperationInput, p *provider.Progress) (string, map[string]string, error) {
		part := provider.Progress{Attributes: map[string]any{}}
		p.Attributes, p.Observed = maps.Clone(p.Attributes), maps.Clone(p.Observed)
		for _, name := range names {
			part.Attributes[name] = p.Attributes[name]
			delete(p.Observed, name) // Cloud Control's model has the attributes too
			p.Attributes[name] = secret.Masked(p.Attributes[name])
		}
		return e.Sealing.ConcealAttributes(ctx, input, &part)
	}
}
