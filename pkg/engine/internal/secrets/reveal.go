package secrets

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template/budget"
)

// codeDynamicReference is the error code of an operation whose secrets could not be resolved.
const codeDynamicReference = "DynamicReference"

// Reveal turns the desired and the previous properties of an operation's request into what a provider gets, however the template spells
// them. It opens the vault references, resolves the dynamic references, and converts strings such as "True" by the type's schema. A nested
// stack keeps its dynamic references, and the handler of a custom resource gets its strings as they are.
//
// The returned request is in clear text, and must only be passed to the returned provider. That provider wraps p and redacts everything
// that p returns. Only a Vault from ForOperation remembers the values afterwards.
func (vault Vault) Reveal(ctx context.Context, p provider.Provider, input runstore.OperationInput, req provider.Request) (provider.Provider, provider.Request, error) {
	if vault.operation == nil {
		vault = vault.ForOperation("", runlog.Op{})
	}

	open := opener{vault: vault.Vault, root: input.Root, contents: map[string]sealed{}}
	var sealedValues values
	parameters, err := open.parameters(ctx, input.Mask)
	if err == nil {
		req, err = open.request(ctx, input, req)
	}
	if err == nil {
		err = vault.loadReferences(ctx)
	}
	if err == nil {
		sealedValues, err = vault.openPrevious(ctx, input)
	}
	if err != nil {
		return nil, req, fmt.Errorf("the secrets of %s: %w", req.LogicalID, err)
	}

	refs := &references{
		vault: vault, input: input, before: entryOf(input), opened: open.values(), named: map[string]string{},
		sealed: sealedValues, parameters: slices.Sorted(maps.Keys(parameters)),
	}
	if !input.Nested() {
		if req, err = refs.request(ctx, req); err != nil {
			return nil, req, err
		}
	}
	hide := echoes(input, req.Properties)

	if input.RestoresByVersion() {
		// To the provider, this is the removal of a value. It restores the earlier version, and has no placeholder that it could send.
		req.Properties = collections.Omit(req.Properties, resourcetype.LiteralSecret)
		req.Previous = collections.Merge(req.Previous, map[string]any{resourcetype.LiteralSecret: secret.Mask})
	}
	if convertsValues(input, req) {
		req = Typed(input, req)
		deletes := input.Operation.Action == plan.ActionDelete || (input.Creates() && req.Previous != nil)
		p = placeholderGuard{Provider: workingstate.ReadingAsSent(p, refs.before), deletes: deletes, unavailable: refs.unavailable, declared: input.Recordable()}
	}

	redactor := secret.NewRedactor(slices.Concat([]any{parameters}, refs.opened, refs.masked), refs.named)
	before := earlierSecrets(refs, req)
	if redactor.Empty() && len(hide) == 0 && before.stored == nil {
		return p, req, nil
	}
	return redactingProvider{
		Provider: p, redactor: redactor, expressions: input.Properties, named: refs.named, hide: hide, before: before, typeName: req.Type,
	}, req, nil
}

// convertsValues reports whether a request goes to one of Slipway's own providers. A handler, a nested stack and CloudFormation get the
// template's spelling.
func convertsValues(input runstore.OperationInput, req provider.Request) bool {
	return !input.Nested() && !provider.IsCustom(req.Type) && req.OwnStack == nil
}

// Typed converts the strings of a request as Reveal does. It is for a caller that has since put values of the state into the request.
func Typed(input runstore.OperationInput, req provider.Request) provider.Request {
	if convertsValues(input, req) {
		req.Properties = req.Schema().Typed(req.Properties)
		req.Previous = req.Schema().Typed(req.Previous)
	}
	return req
}

// entryOf returns the state entry that an operation starts from, or an empty one.
func entryOf(input runstore.OperationInput) *state.Resource {
	return cmp.Or(runstore.Resource(input.Before), &state.Resource{})
}

// echoes returns the properties and attributes in which a service may return a secret that can't be redacted by value, because this run
// does not have the secret or because it is too short to search for.
func echoes(input runstore.OperationInput, clear map[string]any) map[string]bool {
	hide := map[string]bool{}
	if input.Secrets == nil || input.Nested() { // a nested stack redacts its own outputs
		return hide
	}
	for _, key := range slices.Sorted(maps.Keys(input.Secrets.Masked)) {
		path := secret.ParsePath(key)
		sent, _ := jsonvalue.At(input.Properties, path)
		value, _ := jsonvalue.At(clear, path)
		unknown := jsonvalue.Any(sent, func(leaf any) bool {
			_, _, known := secret.ParseHandle(leaf)
			return !known && leaf != nil
		})
		if unknown || !secret.Findable(value) {
			hide[path[0]] = true
		}
	}
	before := entryOf(input)
	// A secret that was redacted in the previous state may be returned again.
	for _, values := range []map[string]any{before.Attributes, before.ObservedProperties} {
		for name, value := range values {
			if jsonvalue.Contains(value, secret.Mask) {
				hide[name] = true
			}
		}
	}
	return hide
}

// opener replaces vault references with their values. It reads each entry from the vault once.
type opener struct {
	vault    *secret.Vault
	root     string
	contents map[string]sealed // by entry ID
}

// request opens both properties of a request. An unchanged secret gets its value in the previous properties too.
func (o opener) request(ctx context.Context, input runstore.OperationInput, req provider.Request) (_ provider.Request, err error) {
	if req.Properties, err = o.object(ctx, req.Properties); err != nil {
		return req, err
	}
	if req.Previous, err = o.object(ctx, req.Previous); err != nil || input.Secrets == nil {
		return req, err
	}

	for _, path := range input.Secrets.Same {
		if v, ok := jsonvalue.At(req.Properties, path); ok {
			req.Previous = jsonvalue.ReplaceIn(req.Previous, path, v)
		}
	}
	return req, nil
}

func (o opener) object(ctx context.Context, properties map[string]any) (map[string]any, error) {
	if properties == nil {
		return nil, nil
	}
	var failure error
	out := secret.Leaves(properties, func(leaf any) any {
		entryID, n, ok := secret.ParseHandle(leaf)
		if !ok || failure != nil {
			return leaf
		}
		content, err := o.content(ctx, entryID)
		if err == nil && n >= len(content.Leaves) {
			err = secret.ErrNotInVault
		}
		failure = err
		if err != nil {
			return leaf
		}
		return content.Leaves[n]
	})
	return out.(map[string]any), failure
}

func (o opener) content(ctx context.Context, entryID string) (sealed, error) {
	if content, ok := o.contents[entryID]; ok {
		return content, nil
	}
	if o.vault == nil {
		return sealed{}, ErrNoVault
	}
	var content sealed
	if err := o.vault.Get(ctx, o.root, entryID, &content); err != nil {
		return content, err
	}
	o.contents[entryID] = content
	return content, nil
}

// parameters returns the values of the run's NoEcho parameters, by name.
func (o opener) parameters(ctx context.Context, entryID string) (map[string]any, error) {
	if entryID == "" {
		return nil, nil
	}
	if o.vault == nil {
		return nil, ErrNoVault
	}
	var byName map[string]any
	err := o.vault.Get(ctx, o.root, entryID, &byName)
	return byName, err
}

// values returns all the secrets that the opener has read.
func (o opener) values() []any {
	var all []any
	for _, entryID := range slices.Sorted(maps.Keys(o.contents)) {
		all = append(all, o.contents[entryID].Leaves...)
	}
	return all
}

// Unresolvable converts an error of Vault.Reveal into the operation's error. A secret that is missing from the vault is lost, so that error
// is permanent. A service that was unavailable may respond to a retry.
func Unresolvable(err error) *provider.Error {
	kind := provider.KindInvalid
	switch {
	case errors.Is(err, secret.ErrUnavailable), awscall.Status(err) >= http.StatusInternalServerError: // the second is KMS
		kind = provider.KindUnavailable
	case errors.Is(err, secret.ErrDenied):
		kind = provider.KindAccessDenied
	}
	return &provider.Error{Kind: kind, Code: codeDynamicReference, Message: budget.Message(err)}
}
