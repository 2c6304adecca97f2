package secrets

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// Vault moves secrets between a run's operations and the run vault, and resolves dynamic references. It adds the engine's rules to
// secret.Vault, which encrypts and stores the values. Each entry belongs to a root run, so all stacks of a deployment can read it.
type Vault struct {
	Vault *secret.Vault // nil if no vault is configured
	// Secrets reads the values of dynamic references. Resolvers caches them for plans and reads, and operation for one operation.
	Secrets   secret.Source
	Resolvers *Resolvers
	operation *operation
}

// ErrNoVault is the error for a NoEcho value in an engine that has no vault to store it in.
var ErrNoVault = diag.Diagnostics{{
	Severity: diag.Error, Code: "vault_key_missing", Path: "Parameters", Summary: "there is no run vault here, and a NoEcho parameter needs one",
	Next: "Configure the run vault, or use a dynamic reference instead of the parameter.",
}}

// Digest returns a keyed digest of a value. It includes the stack and the label what, so equal values in different places have different
// digests.
func (vault Vault) Digest(ctx context.Context, s addrs.StackRef, what string, v any) (string, error) {
	digest, err := vault.digest(ctx, s, what, v)
	if errors.Is(err, secret.ErrKeyDenied) {
		return NoDigest, nil
	}
	if err != nil {
		return "", fmt.Errorf("digesting %s of stack %s: %w", what, s.Name, err)
	}
	return digest, nil
}

func (vault Vault) digest(ctx context.Context, s addrs.StackRef, what string, v any) (string, error) {
	body, err := format.Marshal(v)
	if err != nil {
		return "", err
	}
	return vault.Vault.Sealer.Digest(ctx, strings.Join([]string{s.Account, s.Region, s.Name, what}, "/"), body)
}

// sealed is the vault entry of one operation.
type sealed struct {
	Leaves []any `json:"leaves"`
}

// Seal moves the secret.Hidden leaves of an operation's properties into one vault entry, and replaces them with vault references. It
// also encrypts the values for the sidecar. The input that it returns may be stored.
func (vault Vault) Seal(ctx context.Context, root string, in runstore.OperationInput) (runstore.OperationInput, error) {
	if in.Secrets == nil {
		return in, nil
	}
	var content sealed
	collect := func(leaf any) any {
		if h, hidden := leaf.(secret.Hidden); hidden {
			content.Leaves = append(content.Leaves, h.Reveal())
		}
		return leaf
	}
	secret.Leaves(in.Properties, collect)
	// No vault reference refers to the sources. They are in the entry so that responses that quote them are redacted too.
	secret.Leaves(in.Sources, collect)
	if len(content.Leaves) == 0 {
		return in, nil
	}

	secrets := *in.Secrets
	secrets.Values = nil
	var both errgroup.Group
	if len(in.Secrets.Values) > 0 && !in.Nested() { // The resources of a nested stack seal their own values.
		both.Go(func() (err error) {
			secrets.Sealed, err = vault.sealValues(ctx, in.State().StackRef, in.Secrets.Values)
			return err
		})
	}
	entryID, err := vault.Vault.Put(ctx, root, content)
	if err = cmp.Or(err, both.Wait()); err != nil {
		return in, fmt.Errorf("concealing the properties of %s: %w", in.Operation.LogicalID, err)
	}

	n := 0
	in.Properties = secret.Leaves(in.Properties, func(leaf any) any {
		if _, hidden := leaf.(secret.Hidden); !hidden {
			return leaf
		}
		n++
		return secret.Handle(entryID, n-1)
	}).(map[string]any)
	secrets.EntryID = entryID
	in.Secrets = &secrets
	in.Sources = nil
	return in, nil
}

// ConcealAttributes moves the attributes of a provider's response into the vault before the response is stored. It leaves "***" in p, and
// drops the observed properties. It returns the ID of the vault entry, and the attributes' digests by path. For a custom resource,
// the digests include the sealed attributes.
func (vault Vault) ConcealAttributes(ctx context.Context, input runstore.OperationInput, p *provider.Progress) (entryID string, digests map[string]string, err error) {
	ref := addrs.StackRef{Account: input.Account, Region: input.Region, Name: input.Stack}
	digests = map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(p.Attributes)) {
		path := AttributePath(name)
		digest := ""
		if vault.Vault != nil {
			if digest, err = vault.Digest(ctx, ref, PlaceKey(input.Operation.LogicalID, path), p.Attributes[name]); err != nil {
				return "", nil, err
			}
		}
		digests[path.Key()] = digest
	}
	if vault.Vault != nil && len(digests) > 0 {
		if entryID, err = vault.Vault.Put(ctx, input.Root, p.Attributes); err != nil {
			return "", nil, fmt.Errorf("concealing the attributes of %s: %w", input.Operation.LogicalID, err)
		}
	}
	if entryID != "" && provider.IsCustom(input.Operation.Type) {
		if digests[sealedPath], err = vault.sealAttributes(ctx, ref, p.Attributes); err != nil {
			return "", nil, fmt.Errorf("encrypting the attributes of %s: %w", input.Operation.LogicalID, err)
		}
	}
	masked := make(map[string]any, len(p.Attributes))
	for name, value := range p.Attributes {
		masked[name] = secret.Masked(value)
	}
	p.Attributes = masked
	p.Observed = nil
	return entryID, digests, nil
}

// PlaceKey returns the key of a place's digest in the sidecar: "LogicalID.Path", with the dots inside path segments escaped.
func PlaceKey(id string, p jsonvalue.Path) string { return id + "." + p.Key() }

// AttributePath returns the path under which a secret attribute's digest is stored. The "@" distinguishes it from a property.
func AttributePath(attribute string) jsonvalue.Path { return jsonvalue.Path{"@" + attribute} }

// AttributeKey returns the key of a secret attribute's digest in the sidecar.
func AttributeKey(id, attribute string) string { return PlaceKey(id, AttributePath(attribute)) }
