package secrets

import (
	"context"
	"errors"

	"github.com/slipway-cdk/slipway/internal/util/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/secret"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// earlierSecrets returns the stored properties of a resource that an operation updates or deletes, or nil if they have no redacted value.
func earlierSecrets(input runstore.OperationInput) map[string]any {
	if input.Operation.Action != plan.ActionUpdate && input.Operation.Action != plan.ActionDelete || input.Nested() {
		return nil
	}
	var before state.Resource
	if runstore.Unmarshal(input.Before, &before) != nil || !jsonvalue.Contains(before.Properties, secret.Mask) {
		return nil
	}
	return before.Properties
}

// withheld replaces a message that can't be redacted.
const withheld = "the service's message is withheld, because it may quote a secret that this run does not have"

// changeFailure is failure for a call on an existing resource. A resource can have secrets that the run does not have, and the service may
// quote those too. So changeFailure reads them from the resource, and withholds the message if that fails.
func (m redactingProvider) changeFailure(ctx context.Context, req provider.Request, cause error) error {
	err := m.failure(cause)
	perr, failed := errors.AsType[*provider.Error](err)
	if !failed || m.before == nil {
		return err
	}
	if perr.Undecided {
		perr.Message = withheld // The service is unlikely to respond to a read either.
		return perr
	}
	live, err := m.Provider.Read(ctx, req)
	switch {
	case err == nil:
		perr.Message = secret.NewRedactor(keptSecrets(m.before, live.Properties), nil).Text(perr.Message)
	case !provider.IsNotFound(err) && !provider.IsUnsupported(err):
		perr.Message = withheld
	}
	return perr
}

// keptSecrets returns the parts of live at which stored has "***". It returns a list whole, because a service may reorder its items.
func keptSecrets(stored, live any) (values []any) {
	if !jsonvalue.Contains(stored, secret.Mask) {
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
