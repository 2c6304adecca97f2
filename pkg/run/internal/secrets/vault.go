// Package sealing keeps what is secret of a run in the run's vault, gives it to providers alone, and masks what they give back.
package secrets

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/secret"
)

// Vault holds the secrets of runs.
type Vault struct {
	Vault *secret.Vault // nil where there is none
	// Secrets resolves dynamic references, and Resolvers remember what they have come to.
	Secrets   secret.Source
	Resolvers *Resolvers
}

// ErrNoVault: a NoEcho value can't be kept from being stored.
var ErrNoVault = diag.Diagnostics{{
	Severity: diag.Error, Path: "Parameters", Summary: "there is no run vault here, and a NoEcho parameter needs one",
	Next: "Configure the run vault, or use a dynamic reference instead of the parameter.",
}}

// Digest makes a keyed digest of a value of one stack.
func (vault Vault) Digest(ctx context.Context, s runlog.StackRef, what string, v any) (string, error) {
	body, err := format.Marshal(v)
	if err != nil {
		return "", fmt.Errorf("digesting %s of stack %s: %w", what, s.Name, err)
	}
	digest, err := vault.Vault.Sealer.Digest(ctx, strings.Join([]string{s.Account, s.Region, s.Name, what}, "/"), body)
	if err != nil {
		return "", fmt.Errorf("digesting %s of stack %s: %w", what, s.Name, err)
	}
	return digest, nil
}

// sealed is what the vault holds for one operation.
type sealed struct {
	Leaves []any `json:"leaves"`
}

// Seal replaces the concealed leaves of an operation's properties by handle expressions. What it returns may be
// stored.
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
	// No handle expression names these. They are opened with the others, and masked like them.
	secret.Leaves(in.Sources, collect)
	if len(content.Leaves) == 0 {
		return in, nil
	}
	handle, err := vault.Vault.Put(ctx, root, content)
	if err != nil {
		return in, fmt.Errorf("concealing the properties of %s: %w", in.Operation.LogicalID, err)
	}
	n := 0
	in.Properties = secret.Leaves(in.Properties, func(leaf any) any {
		if _, hidden := leaf.(secret.Hidden); !hidden {
			return leaf
		}
		n++
		return secret.Handle(handle, n-1)
	}).(map[string]any)
	secrets := *in.Secrets
	secrets.Handle = handle
	in.Secrets, in.Sources = &secrets, nil
	return in, nil
}

// ConcealAttributes takes the secret attributes out of a step's progress before it is recorded. It returns the handle
// under which the vault has them, and their digests by path.
func (vault Vault) ConcealAttributes(ctx context.Context, input runstore.OperationInput, p *provider.Progress) (handle string, digests map[string]string, err error) {
	ref := runlog.StackRef{Account: input.Account, Region: input.Region, Name: input.Stack}
	digests = map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(p.Attributes)) {
		path, digest := AttributePath(name), ""
		if vault.Vault != nil {
			if digest, err = vault.Digest(ctx, ref, PlaceKey(input.Operation.LogicalID, path), p.Attributes[name]); err != nil {
				return "", nil, err
			}
		}
		digests[path.Key()] = digest
	}
	if vault.Vault != nil && len(digests) > 0 {
		if handle, err = vault.Vault.Put(ctx, input.Root, p.Attributes); err != nil {
			return "", nil, fmt.Errorf("concealing the attributes of %s: %w", input.Operation.LogicalID, err)
		}
	}
	masked := make(map[string]any, len(p.Attributes))
	for name, value := range p.Attributes {
		masked[name] = secret.Masked(value)
	}
	p.Attributes, p.Observed = masked, nil
	return handle, digests, nil
}

// PlaceKey is a place's key in the sidecar: "LogicalID.Path", the path's own dots escaped.
func PlaceKey(id string, p secret.Path) string { return id + "." + p.Key() }

// AttributePath is the place of a secret attribute among the digests of its resource.
func AttributePath(attribute string) secret.Path { return secret.Path{"@" + attribute} }

// AttributeKey is that place's key in the sidecar.
func AttributeKey(id, attribute string) string { return PlaceKey(id, AttributePath(attribute)) }
