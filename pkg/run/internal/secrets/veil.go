package secrets

import (
	"context"
	"errors"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/acting"
	"github.com/slipway-cdk/slipway/pkg/secret"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Redactor masks what is read of a resource long after it was deployed. The values of its secrets are not known then, or are others by
// now, so it goes by where the record has them, and by value only besides.
type Redactor struct {
	record   *state.Resource
	redactor *secret.Redactor
	// blind: values were lifted of which it is not known which part is the secret.
	blind bool
	// plain are the texts whose dynamic references are known to name no secret.
	plain map[string]bool
	// resolved are what texts with references come to, named the secrets among that with their references.
	resolved map[string]any
	named    map[string]string
}

// Resolve resolves the dynamic references in a value for the stack that ctx acts for.
func (vault Vault) Resolve(ctx context.Context, v any) (secret.Resolved, error) {
	a := acting.Of(ctx)
	return vault.Resolvers.of(vault.Secrets, a.RunID, &a.Role).Resolve(ctx, secret.Where{Account: a.Stack.Account, Region: a.Stack.Region}, v)
}

// Veil makes the veil of a resource of the stack that ctx acts for. A reference that can't be resolved is taken for a secret.
func (vault Vault) Veil(ctx context.Context, r *state.Resource) Redactor {
	v := Redactor{record: r, plain: map[string]bool{}, resolved: map[string]any{}, named: map[string]string{}}
	secret.Leaves(r.Properties, func(leaf any) any {
		if text, ok := leaf.(string); ok && secret.HasReference(text) {
			resolved, err := vault.Resolve(ctx, text)
			if err == nil {
				v.plain[text], v.resolved[text] = len(resolved.Secrets) == 0, resolved.Value
			}
			maps.Copy(v.named, resolved.Secrets)
		}
		return leaf
	})
	v.redactor = secret.NewRedactor(nil, v.named)
	return v
}

// Properties masks a live model.
func (v Redactor) Properties(live map[string]any) map[string]any {
	return v.object(live, v.record.ObservedProperties)
}

// Attributes masks live attributes.
func (v Redactor) Attributes(live map[string]any) map[string]any {
	return v.object(live, v.record.Attributes)
}

// Failure masks an error.
func (v Redactor) Failure(err error) error {
	err = masking{redactor: v.redactor}.failure(err)
	var failure *provider.Error
	if v.blind && errors.As(err, &failure) {
		failure.Message = "what the service has said is withheld: it may quote a part of a NoEcho value"
	}
	return err
}

// object masks each member like what was read of it before, which has its shape, and else like what was sent.
func (v Redactor) object(live, before map[string]any) map[string]any {
	if live == nil {
		return nil
	}
	out := make(map[string]any, len(live))
	for name, value := range live {
		sent := v.record.Properties[name]
		if v.secrets(sent) > v.secrets(before[name]) {
			value = v.like(sent, value)
		}
		out[name] = secret.Leaves(v.like(before[name], value), func(leaf any) any {
			if secret.HasReference(leaf) {
				return leaf
			}
			return v.redactor.Value(leaf)
		})
	}
	return out
}

// secrets counts the leaves that stand for one.
func (v Redactor) secrets(recorded any) (n int) {
	secret.Leaves(recorded, func(leaf any) any {
		if text, ok := leaf.(string); ok && (strings.Contains(text, secret.Mask) || secret.HasReference(text) && !v.plain[text]) {
			n++
		}
		return leaf
	})
	return n
}

// like masks a live value where a recorded one has secrets. Where it can't be told what has become of one, all is masked that may be it.
func (v Redactor) like(recorded, live any) any {
	if live == nil || v.secrets(recorded) == 0 {
		return live
	}
	switch was := recorded.(type) {
	case string:
		return was
	case map[string]any:
		if now, ok := live.(map[string]any); ok {
			return v.members(was, now)
		}
	case []any:
		if now, ok := live.([]any); ok {
			return v.items(was, now)
		}
	}
	return secret.Masked(live)
}

func (v Redactor) members(was, now map[string]any) map[string]any {
	renamed := false
	for name, value := range was {
		renamed = renamed || now[name] == nil && v.secrets(value) > 0
	}
	out := make(map[string]any, len(now))
	for name, value := range now {
		if out[name] = v.like(was[name], value); renamed && was[name] == nil {
			out[name] = secret.Masked(value)
		}
	}
	return out
}

// items pairs the items of lists, whose order may have changed: first those that are the same, then those that are but for secrets.
func (v Redactor) items(was, now []any) []any {
	out, left, paired := slices.Clone(now), slices.Clone(was), make([]bool, len(now))
	for _, fits := range []func(recorded, live any) bool{
		reflect.DeepEqual,
		func(recorded, live any) bool { return reflect.DeepEqual(recorded, v.like(recorded, live)) },
		func(any, any) bool { return len(was) == 1 && len(now) == 1 },
	} {
		for i, item := range now {
			if paired[i] {
				continue
			}
			if at := slices.IndexFunc(left, func(recorded any) bool { return fits(recorded, item) }); at >= 0 {
				out[i], paired[i] = v.like(left[at], item), true
				left = slices.Delete(left, at, at+1)
			}
		}
	}
	lost := v.secrets(left) > 0
	for i, item := range now {
		mayBe := func(recorded any) bool {
			return v.secrets(recorded) > 0 && reflect.DeepEqual(recorded, v.like(recorded, item))
		}
		if !paired[i] && (lost || slices.ContainsFunc(was, mayBe)) {
			out[i] = secret.Masked(item)
		}
	}
	return out
}
