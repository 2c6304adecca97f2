package imports

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// refuseReplacement refuses a resource that contradicts the template in a property that can't be updated. No deploy could make such a
// resource match, and its state would describe a resource that does not exist.
func (q *Search) refuseReplacement(r *state.Resource, f *found) error {
	for _, name := range slices.Sorted(maps.Keys(q.Properties)) {
		if q.HasSecret(name) || touches(q.Type.WriteOnly, name) || !needsReplacement(q.Type, name, f.Properties[name], q.Properties[name]) {
			continue
		}
		live, err := format.Marshal(r.ObservedProperties[name])
		if err != nil {
			return err
		}
		refused := q.refusal("import_mismatch", f.PhysicalID+" has another "+name+" than the template, and that can't be updated",
			"Write the value that AWS reports into the app, or import another resource.")
		refused[0].Path, refused[0].Detail = "Properties."+name, "AWS reports "+strings.Join(strings.Fields(string(live)), " ")
		return refused
	}
	return nil
}

// needsReplacement reports whether only a replacement leads from the live value of a property to the wanted one.
func needsReplacement(t *schema.Type, name string, live, wanted any) bool {
	// Services change the case of names and enumerations, but nested values such as the attributes of a key are case-sensitive.
	if text, ok := live.(string); ok && strings.EqualFold(text, physical.Text(wanted)) {
		return false
	}
	wanted = AsDocument(wanted)
	action, _ := diff.Reassess(t, t.Name, map[string]any{name: contradicted(live, wanted)}, map[string]any{name: wanted})
	return action == diff.ActionReplace
}

// contradicted returns the wanted value, with the live value in the places where the two contradict each other. A field that the service
// adds, leaves out or spells differently is not a contradiction.
func contradicted(live, wanted any) any {
	switch wanted := wanted.(type) {
	case map[string]any:
		have, _ := AsDocument(live).(map[string]any)
		out := make(map[string]any, len(wanted))
		for key, value := range wanted {
			out[key] = contradicted(have[key], value)
		}
		return out
	case []any:
		have, _ := live.([]any)
		lacking := func(item any) bool {
			return !slices.ContainsFunc(have, func(v any) bool { return reflect.DeepEqual(contradicted(v, item), item) })
		}
		// Services add zones and similar values to lists of scalars. One more object, such as a sort key, is a difference.
		isObject := func(item any) bool { _, ok := item.(map[string]any); return ok }
		if len(have) > 0 && (slices.ContainsFunc(wanted, lacking) || len(have) > len(wanted) && slices.ContainsFunc(wanted, isObject)) {
			return have
		}
		return wanted
	}
	if _, isList := live.([]any); isList || sameValue(physical.Text(live), physical.Text(wanted)) {
		return wanted
	}
	return live
}

// sameValue reports whether two scalars may be spellings of one value: a name and its ARN, a version and its patch release, a domain with
// and without its final dot, or the alias of a KMS key and anything else.
func sameValue(a, b string) bool {
	if len(a) > len(b) {
		a, b = b, a
	}
	isBool := strings.EqualFold(a, "true") || strings.EqualFold(a, "false")
	return a == "" || a == b || isBool && strings.EqualFold(a, b) || strings.HasPrefix(b, a+".") ||
		strings.HasPrefix(b, "arn:") && (strings.HasPrefix(b, a) || strings.Contains(b, ":"+a) || strings.Contains(b, "/"+a)) ||
		strings.HasSuffix(b, "/"+a) || strings.Contains(a, "alias/") != strings.Contains(b, "alias/")
}

// AsDocument returns the object that a JSON text encodes, and any other value unchanged.
func AsDocument(v any) any {
	var document map[string]any
	if text, ok := v.(string); ok && strings.HasPrefix(text, "{") && format.Unmarshal([]byte(text), &document) == nil {
		return document
	}
	return v
}
