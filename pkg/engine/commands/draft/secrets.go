package draft

import (
	"maps"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// AddSecrets records the secret attributes of a resource. The draft's expressions see their values, and mark what derives from them.
func (d *Stack) AddSecrets(want *Resource, values map[string]any, digests map[string]string) {
	want.Hidden = values
	maps.Copy(want.Digests, digests)
	d.Places.Masked = secrets.WithAttributes(d.Places.Masked, want.LogicalID, digests)
}

// ReadsMasked reports whether an applied value reads an attribute in which a service has returned a secret. The state has "***" for that
// attribute, so the value is compared in that form.
func (d *Stack) ReadsMasked(want *Resource, path ...string) bool {
	value, _ := jsonvalue.At(want.Plaintext, path)
	expression, _ := jsonvalue.At(want.Properties, path)
	return d.Applied && jsonvalue.Contains(value, secret.Mask) && !jsonvalue.Contains(expression, secret.Mask)
}
