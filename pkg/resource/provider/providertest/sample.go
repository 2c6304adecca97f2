package providertest

import (
	"encoding/json"
	"maps"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// Sample returns a value for a property, with every field of the property's schema set. Tests use the value to find fields that a provider
// can't send. For a union, Sample uses the first alternative.
func Sample(t *schema.Type, property string) any { return sample(t, t.Properties[property], nil) }

func sample(t *schema.Type, p *schema.Property, within []string) any {
	switch p.Kind {
	case schema.KindInteger, schema.KindNumber:
		return json.Number("1")
	case schema.KindBoolean:
		return true
	case schema.KindList:
		return []any{sample(t, p.Elem, within)}
	case schema.KindMap:
		return map[string]any{"key": sample(t, p.Elem, within)}
	case schema.KindUnion:
		return sample(t, p.Alternatives[0], within)
	case schema.KindObject:
		out := map[string]any{}
		// A schema definition may refer to itself, so skip one that is already being expanded.
		if def := t.Definitions[p.Ref]; def != nil && !slices.Contains(within, p.Ref) {
			for _, name := range slices.Sorted(maps.Keys(def.Properties)) {
				out[name] = sample(t, def.Properties[name], append(within[:len(within):len(within)], p.Ref))
			}
		}
		return out
	case schema.KindJSON:
		return map[string]any{}
	}
	if len(p.Enum) > 0 {
		return p.Enum[0]
	}
	return "text"
}

// Properties parses JSON properties, with json.Number for numbers as in the engine.
func Properties(t testing.TB, text string) map[string]any {
	t.Helper()
	var out map[string]any
	if err := format.Unmarshal([]byte(text), &out); err != nil {
		t.Fatal(err)
	}
	return out
}
