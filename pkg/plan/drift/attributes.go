package drift

import (
	"maps"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// The attributes of Elastic Load Balancing are one list, in which each item is a setting of its own. AWS keeps the value of an attribute
// that a template no longer has, and adds attributes with defaults of its choice.

// splitNewAttributes separates the attributes that AWS may have added since the baseline from the rest of a live value. They are those that
// the baseline, the template and Slipway's table of defaults all lack. Any other property is returned whole.
func (s Subject) splitNewAttributes(name string, live any) (rest any, added map[string]any) {
	if !resourcetype.IsAttributeList(s.ResourceType, name) {
		return live, nil
	}

	recorded := tagsByKey(s.ObservedProperties[name])
	declared := tagsByKey(s.Declared()[name])
	added = maps.Clone(tagsByKey(live))
	maps.DeleteFunc(added, func(key string, _ any) bool {
		return recorded[key] != nil || declared[key] != nil || resourcetype.KnowsAttribute(key)
	})
	if len(added) == 0 {
		return live, nil
	}

	known := maps.Clone(tagsByKey(live))
	maps.DeleteFunc(known, func(key string, _ any) bool { return added[key] != nil })
	return tagsLike(known, live, nil), added
}

// withWrittenAttributes returns a list of attributes with the values that the update has changed.
func (u update) withWrittenAttributes(name string, attributes any) any {
	merged := map[string]any{}
	maps.Copy(merged, tagsByKey(attributes))

	before := tagsByKey(u.sentBefore[name])
	for key, value := range tagsByKey(u.sent[name]) {
		if text(before[key]) != text(value) {
			merged[key] = value
		}
	}
	return tagsLike(merged, attributes, nil)
}
