package secrets

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/schema"
	"github.com/slipway-cdk/slipway/pkg/secret"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// inReferences copies current, and takes the leaf from resolved wherever expression has a dynamic reference.
func inReferences(expression, resolved, current any) any {
	switch x := expression.(type) {
	case map[string]any:
		r, okR := resolved.(map[string]any)
		s, okS := current.(map[string]any)
		if !okR || !okS {
			return current
		}
		out := make(map[string]any, len(s))
		for k, v := range s {
			out[k] = inReferences(x[k], r[k], v)
		}
		return out
	case []any:
		r, okR := resolved.([]any)
		s, okS := current.([]any)
		if !okR || !okS || len(r) != len(x) || len(s) != len(x) {
			return current
		}
		out := make([]any, len(x))
		for i := range x {
			out[i] = inReferences(x[i], r[i], s[i])
		}
		return out
	}
	if secret.HasReference(expression) {
		return resolved
	}
	return current
}

// lastObserved returns a function that looks up the value that was last read for a property, or nil if none was. For two kinds of property
// the function returns the desired value instead: a create-only property can't have changed, and a custom resource is sent all properties
// with every update anyway.
func lastObserved(in runstore.OperationInput, t *schema.Type) func(property string, now any) any {
	var before state.Resource
	// After a failed update, the resource may no longer have the observed values.
	if in.Attempted != nil || runstore.Unmarshal(in.Before, &before) != nil {
		before.ObservedProperties = nil
	}
	return func(property string, now any) any {
		if provider.IsCustom(t.Name) || slices.Contains(t.CreateOnly, property) {
			return now
		}
		return before.ObservedProperties[property]
	}
}

// sentBefore returns the stored properties with the values that their dynamic references had when they were sent. A provider that sends
// only changes compares with these. The values come from the observed properties. If a value is secret or can't be read, the reference
// stays unresolved. It then differs from the desired value, so the property is sent again.
func sentBefore(recorded, expressions, resolved map[string]any, observed func(property string, now any) any) map[string]any {
	out := make(map[string]any, len(recorded))
	for k, v := range recorded {
		out[k] = v
		if secret.HasReference(v) {
			out[k] = asObserved(v, expressions[k], observed(k, resolved[k]))
		}
	}
	return out
}

// asObserved replaces each dynamic reference in recorded with the observed value, if expression has the same reference at that position.
func asObserved(recorded, expression, observed any) any {
	switch was := recorded.(type) {
	case map[string]any:
		x, okX := expression.(map[string]any)
		s, okS := observed.(map[string]any)
		if !okX || !okS {
			return recorded
		}
		out := make(map[string]any, len(was))
		for k, v := range was {
			out[k] = asObserved(v, x[k], s[k])
		}
		return out
	case []any:
		x, okX := expression.([]any)
		s, okS := observed.([]any)
		if !okX || !okS || len(x) != len(was) || len(s) != len(was) {
			return recorded
		}
		out := make([]any, len(was))
		for i := range was {
			out[i] = asObserved(was[i], x[i], s[i])
		}
		return out
	case string:
		text, ok := observed.(string)
		if ok && expression == recorded && secret.HasReference(was) && !secret.HasReference(text) && !strings.Contains(text, secret.Mask) {
			return text
		}
	}
	return recorded
}
