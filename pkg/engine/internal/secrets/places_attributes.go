package secrets

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// Responders returns the resources that are certain to return their secret attributes during a run with these changes: custom resources
// whose handler is invoked, nested stacks that are deployed, and resources that return a credential.
func Responders(changes []diff.Change) map[string]bool {
	responders := map[string]bool{}
	for _, c := range changes {
		switch c.Action {
		case diff.ActionCreate, diff.ActionUpdate, diff.ActionReplace:
			credential, once := provider.SecretAttribute(c.Type)
			returnsCredential := credential != "" && (!once || c.Action != diff.ActionUpdate)
			responders[c.LogicalID] = !c.Speculative && (returnsCredential || provider.IsCustom(c.Type) || resourcetype.IsStack(c.Type))
		}
	}
	return responders
}

func (pl *Places) isAttribute(name string) bool { return pl.secretAttribute(name) != "" }

// secretAttribute returns the secret attribute that a name of the form "LogicalID.Attribute" reads, or "". Further dots can select a part
// of an attribute.
func (pl *Places) secretAttribute(name string) string {
	id, attribute, _ := strings.Cut(name, ".")
	for end := len(attribute); end > 0; end = strings.LastIndexByte(attribute[:end], '.') {
		if _, secret := pl.Masked[AttributeKey(id, attribute[:end])]; secret {
			return id + "." + attribute[:end]
		}
	}
	return ""
}

func (pl *Places) isNestedOutput(name string) bool {
	id, _, _ := strings.Cut(name, ".")
	r := pl.Template.Resources[id]
	return r != nil && resourcetype.IsStack(r.Type)
}

// RevealAttributes returns the resources with their sealed attributes, and with the secret attributes that the run's operations have
// received. It adds both to Available. The result is in clear text and must not be stored.
func (pl *Places) RevealAttributes(ctx context.Context, root string, concealed map[string]intrinsic.Resource, ops map[string]runlog.Op) (map[string]intrinsic.Resource, error) {
	if err := pl.OpenSealed(ctx); err != nil {
		return nil, err
	}
	if len(ops)+len(pl.opened) == 0 {
		return concealed, nil
	}
	resources := maps.Clone(concealed)
	for id, attributes := range pl.opened {
		if r, recorded := resources[id]; recorded {
			resources[id] = pl.revealed(id, r, attributes)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(ops)) {
		op := ops[id]
		r, recorded := resources[op.LogicalID]
		if op.Attributes == "" || !recorded || r.PhysicalID != op.PhysicalID || pl.opened[op.LogicalID] != nil {
			continue
		}
		if pl.Vault.Vault == nil {
			return nil, ErrNoVault
		}
		var attributes map[string]any
		// A run may be recovered after its deployment has ended and the vault was purged. The attributes are unknown then.
		if err := pl.Vault.Vault.Get(ctx, root, op.Attributes, &attributes); err != nil && !errors.Is(err, secret.ErrNotInVault) {
			return nil, fmt.Errorf("reading the attributes of %s: %w", op.LogicalID, err)
		}
		resources[op.LogicalID] = pl.revealed(op.LogicalID, r, attributes)
	}
	return resources, nil
}

// revealed returns a resource with the values of its secret attributes.
func (pl *Places) revealed(id string, r intrinsic.Resource, attributes map[string]any) intrinsic.Resource {
	r.Attributes = collections.Merge(r.Attributes)
	for attribute, value := range attributes {
		// Only an attribute that has a digest is revealed. Any other would not be marked as secret, and so would not be redacted.
		if name := id + "." + attribute; pl.isAttribute(name) {
			r.Attributes[attribute] = value
			pl.setAvailable(name)
		}
	}
	return r
}

func (pl *Places) setAvailable(name string) {
	if pl.Available == nil {
		pl.Available = map[string]bool{}
	}
	pl.Available[name] = true
}

func (pl *Places) hasSecretAttributes() bool {
	for key := range pl.Masked {
		if _, path, _ := strings.Cut(key, "."); strings.HasPrefix(path, "@") {
			return true
		}
	}
	return false
}

// isSecret reports whether a parameter or an attribute is secret. The name has the form that secret.NameOf returns.
func (pl *Places) isSecret(name string) bool { return pl.isNoEcho(name) || pl.isAttribute(name) }

// digestOf returns the digest of a secret's value, and the name that the secret had when it got that value. The name differs for an
// attribute whose resource has been renamed since.
func (pl *Places) digestOf(name string) (digest, former string) {
	if !pl.isAttribute(name) {
		return pl.NoEcho.Digests[name], name
	}
	id, attribute, _ := strings.Cut(pl.secretAttribute(name), ".")
	digest, of := workingstate.DigestOf(id, pl.Masked[AttributeKey(id, attribute)])
	return digest, of + strings.TrimPrefix(name, id)
}

// secretPrefix marks an attribute that the state has as "***". It precedes the attribute's name in the Refs of an intrinsic.Unknown.
const secretPrefix = "secret:"

// WithoutMasked replaces redacted values with intrinsic.Unknown, so that "***" is never sent to AWS. It changes resources in place.
//
// In a resource that has digests, it replaces every value that contains "***", because a service may have echoed a secret in an attribute.
// In other resources it does so for the attributes, or the observed properties, if one of them is exactly "***".
func WithoutMasked(resources map[string]intrinsic.Resource, masked map[string]string) map[string]intrinsic.Resource {
	for id, r := range resources {
		for _, from := range []*map[string]any{&r.Attributes, &r.Observed} {
			for _, value := range *from {
				if value == secret.Mask {
					*from = hidden(id, *from)
					resources[id] = r
					break
				}
			}
		}
	}
	for key := range masked {
		id, _, _ := strings.Cut(key, ".")
		r, ok := resources[id]
		if !ok {
			continue
		}
		r.Attributes, r.Properties, r.Observed = hidden(id, r.Attributes), hidden(id, r.Properties), hidden(id, r.Observed)
		resources[id] = r
	}
	return resources
}

func hidden(id string, values map[string]any) map[string]any {
	out := maps.Clone(values)
	for name, value := range values {
		if jsonvalue.Contains(value, secret.Mask) {
			out[name] = intrinsic.Unknown{Refs: []string{secretPrefix + id + "." + name}}
		}
	}
	return out
}
