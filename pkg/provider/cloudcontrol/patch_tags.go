package cloudcontrol

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/livemodel"
	"github.com/slipway-cdk/slipway/internal/model/physical"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/internal/util/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/secret"
)

// tags patches a property that holds tags, and keeps the live tags that the template has never had. It returns false if the property
// needs no such care.
func (p *patcher) tags(name string, was, is, live any) bool {
	at := []string{name}
	if !strings.HasSuffix(name, "Tags") || p.t.IsWriteOnly(at) {
		return false
	}
	previous := tagsByKey(was)
	desired := tagsByKey(is)
	current := tagsByKey(live)
	// Other properties with such a name may select resources, so only AWS's own tags are known to be foreign there.
	own := name == cmp.Or(p.t.TagProperty, "Tags")
	// The same holds if the previous keys are secret, because any live tag may then be one of them.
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

// tagsByKey returns the values of a map of tags, or the items of a list of tags.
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
