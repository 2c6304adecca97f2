package secrets

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/secret"
)

// Responders are the custom resources whose handler a plan asks, the nested stacks that it runs, and the resources that will tell their credential.
func Responders(changes []diff.Change) map[string]bool {
	asked := map[string]bool{}
	for _, c := range changes {
		switch c.Action {
		case diff.ActionCreate, diff.ActionUpdate, diff.ActionReplace:
			credential, once := provider.SecretAttribute(c.Type)
			tells := credential != "" && (!once || c.Action != diff.ActionUpdate)
			asked[c.LogicalID] = !c.Speculative && (tells || provider.IsCustom(c.Type) || c.Type == runstore.NestedStack)
		}
	}
	return asked
}

func (v *Places) isAttribute(name string) bool {
	id, attribute, ok := strings.Cut(name, ".")
	if !ok {
		return false
	}
	_, secret := v.Masked[AttributeKey(id, attribute)]
	return secret
}

func (v *Places) isNestedOutput(name string) bool {
	id, _, _ := strings.Cut(name, ".")
	r := v.Template.Resources[id]
	return r != nil && r.Type == runstore.NestedStack
}

// Open returns the resources with the secret attributes that some operations of the run were answered with, in memory only, and notes
// these as Answered.
func (v *Places) Open(ctx context.Context, root string, concealed map[string]intrinsic.Resource, ops map[string]runlog.Op) (map[string]intrinsic.Resource, error) {
	if len(ops) == 0 {
		return concealed, nil
	}
	resources := maps.Clone(concealed)
	v.Answered = map[string]bool{}
	for _, id := range slices.Sorted(maps.Keys(ops)) {
		op := ops[id]
		r, recorded := resources[op.LogicalID]
		if op.Attributes == "" || !recorded || r.PhysicalID != op.PhysicalID {
			continue
		}
		if v.Vault.Vault == nil {
			return nil, ErrNoVault
		}
		var attributes map[string]any
		// A run may be settled after its deployment has ended: then they are not known any more.
		if err := v.Vault.Vault.Get(ctx, root, op.Attributes, &attributes); err != nil && !errors.Is(err, secret.ErrNotInVault) {
			return nil, fmt.Errorf("reading the attributes of %s: %w", op.LogicalID, err)
		}
		r.Attributes = maps.Clone(r.Attributes)
		for attribute, value := range attributes {
			// Only what is known to be secret is taken: nothing else would be concealed.
			if name := op.LogicalID + "." + attribute; v.isAttribute(name) {
				r.Attributes[attribute], v.Answered[name] = value, true
			}
		}
		resources[op.LogicalID] = r
	}
	return resources, nil
}

func (v *Places) hasSecretAttributes() bool {
	for key := range v.Masked {
		if _, path, _ := strings.Cut(key, "."); strings.HasPrefix(path, "@") {
			return true
		}
	}
	return false
}

// isSecret reports whether what a name stands for (secret.NameOf) is.
func (v *Places) isSecret(name string) bool { return v.isNoEcho(name) || v.isAttribute(name) }

// digestOf is the digest of a secret's value.
func (v *Places) digestOf(name string) string {
	if v.isAttribute(name) {
		id, attribute, _ := strings.Cut(name, ".")
		return v.Masked[AttributeKey(id, attribute)]
	}
	return v.NoEcho.Digests[name]
}

// secretPrefix begins the name of an attribute that the record holds as "***", among what an unknown value waits for.
const secretPrefix = "secret:"

// WithoutMasked makes unknown what the record holds as "***" of resources with secret properties: a service may have
// echoed one in an attribute. "***" itself must not be sent to anybody: an attribute that is nothing else is unknown
// too where no digest tells of it.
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
		secret.Leaves(value, func(leaf any) any {
			if s, ok := leaf.(string); ok && strings.Contains(s, secret.Mask) {
				out[name] = intrinsic.Unknown{Refs: []string{secretPrefix + id + "." + name}}
			}
			return leaf
		})
	}
	return out
}
