package secrets

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// references resolves the dynamic references of one request, and collects what must be redacted from the responses.
type references struct {
	vault Vault
	input runstore.OperationInput
	// before is the resource's entry in the state, or an empty one.
	before *state.Resource
	// opened has the request's values from the vault. A reference inside one of them is hidden: its text and its value are both secret.
	opened []any
	// named maps each secret to the reference that takes its place. masked has the hidden references and their values.
	named  map[string]string
	masked []any
	// sealed has the values that the sidecar has for before, and parameters has the names of the run's NoEcho parameters.
	sealed     values
	parameters []string
	// unavailable is true if a previous value is unknown because its service did not respond.
	unavailable bool
}

// request resolves the references of a request whose vault references are open, and gives its previous properties their sealed values.
func (r *references) request(ctx context.Context, req provider.Request) (_ provider.Request, err error) {
	declared := req.Properties
	if req.Properties, err = r.desired(ctx, declared); err != nil {
		return req, err
	}

	r.opened = append(r.opened, r.sealed.leaves()...)
	req.Previous = r.sealed.current(r.input.Stored).fitting(req.Previous).into(req.Previous)
	req.Previous, err = r.previous(ctx, req, declared)
	if hasPlaceholder(req.Previous) {
		req.WasSent = r.wasSent
	}
	return req, err
}

func hasPlaceholder(v any) bool { return jsonvalue.Contains(v, secret.Mask) || secret.HasReference(v) }

// desired returns the desired properties with their references resolved. declared has them with their vault references opened.
func (r *references) desired(ctx context.Context, declared map[string]any) (map[string]any, error) {
	// This checks the form of the references, and the size of all their values together.
	if secret.HasReference(r.input.Properties) {
		if _, err := r.resolve(ctx, restore.WithPins(r.input.Properties, r.input.Pinned)); err != nil {
			return nil, err
		}
	}

	var failure error
	out := declared
	digested := map[string]any{}
	eachReference(declared, func(at jsonvalue.Path, text string) {
		if failure != nil || (r.isHidden(text) && r.isCustom()) {
			return
		}

		value, isSecret, err := r.text(ctx, text, r.input.Pinned)
		if err != nil {
			failure = fmt.Errorf("Properties.%s: %w", strings.Join(at, "."), err)
			return
		}
		out = jsonvalue.ReplaceIn(out, at, value)
		if isSecret {
			digested[at.Key()] = value
		}
	})
	r.vault.operation.digested = digested
	return out, failure
}

// text resolves the references in one string. pins has the values that strings with references to plain parameters must get.
func (r *references) text(ctx context.Context, text string, pins map[string]string) (value string, isSecret bool, _ error) {
	if r.isHidden(text) {
		value, err := r.hiddenText(ctx, text)
		return value, true, err
	}

	if pinned, ok := pins[text]; ok {
		text = pinned
	}
	resolved, err := r.resolve(ctx, text)
	if err != nil {
		return "", false, err
	}

	maps.Copy(r.named, resolved.Secrets)
	return resolved.Value.(string), len(resolved.Secrets) > 0, nil
}

// hiddenText resolves the references in a value from the vault. Its error quotes nothing of them.
func (r *references) hiddenText(ctx context.Context, text string) (string, error) {
	r.vault.operation.hidden = true
	resolved, err := r.resolve(ctx, text)
	if err != nil {
		causes := []error{secret.ErrNotFound, secret.ErrDenied, secret.ErrUnavailable, secret.ErrUnsuitable}
		causes = slices.DeleteFunc(causes, func(cause error) bool { return !errors.Is(err, cause) })
		return "", &secret.ReferenceError{Reference: secret.Mask, Err: cmp.Or(append(causes, errInvalidReference)...)}
	}

	parts, _ := intrinsic.DynamicReferences(text, "") // The text has just been resolved.
	for _, part := range parts {
		r.masked = append(r.masked, part.Text, r.vault.operation.resolver.Known[part.Text].Value)
	}
	r.masked = append(r.masked, resolved.Value)
	return resolved.Value.(string), nil
}

var errInvalidReference = errors.New("it is malformed, or its service has rejected it")

func (r *references) resolve(ctx context.Context, v any) (secret.Resolved, error) {
	return r.vault.operation.resolver.Resolve(ctx, secret.Where{Account: r.input.Account, Region: r.input.Region}, v)
}

func (r *references) isHidden(text string) bool { return slices.Contains(r.opened, any(text)) }

// isCustom reports whether the request goes to a handler, which gets only the references of the desired properties resolved.
func (r *references) isCustom() bool { return provider.IsCustom(r.input.Operation.Type) }

// eachReference is EachText for the strings that have a dynamic reference.
func eachReference(v any, visit func(jsonvalue.Path, string)) {
	EachText(v, nil, func(at jsonvalue.Path, text string) {
		if secret.HasReference(text) {
			visit(at, text)
		}
	})
}
