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

// inReferences takes the resolved leaf where there was a dynamic reference, and the one that is there elsewhere.
func inReferences(expression, resolved, standing any) any {
	switch x := expression.(type) {
	case map[string]any:
		r, okR := resolved.(map[string]any)
		s, okS := standing.(map[string]any)
		if !okR || !okS {
			return standing
		}
		out := make(map[string]any, len(s))
		for k, v := range s {
			out[k] = inReferences(x[k], r[k], v)
		}
		return out
	case []any:
		r, okR := resolved.([]any)
		s, okS := standing.([]any)
		if !okR || !okS || len(r) != len(x) || len(s) != len(x) {
			return standing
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
	return standing
}

// seen tells what was last read of a property, nil where nothing was. A property that can't be changed has the value that it
// had, and a custom resource gets all properties with every update: there the value now stands for the one before.
func seen(in runstore.OperationInput, t *schema.Type) func(property string, now any) any {
	var before state.Resource
	if len(in.Before) > 0 && runstore.Unmarshal(in.Before, &before) != nil {
		before.ObservedProperties = nil
	}
	return func(property string, now any) any {
		if provider.IsCustom(t.Name) || slices.Contains(t.CreateOnly, property) {
			return now
		}
		return before.ObservedProperties[property]
	}
}

// sentBefore are the recorded properties with what their dynamic references came to when they were sent, for a provider that
// sends what has changed. It is what was read of them since. Where that is a secret, or can't be read, the text of the reference
// stays, which is no value: the property is sent anew.
func sentBefore(recorded, expressions, resolved map[string]any, seen func(property string, now any) any) map[string]any {
	out := make(map[string]any, len(recorded))
	for k, v := range recorded {
		out[k] = v
		if secret.HasReference(v) {
			out[k] = asSeen(v, expressions[k], seen(k, resolved[k]))
		}
	}
	return out
}

// asSeen replaces the dynamic references that the desired value has at the same place by what was seen there.
func asSeen(recorded, expression, seen any) any {
	switch was := recorded.(type) {
	case map[string]any:
		x, okX := expression.(map[string]any)
		s, okS := seen.(map[string]any)
		if !okX || !okS {
			return recorded
		}
		out := make(map[string]any, len(was))
		for k, v := range was {
			out[k] = asSeen(v, x[k], s[k])
		}
		return out
	case []any:
		x, okX := expression.([]any)
		s, okS := seen.([]any)
		if !okX || !okS || len(x) != len(was) || len(s) != len(was) {
			return recorded
		}
		out := make([]any, len(was))
		for i := range was {
			out[i] = asSeen(was[i], x[i], s[i])
		}
		return out
	case string:
		text, ok := seen.(string)
		if ok && expression == recorded && secret.HasReference(was) && !secret.HasReference(text) && !strings.Contains(text, secret.Mask) {
			return text
		}
	}
	return recorded
}
