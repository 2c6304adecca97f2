package secrets

import (
	"context"
	"errors"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// Redactor redacts what is read from a live resource after its deploy has ended, for example by drift detection. The values of its secrets
// are unknown by then, or may have changed. The Redactor therefore redacts mainly by the positions at which the state has secrets, and also
// by value where it knows one.
type Redactor struct {
	record   *state.Resource
	redactor *secret.Redactor
	// blind is true if Reveal has taken values from the live resource. It is not known which part of such a value is the secret.
	blind bool
	// plain is true for the strings whose dynamic references are known not to name a secret.
	plain map[string]bool
	// resolved maps each string that has dynamic references to its value. named maps each secret among those values to its reference.
	resolved map[string]any
	named    map[string]string
}

// Resolve resolves the dynamic references in a value, with the account, region and role of the stack in ctx.
func (vault Vault) Resolve(ctx context.Context, v any) (secret.Resolved, error) {
	a := acting.Of(ctx)
	return vault.resolver(a.RunID, &a.Role).Resolve(ctx, secret.Where{Account: a.Stack.Account, Region: a.Stack.Region}, v)
}

// RedactorFor returns the Redactor for a resource of the stack in ctx. A reference that can't be resolved is treated as a secret, unless
// the state has its value.
func (vault Vault) RedactorFor(ctx context.Context, r *state.Resource) Redactor {
	v := Redactor{record: r, plain: sentAsPlain(r), resolved: map[string]any{}, named: map[string]string{}}
	for _, text := range jsonvalue.Texts(r.Properties) {
		if secret.HasReference(text) {
			resolved, err := vault.Resolve(ctx, text)
			if err == nil {
				v.plain[text] = v.plain[text] || len(resolved.Secrets) == 0
				v.resolved[text] = resolved.Value
			}
			maps.Copy(v.named, resolved.Secrets)
		}
	}
	v.redactor = secret.NewRedactor(nil, v.named)
	return v
}

// RedactorByPosition returns a Redactor that resolves no reference, and so treats each one as a secret unless the state has its value.
func RedactorByPosition(r *state.Resource) Redactor {
	return Redactor{record: r, redactor: secret.NewRedactor(nil, nil), plain: sentAsPlain(r)}
}

// sentAsPlain returns the strings whose dynamic references named only plain SSM parameters when they were last sent.
func sentAsPlain(r *state.Resource) map[string]bool {
	plain := map[string]bool{}
	if r == nil {
		return plain
	}
	for _, at := range r.Resolved() {
		plain[at.Text] = !secret.HasReference(at.Value)
	}
	return plain
}

// Properties redacts live properties.
func (r Redactor) Properties(live map[string]any) map[string]any {
	return r.object(live, r.record.ObservedProperties)
}

// Attributes redacts live attributes.
func (r Redactor) Attributes(live map[string]any) map[string]any {
	return r.object(live, r.record.Attributes)
}

// Failure redacts an error. If Reveal has taken secrets from the live resource, it withholds the whole message.
func (r Redactor) Failure(err error) error {
	err = redactingProvider{redactor: r.redactor}.failure(err)
	var failure *provider.Error
	if r.blind && errors.As(err, &failure) {
		failure.Message = "what the service has said is withheld: it may quote a part of a NoEcho value"
	}
	return err
}

// object redacts each field at the positions where its previously read value has secrets, because that value has the same shape. If the
// property that was sent has more secrets, it redacts at those positions too.
func (r Redactor) object(live, before map[string]any) map[string]any {
	if live == nil {
		return nil
	}
	redactor := r.redactor.Except(PublicTexts(r.record.PhysicalID, r.record.Properties))
	out := make(map[string]any, len(live))
	for name, value := range live {
		sent := r.record.Properties[name]
		if r.secrets(sent) > r.secrets(before[name]) {
			value = r.like(sent, value)
		}
		out[name] = secret.Leaves(r.like(before[name], value), func(leaf any) any {
			if secret.HasReference(leaf) {
				return leaf
			}
			return redactor.Value(leaf)
		})
	}
	return out
}

// secrets counts the leaves of a stored value that are placeholders for a secret.
func (r Redactor) secrets(recorded any) (n int) {
	for _, text := range jsonvalue.Texts(recorded) {
		if strings.Contains(text, secret.Mask) || secret.HasReference(text) && !r.plain[text] {
			n++
		}
	}
	return n
}

// like redacts a live value at the positions where a stored value has secrets. If it can't find a secret's position in the live value, it
// redacts everything that could be that secret.
func (r Redactor) like(recorded, live any) any {
	if live == nil || r.secrets(recorded) == 0 {
		return live
	}
	switch was := recorded.(type) {
	case string:
		return was
	case map[string]any:
		if now, ok := live.(map[string]any); ok {
			return r.fields(was, now)
		}
	case []any:
		if now, ok := live.([]any); ok {
			return r.items(was, now)
		}
	}
	return secret.Masked(live)
}

// fields is like for an object. If a secret's key has disappeared it may have been renamed, so all new keys are redacted.
func (r Redactor) fields(was, now map[string]any) map[string]any {
	renamed := false
	for name, value := range was {
		renamed = renamed || now[name] == nil && r.secrets(value) > 0
	}
	out := make(map[string]any, len(now))
	for name, value := range now {
		out[name] = r.like(was[name], value)
		if renamed && was[name] == nil {
			out[name] = secret.Masked(value)
		}
	}
	return out
}

// items is like for a list, whose order may have changed. It first pairs the items that are equal, and then those that are equal except for
// secrets. It redacts an unpaired item completely if it could contain a secret.
func (r Redactor) items(was, now []any) []any {
	out := slices.Clone(now)
	left := slices.Clone(was)
	paired := make([]bool, len(now))
	for _, fits := range []func(recorded, live any) bool{
		reflect.DeepEqual,
		func(recorded, live any) bool { return reflect.DeepEqual(recorded, r.like(recorded, live)) },
		func(any, any) bool { return len(was) == 1 && len(now) == 1 },
	} {
		for i, item := range now {
			if paired[i] {
				continue
			}
			if at := slices.IndexFunc(left, func(recorded any) bool { return fits(recorded, item) }); at >= 0 {
				out[i] = r.like(left[at], item)
				paired[i] = true
				left = slices.Delete(left, at, at+1)
			}
		}
	}
	lost := r.secrets(left) > 0
	for i, item := range now {
		mayBe := func(recorded any) bool {
			return r.secrets(recorded) > 0 && reflect.DeepEqual(recorded, r.like(recorded, item))
		}
		if !paired[i] && (lost || slices.ContainsFunc(was, mayBe)) {
			out[i] = secret.Masked(item)
		}
	}
	return out
}
