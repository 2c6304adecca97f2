package secrets

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/budget"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/secret"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// codeDynamicReference marks an operation whose dynamic references could not be resolved.
const codeDynamicReference = "DynamicReference"

// Reveal puts the secrets of an operation into its request: what the vault has for it, and what its dynamic
// references come to. It returns the provider to call instead of p, which masks everything that comes back. From
// here on the request is in clear: it is for the provider alone.
func (vault Vault) Reveal(ctx context.Context, p provider.Provider, input runstore.OperationInput, req provider.Request) (provider.Provider, provider.Request, error) {
	open := opener{vault: vault.Vault, root: input.Root, contents: map[string]sealed{}}
	known, err := open.parameters(ctx, input.Mask)
	if err != nil {
		return nil, req, fmt.Errorf("the secrets of %s: %w", req.LogicalID, err)
	}
	expressions := input.Properties
	if req.Properties, err = open.object(ctx, req.Properties); err == nil {
		req.Previous, err = open.object(ctx, req.Previous)
	}
	if err != nil {
		return nil, req, fmt.Errorf("the secrets of %s: %w", req.LogicalID, err)
	}
	if input.Secrets != nil {
		for _, path := range input.Secrets.Same {
			if v, ok := secret.At(req.Properties, path); ok {
				req.Previous = secret.ReplaceIn(req.Previous, path, v)
			}
		}
	}
	var named map[string]string
	if secret.HasReference(expressions) && input.Operation.Action != plan.ActionDelete && !input.Nested() {
		resolved, err := vault.Resolvers.of(vault.Secrets, input.Root, input.Role).Resolve(ctx, secret.Where{Account: input.Account, Region: input.Region}, expressions)
		if err != nil {
			return nil, req, err
		}
		named = resolved.Secrets
		req.Properties = inReferences(expressions, resolved.Value, req.Properties).(map[string]any)
		if req.Previous != nil {
			req.Previous = sentBefore(req.Previous, expressions, resolved.Value.(map[string]any), seen(input, req.Schema()))
		}
	}
	redactor := secret.NewRedactor(append(known, open.values()...), named)
	hide := echoes(input, req.Properties)
	if redactor.Empty() && len(hide) == 0 {
		return p, req, nil
	}
	return masking{Provider: p, redactor: redactor, expressions: expressions, named: named, hide: hide}, req, nil
}

// echoes names the properties and attributes in which a service may give back a secret that can't be found by its
// text: because this run does not have it, or because it is too short to tell anything by.
func echoes(input runstore.OperationInput, clear map[string]any) map[string]bool {
	hide := map[string]bool{}
	if input.Secrets == nil || input.Nested() { // which masks its outputs itself
		return hide
	}
	for _, key := range slices.Sorted(maps.Keys(input.Secrets.Masked)) {
		path := secret.ParsePath(key)
		sent, _ := secret.At(input.Properties, path)
		value, _ := secret.At(clear, path)
		unknown := false
		secret.Leaves(sent, func(leaf any) any {
			_, _, known := secret.ParseHandle(leaf)
			unknown = unknown || !known && leaf != nil
			return leaf
		})
		if unknown || !secret.Findable(value) {
			hide[path[0]] = true
		}
	}
	var before state.Resource
	if len(input.Before) == 0 || runstore.Unmarshal(input.Before, &before) != nil {
		return hide
	}
	// What was masked then may be given back again.
	for _, values := range []map[string]any{before.Attributes, before.ObservedProperties} {
		for name, value := range values {
			secret.Leaves(value, func(leaf any) any {
				if text, ok := leaf.(string); ok && strings.Contains(text, secret.Mask) {
					hide[name] = true
				}
				return leaf
			})
		}
	}
	return hide
}

// opener replaces handle expressions by what the vault has under them.
type opener struct {
	vault    *secret.Vault
	root     string
	contents map[string]sealed // by handle
}

func (o opener) object(ctx context.Context, properties map[string]any) (map[string]any, error) {
	if properties == nil {
		return nil, nil
	}
	var failure error
	out := secret.Leaves(properties, func(leaf any) any {
		handle, n, ok := secret.ParseHandle(leaf)
		if !ok || failure != nil {
			return leaf
		}
		content, err := o.content(ctx, handle)
		if err == nil && n >= len(content.Leaves) {
			err = secret.ErrNotInVault
		}
		if failure = err; err != nil {
			return leaf
		}
		return content.Leaves[n]
	})
	return out.(map[string]any), failure
}

func (o opener) content(ctx context.Context, handle string) (sealed, error) {
	if content, ok := o.contents[handle]; ok {
		return content, nil
	}
	if o.vault == nil {
		return sealed{}, ErrNoVault
	}
	var content sealed
	if err := o.vault.Get(ctx, o.root, handle, &content); err != nil {
		return content, err
	}
	o.contents[handle] = content
	return content, nil
}

// parameters are the values of the run's NoEcho parameters.
func (o opener) parameters(ctx context.Context, handle string) ([]any, error) {
	if handle == "" {
		return nil, nil
	}
	if o.vault == nil {
		return nil, ErrNoVault
	}
	var byName map[string]any
	if err := o.vault.Get(ctx, o.root, handle, &byName); err != nil {
		return nil, err
	}
	var values []any
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		values = append(values, byName[name])
	}
	return values, nil
}

// values are all the secrets that were opened.
func (o opener) values() []any {
	var all []any
	for _, handle := range slices.Sorted(maps.Keys(o.contents)) {
		all = append(all, o.contents[handle].Leaves...)
	}
	return all
}

// Unresolvable is the failure of an operation whose secrets can't be had. What the vault does not have is lost;
// a service that did not answer may do so later.
func Unresolvable(err error) *provider.Error {
	kind := provider.KindInvalid
	switch {
	case errors.Is(err, secret.ErrUnavailable):
		kind = provider.KindUnavailable
	case errors.Is(err, secret.ErrDenied):
		kind = provider.KindAccessDenied
	}
	return &provider.Error{Kind: kind, Code: codeDynamicReference, Message: budget.Message(err)}
}
