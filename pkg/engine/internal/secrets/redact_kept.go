package secrets

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// earlier describes the secrets that a resource has from earlier deploys. The run may not have their values.
type earlier struct {
	// stored has the resource's properties in the state, without the secrets whose sealed values the run has. It is nil if no secret is left.
	stored map[string]any
	// masked is true if stored has "***". Otherwise its secrets are dynamic references, whose values differ only after a rotation.
	masked bool
	// replaced has the paths of the unknown values that an update changes or removes, or that a delete lacks.
	replaced []jsonvalue.Path
	// refs are the references of the request.
	refs *references
}

// earlierSecrets returns the secrets of a resource that an operation updates or deletes. req is in clear text.
func earlierSecrets(refs *references, req provider.Request) earlier {
	input := refs.input
	updates := input.Operation.Action == plan.ActionUpdate
	deletes := input.Operation.Action == plan.ActionDelete || (input.Creates() && req.Previous != nil)
	if !(updates || deletes) || input.Nested() {
		return earlier{}
	}

	stored := refs.withoutSealed(req)
	if !hasPlaceholder(stored) {
		return earlier{}
	}

	e := earlier{stored: stored, masked: jsonvalue.Contains(stored, secret.Mask), refs: refs}
	if updates {
		e.replaced = replacedSecrets(input, e.stored)
		return e
	}
	EachText(req.Previous, nil, func(at jsonvalue.Path, text string) {
		if hasPlaceholder(text) && !sentAsPlain(refs.before)[text] {
			e.replaced = append(e.replaced, slices.Clone(at))
		}
	})
	return e
}

// withoutSealed returns the stored properties without the places of which the run knows every value that the resource may have had.
func (r *references) withoutSealed(req provider.Request) map[string]any {
	stored := r.before.Properties
	if r.input.Operation.Role().Undo && r.input.Secrets != nil && r.input.Secrets.Sealed == "" {
		return stored // The values from before the deploy are unknown.
	}

	sealed := r.sealed
	if r.input.Attempted == nil || jsonvalue.Contains(req.Previous, secret.Mask) {
		sealed = sealed.current(r.input.Stored) // A failed update may have left another value, which the run does not have.
	}
	for key, v := range sealed.fitting(stored) {
		// The secret of a hidden reference is not sealed. A handler has never received it.
		if r.isCustom() || !secret.HasReference(v.Value) {
			stored = jsonvalue.ReplaceIn(stored, secret.ParsePath(key), "")
		}
	}
	return stored
}

// replacedSecrets returns the paths at which stored has "***", and to which an update gives another value or none.
func replacedSecrets(input runstore.OperationInput, stored map[string]any) (paths []jsonvalue.Path) {
	same := map[string]string{}
	if input.Secrets != nil {
		for _, path := range input.Secrets.Same {
			same[path.Key()] = ""
		}
	}
	jsonvalue.Walk(stored, nil, func(path []string, leaf any) {
		sent, _ := jsonvalue.At(input.Properties, path)
		if _, unchanged := placeOf(path, same); leaf == secret.Mask && sent != secret.Mask && !unchanged {
			paths = append(paths, slices.Clone(path))
		}
	})
	return paths
}

// lost reports whether the live properties lack the previous value of a replaced secret. The property may be write-only, the service may
// hide it with asterisks, or the failed update may already have changed it to the value that was sent.
func (e earlier) lost(live, sent map[string]any) bool {
	return slices.ContainsFunc(e.replaced, func(path jsonvalue.Path) bool {
		value, _ := jsonvalue.At(live, path)
		next, _ := jsonvalue.At(sent, path)
		text, isText := value.(string)
		return value == nil || (isText && strings.Trim(text, "*") == "") || jsonvalue.Equal(value, next)
	})
}

// withheld replaces a message that can't be redacted.
const withheld = "the service's message is withheld, because it may quote a secret that this run does not have"

// aboutCaller has the kinds of error whose messages are about the caller and its permissions, and not about a resource's properties.
var aboutCaller = []provider.Kind{provider.KindAccessDenied, provider.KindPropagation, provider.KindThrottled}

// changeFailure is failure for a call on an existing resource. A resource can have secrets that the run does not have, and the service may
// quote those too. So changeFailure reads them from the resource. It withholds the message if a redacted value can't be read, or if the
// resource does not return one that the call replaces or deletes.
func (m redactingProvider) changeFailure(ctx context.Context, req provider.Request, cause error) error {
	err := m.failure(cause)
	perr, failed := errors.AsType[*provider.Error](err)
	if !failed || m.before.stored == nil || perr.Code == provider.CodeOldItemUnknown || perr.Code == provider.CodeForeignPolicy {
		return err
	}
	if m.before.refs.input.Creates() && req.Properties != nil { // The old resource is gone, and the call is about its replacement.
		return err
	}
	if provider.IsCustom(m.before.refs.before.ResourceType) {
		return m.handlerFailure(ctx, req, perr)
	}
	quotesValues := !slices.Contains(aboutCaller, perr.Kind)
	if !m.before.masked && (perr.Undecided || !quotesValues) {
		return perr
	}
	if perr.Undecided {
		perr.Message = withheld // The service is unlikely to respond to a read either.
		return perr
	}
	live, err := m.Provider.Read(ctx, req)
	switch {
	case provider.IsNotFound(err):
	case err != nil && !provider.IsUnsupported(err) && m.before.masked, quotesValues && m.before.lost(live.Properties, req.Properties):
		perr.Message = withheld
	case err == nil:
		perr.Message = secret.NewRedactor(keptSecrets(m.before.stored, live.Properties), nil).Text(perr.Message)
	}
	return perr
}

// keptSecrets returns the parts of live at which stored has "***" or a dynamic reference. It returns a list whole, because a service may
// reorder its items.
func keptSecrets(stored, live any) (values []any) {
	if !hasPlaceholder(stored) {
		return nil
	}
	storedFields, storedObject := stored.(map[string]any)
	liveFields, liveObject := live.(map[string]any)
	if !storedObject || !liveObject {
		return []any{live}
	}
	for name, field := range storedFields {
		values = append(values, keptSecrets(field, liveFields[name])...)
	}
	return values
}
