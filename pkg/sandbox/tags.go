package sandbox

import (
	"maps"
	"reflect"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// keepOtherTags adds to changed tags the live ones that the caller has never declared. This mimics the SDK providers, which remove only
// the tags that have left the template.
func (o *operation) keepOtherTags(desired, model map[string]any) {
	name := o.t.TagProperty
	if o.known == nil || reflect.DeepEqual(o.known[name], o.desired[name]) {
		return
	}
	declared := append(tagKeys(o.known[name]), tagKeys(desired[name])...)

	switch live := format.Clone(model[name]).(type) {
	case map[string]any:
		own, _ := desired[name].(map[string]any)
		if others := collections.Omit(live, declared...); len(others) > 0 {
			desired[name] = collections.Merge(others, own)
		}
	case []any:
		isDeclared := collections.Set(declared)
		for _, tag := range jsonvalue.Objects(live) {
			if key := getString(tag, "Key"); key != "" && !isDeclared[key] {
				own, _ := desired[name].([]any)
				desired[name] = append(own, tag)
			}
		}
	}
}

// tagKeys returns the keys of tags, which are a map or a list of keys and values.
func tagKeys(tags any) []string {
	if byKey, isMap := tags.(map[string]any); isMap {
		return slices.Collect(maps.Keys(byKey))
	}
	return collections.Map(jsonvalue.Objects(tags), func(tag map[string]any) string { return getString(tag, "Key") })
}
