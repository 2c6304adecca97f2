package diff

import (
	"encoding/base64"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// drafter finds the known parts of strings that are unknown as a whole. One reference to a new function makes all of a state machine's
// definition unknown, and a plan still has to show what else changes in it.
type drafter struct {
	resolver   *intrinsic.Resolver
	conditions map[string]bool
	secrets    *comparer
}

// withDrafts returns the desired properties with intrinsic.Unknown.Draft set wherever no secret is involved.
func (d *differ) withDrafts(r *template.Resource, desired map[string]any) map[string]any {
	if intrinsic.HasUnknown(desired) == nil {
		return desired
	}
	// A resolver of its own keeps drafts from using up the template's limit on work.
	dr := drafter{resolver: intrinsic.NewResolver(d.scope), conditions: d.in.Conditions, secrets: &comparer{secrets: d.secrets[r.LogicalID]}}
	return dr.fill(nil, r.Properties, desired).(map[string]any)
}

// HasUnknownPart reports whether a text from an intrinsic.Unknown.Draft contains a placeholder.
func HasUnknownPart(text string) bool { return strings.Contains(text, unknownPrefix) }

// draftOf returns the PropertyChange.Draft of a value, or nil. Within an object or a list it leaves out a Base64-encoded draft, which
// would pass for a known value.
func draftOf(v any) any {
	if whole, unknown := v.(intrinsic.Unknown); unknown && whole.Draft != "" {
		return whole.Draft
	}
	drafted := func(leaf any) bool {
		unknown, _ := leaf.(intrinsic.Unknown)
		return strings.Contains(unknown.Draft, unknownPrefix)
	}
	if !jsonvalue.Any(v, drafted) {
		return nil
	}
	return jsonvalue.Map(v, func(leaf any) any {
		if drafted(leaf) {
			return readable(leaf)
		}
		return Redact(leaf, false)
	})
}

// fill follows a resolved value and its expression in the template together. It returns a copy of the value, with drafts.
func (dr drafter) fill(path []string, expression, value any) any {
	expression = dr.chosen(expression)
	switch value := value.(type) {
	case map[string]any:
		fields, _ := expression.(map[string]any)
		out := maps.Clone(value)
		for key, v := range value {
			if field, ok := fields[key]; ok {
				out[key] = dr.fill(join(path, key), field, v)
			}
		}
		return out
	case []any:
		// The positions differ if an item is AWS::NoValue, or if the stack's tags were added.
		items, _ := expression.([]any)
		if len(items) != len(value) || tags(value) {
			return value
		}
		out := slices.Clone(value)
		for i, v := range value {
			out[i] = dr.fill(join(path, "*"), items[i], v)
		}
		return out
	case intrinsic.Unknown:
		if !dr.secrets.secret(path) {
			value.Draft, _ = dr.composed(expression)
		}
		return value
	}
	return value
}

// chosen returns the selected branch of an Fn::If, and any other expression as it is.
func (dr drafter) chosen(expression any) any {
	call, _ := expression.(map[string]any)
	if arguments, _ := call["Fn::If"].([]any); len(arguments) == 3 {
		name, _ := arguments[0].(string)
		if holds, known := dr.conditions[name]; known && holds {
			return dr.chosen(arguments[1])
		} else if known {
			return dr.chosen(arguments[2])
		}
	}
	return expression
}

// composed returns the draft of an Fn::Join, Fn::Sub or Fn::Base64. ok is false for any other expression.
func (dr drafter) composed(expression any) (draft string, ok bool) {
	call, _ := expression.(map[string]any)
	if plain, encodes := call["Fn::Base64"]; encodes {
		draft, ok = dr.composed(dr.chosen(plain))
		return base64.StdEncoding.EncodeToString([]byte(draft)), ok
	}
	separator, operands := template.TextParts(call)
	var parts []string
	for _, operand := range operands {
		operand = dr.chosen(operand)
		part, ok := dr.composed(operand)
		if !ok {
			value, err := dr.resolver.Resolve(operand, "")
			if _, none := value.(intrinsic.NoValue); none {
				continue
			}
			if part, ok = jsonvalue.FormatScalar(Redact(value, false)); err != nil || !ok {
				return "", false
			}
		}
		parts = append(parts, part)
	}
	return strings.Join(parts, separator), len(operands) > 0
}
