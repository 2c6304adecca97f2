package sandbox

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/livemodel"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// full generates resource properties in which every property is set. It can also change their values, to test updates.
type full struct{ minimal }

// fullDepth is the maximum nesting depth at which optional fields are set. A limit is needed because definitions can be recursive. Deeper
// fields are still set if they lead to a create-only or write-only field.
const fullDepth = 3

func (g full) special(path []string) bool {
	prefix := strings.Join(path, "/") + "/"
	return slices.ContainsFunc(slices.Concat(g.t.CreateOnly, g.t.WriteOnly), func(p string) bool { return strings.HasPrefix(p+"/", prefix) })
}

func (g full) fields(def *schema.Definition, path []string) map[string]any {
	model := g.object(def, len(path))
	if def == nil {
		return model
	}
	for _, name := range slices.Sorted(maps.Keys(def.Properties)) {
		at := livemodel.Below(path, name)
		if g.t.IsReadOnly(at) || len(at) > fullDepth && !g.special(at) {
			continue
		}
		if v := g.filled(def.Properties[name], at); g.valid(def.Properties[name], v) {
			model[name] = v
		}
	}
	return model
}

func (g full) filled(p *schema.Property, path []string) any {
	switch p.Kind {
	case schema.KindObject:
		return g.fields(g.t.Definitions[p.Ref], path)
	case schema.KindUnion:
		return g.filled(p.Alternatives[0], path)
	case schema.KindJSON:
		return map[string]any{"key": "value"}
	case schema.KindMap:
		return map[string]any{"key": g.filled(p.Elem, livemodel.Below(path, "*"))}
	case schema.KindList:
		var items []any
		for range max(1, aws.ToInt(p.MinItems)) {
			items = append(items, g.filled(p.Elem, livemodel.Below(path, "*")))
		}
		return items
	}
	return g.value(p, len(path))
}

func (g full) valid(p *schema.Property, v any) bool {
	alone := *g.t
	alone.Definition = schema.Definition{Properties: map[string]*schema.Property{"Value": p}}
	return len(schema.Validate(&alone, map[string]any{"Value": v}, schema.Options{})) == 0
}

// changed returns v with each scalar value that can be updated in place set to a different valid value.
func (g full) changed(v any, path []string) any {
	if g.t.Replacement(path) == schema.ReplaceAlways || g.t.IsReadOnly(path) {
		return v
	}
	p := g.t.At(path)
	var candidates []any
	switch v := v.(type) {
	case map[string]any:
		out := map[string]any{}
		for _, key := range slices.Sorted(maps.Keys(v)) {
			out[key] = g.changed(v[key], livemodel.Below(path, key))
		}
		return out
	case []any:
		return collections.Map(v, func(item any) any { return g.changed(item, livemodel.Below(path, "*")) })
	case bool:
		return !v
	case json.Number:
		n, _ := v.Float64() // The number comes from JSON, so it is valid.
		candidates = []any{json.Number(strconv.FormatFloat(n+1, 'f', -1, 64)), json.Number(strconv.FormatFloat(n-1, 'f', -1, 64))}
	case string:
		candidates = []any{v + "1"}
		if text := p.Of(schema.KindString); text != nil && !g.valid(p, v+"1") {
			candidates = append(collections.AnyList(text.Enum), g.value(text, 0), g.value(text, 0))
		}
	}
	for _, candidate := range candidates {
		if !jsonvalue.Equal(candidate, v) && (p == nil || g.valid(p, candidate)) {
			return candidate
		}
	}
	return v
}
