package readback

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// Covers reports whether the live value of a property includes everything in the desired one. The live value may have extra fields, which
// the service filled in, but no extra list items.
func Covers(t *schema.Type, property string, live, want any) bool {
	p := t.Properties[property]
	if p != nil && property == t.TagProperty && (p.Kind == schema.KindList || p.Kind == schema.KindUnion) {
		tags := *p
		tags.Unordered = true
		p = &tags
	}
	return comparison{t}.covers(p, live, want)
}

// comparison compares property values according to the schema of a resource type. Its methods take the value's schema as a
// *schema.Property, which is nil if the schema does not describe the value.
type comparison struct{ t *schema.Type }

func (c comparison) covers(p *schema.Property, live, want any) bool {
	if p == nil {
		p = new(schema.Property)
	}
	switch w := want.(type) {
	case nil:
		return live == nil
	case map[string]any:
		l, ok := Parsed(live).(map[string]any)
		if !ok {
			return false
		}
		for k, v := range w {
			if v != nil && !c.covers(c.field(p, k), l[k], v) {
				return false
			}
		}
		return true
	case []any:
		l, ok := Parsed(live).([]any)
		if !ok || len(l) != len(w) {
			return false
		}
		if p.Unordered {
			return c.matched(p.Elem, l, w)
		}
		return slices.EqualFunc(l, w, func(live, want any) bool { return c.covers(p.Elem, live, want) })
	}
	if doc, isText := Parsed(want).(map[string]any); isText {
		return c.covers(p, live, doc)
	}
	switch live.(type) {
	case nil, map[string]any, []any:
		return false
	}
	return fmt.Sprint(live) == fmt.Sprint(want) || sameNumber(p, live, want)
}

// sameNumber reports whether two values of a numeric property are equal, as 3.0 and 3 are. In a text, such as a version, they differ.
func sameNumber(p *schema.Property, a, b any) bool {
	if p == nil || (p.Kind != schema.KindNumber && p.Kind != schema.KindInteger) {
		return false
	}

	x, errX := strconv.ParseFloat(fmt.Sprint(a), 64)
	y, errY := strconv.ParseFloat(fmt.Sprint(b), 64)
	return errX == nil && errY == nil && x == y
}

// matched reports whether each desired item is covered by a different live item.
func (c comparison) matched(elem *schema.Property, live, want []any) bool {
	left := slices.Clone(live)
	for _, w := range want {
		i := slices.IndexFunc(left, func(l any) bool { return c.covers(elem, l, w) })
		if i < 0 {
			return false
		}
		left = slices.Delete(left, i, i+1)
	}
	return true
}

// field returns the schema of an object's field, or nil.
func (c comparison) field(p *schema.Property, name string) *schema.Property {
	switch p.Kind {
	case schema.KindObject:
		if def := c.t.Definitions[p.Ref]; def != nil {
			return def.Properties[name]
		}
	case schema.KindMap:
		return p.Elem
	case schema.KindUnion:
		for _, a := range p.Alternatives {
			if a.Kind == schema.KindObject {
				return c.field(a, name)
			}
		}
	}
	return nil
}

// Parsed parses a string that contains a JSON object or array. It returns any other value unchanged.
func Parsed(v any) any {
	text, ok := v.(string)
	if !ok || !strings.HasPrefix(strings.TrimSpace(text), "{") && !strings.HasPrefix(strings.TrimSpace(text), "[") {
		return v
	}
	var out any
	if format.Unmarshal([]byte(text), &out) != nil {
		return v
	}
	return out
}
