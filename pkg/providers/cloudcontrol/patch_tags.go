package cloudcontrol

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/livemodel"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// tags patches a property that holds tags, preserving any tags that were added outside the template. It returns false if the property can
// be patched in the ordinary way.
func (p *patcher) tags(name string, was, is, live any) bool {
	at := []string{name}
	if !strings.HasSuffix(name, "Tags") || p.t.IsWriteOnly(at) {
		return false
	}
	previous := tagsByKey(was)
	desired := tagsByKey(is)
	current := tagsByKey(live)
	// Tags that were added outside the template are preserved only in the resource's own tag property. Another property with a tag-like name
	// may select resources by tag instead. In such a property, only AWS's reserved ("aws:") tags are preserved.
	own := name == cmp.Or(p.t.TagProperty, "Tags")
	// The state stores a tag key that was a secret only in redacted form. If the previous template had such a key, any live tag could be
	// that tag, so it is unknown which tags were added outside the template. Preserve only AWS's reserved ("aws:") tags in that case.
	for key := range previous {
		own = own && !strings.Contains(key, secret.Mask) && !secret.HasReference(key)
	}
	var foreign []any
	for _, key := range slices.Sorted(maps.Keys(current)) {
		if desired[key] == nil && (reservedTag(key) || own && previous[key] == nil) {
			foreign = append(foreign, current[key])
		}
	}
	list, isList := is.([]any)
	_, isMap := is.(map[string]any)
	switch _, liveMap := live.(map[string]any); {
	case len(foreign) == 0:
		return false
	case liveMap && (isMap || is == nil):
		for _, key := range slices.DeleteFunc(collections.UnionKeys(previous, desired), reservedTag) {
			p.value(livemodel.Below(at, key), previous[key], desired[key], current[key], true)
		}
		return true
	case !liveMap && (isList || is == nil):
		p.changed = true
		p.set(at, slices.Concat(list, foreign))
		return true
	}
	return false
}

func reservedTag(key string) bool { return strings.HasPrefix(strings.ToLower(key), "aws:") }

// tagsByKey indexes tags by their keys. For a map of tags, the result holds the tag values. For a list of tags, it holds the list's items.
func tagsByKey(tags any) map[string]any {
	if byKey, ok := tags.(map[string]any); ok {
		return byKey
	}
	byKey := map[string]any{}
	for _, tag := range jsonvalue.Objects(tags) {
		if key := cmp.Or(physical.Text(tag["Key"]), physical.Text(tag["TagKey"]), physical.Text(tag["key"])); key != "" {
			byKey[key] = tag
		}
	}
	return byKey
}
