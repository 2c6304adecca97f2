package diff

import (
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Judged returns an entry and the desired properties of a resource by their values, however the template spells them. A string such as
// "True" is a boolean where the schema has one, and a dynamic reference to a plain SSM parameter is the value that AWS has or will get.
// A reference whose new value is not known stays on both sides.
//
// was may be the entry of another resource, or nil. desired is nil for a resource that leaves the template. The results must not be stored.
func (r Result) Judged(id string, was *state.Resource, desired map[string]any) (*state.Resource, map[string]any) {
	d := r.differ
	if d == nil {
		return was, desired
	}

	values, read := r.SSMValues[id]
	if own := d.in.recorded(id); !read && own != nil {
		values = recordedValues(own)
	}
	if len(values) > 0 && desired != nil {
		desired = withValues(desired, values).(map[string]any)
	}
	if declared := d.in.Template.Resources[id]; declared != nil && hasBooleanText(desired) {
		desired = withBooleans(d.in.lookup(declared.Type), desired)
	}
	return d.judgedEntry(was, desired), desired
}

// judgedEntry returns was itself if its properties are spelled as their values.
func (d *differ) judgedEntry(was *state.Resource, desired map[string]any) *state.Resource {
	if was == nil {
		return nil
	}
	recorded := recordedValues(was)
	if len(recorded) == 0 && !hasBooleanText(was.Properties) {
		return was
	}

	judged := *was
	judged.Properties = withValues(was.Properties, collections.Omit(recorded, jsonvalue.Texts(desired)...)).(map[string]any)
	judged.Properties = withBooleans(d.in.lookup(was.ResourceType), judged.Properties)
	return &judged
}

// judged is Result.Judged for a visited resource. old is nil if was is.
func (d *differ) judged(id string, was *state.Resource) (old, desired map[string]any) {
	was, desired = d.result.Judged(id, was, d.result.Desired[id])
	if was == nil {
		return nil, desired
	}
	return was.Properties, desired
}

// collision returns the property in which the name of a visited resource conflicts with that of an entry, or "". If the deployment has yet
// to write the parameter that has the name, equal references count as a conflict.
func (d *differ) collision(t *schema.Type, id string, was *state.Resource) string {
	old, desired := d.judged(id, was)
	if _, name := FixedName(t, desired); name == "" {
		return collision(t, was.Properties, d.result.Desired[id])
	}
	return collision(t, old, desired)
}

func hasBooleanText(properties map[string]any) bool {
	return jsonvalue.Any(properties, func(leaf any) bool {
		text, _ := leaf.(string)
		return strings.EqualFold(text, "true") || strings.EqualFold(text, "false")
	})
}

// withBooleans is schema.Type.Typed without the numbers. Plan policies rely on a number that stays a string, and the other checks parse it.
func withBooleans(t *schema.Type, properties map[string]any) map[string]any {
	converted := properties
	jsonvalue.Walk(t.Typed(properties), nil, func(path []string, leaf any) {
		if isBool(leaf) {
			converted = jsonvalue.ReplaceIn(converted, path, leaf)
		}
	})
	return converted
}
