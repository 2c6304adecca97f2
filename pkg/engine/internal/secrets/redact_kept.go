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
	// stored has the resource's properties in the state, or is nil if they have no secret.
	stored map[string]any
	// masked is true if stored has "***". Otherwise its secrets are dynamic references, whose values differ only after a rotation.
	masked bool
	// replaced has the paths of the redacted values that an update changes or removes.
	replaced []jsonvalue.Path
	// refs are the references of the request.
	refs *references
}

// earlierSecrets returns the secrets of a resource that an operation updates or deletes.
func earlierSecrets(refs *references) earlier {
	input := refs.input
	updates := input.Operation.Action == plan.ActionUpdate
	if !updates && input.Operation.Action != plan.ActionDelete || input.Nested() {
		return earlier{}
	}
	stored := refs.before.Properties
	e := earlier{stored: stored, masked: jsonvalue.Contains(stored, secret.Mask), refs: refs}
	if !e.masked && !secret.HasReference(stored) {
		return earlier{}
	}
	if updates {
		e.replaced = replacedSecrets(input, e.stored)
	}
	return e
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
// resource does not return one that the call replaces.
func (m redactingProvider) changeFailure(ctx context.Context, req provider.Request, cause error) error {
	err := m.failure(cause)
	perr, failed := errors.AsType[*provider.Error](err)
	if !failed || m.before.stored == nil {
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
	if !jsonvalue.Contains(stored, secret.Mask) && !secret.HasReference(stored) {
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
