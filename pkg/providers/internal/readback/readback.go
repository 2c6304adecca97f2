// Package readback compares the read at the end of an update with the properties from before the update. It finds the changes and removals
// that AWS has accepted and not applied. SDK providers and Cloud Control share it, and it does no I/O.
//
// A difference between a live value and the template proves nothing, because services normalize values and fill in defaults. The package
// therefore reports a property only if the read has its previous value, and a correct update could not have left that value.
package readback

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// Warning returns the message for properties that still have values which the template has dropped. It names them, and quotes no value.
func Warning(properties []string) string {
	return "a read after the update still has the removed value of " + strings.Join(properties, ", ") +
		"; AWS may keep it, another resource may declare it, or the read may be late, so state the value that you want"
}

// Unchanged returns the sorted names of the properties that an update has changed, and that certainly have their previous values in live.
func Unchanged(req provider.Request, live map[string]any) []string {
	u := update{req.Schema(), resourcetype.Of(req.Type)}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(req.Properties)), func(name string) bool {
		return !u.stillPrevious(name, req.Previous[name], req.Properties[name], live[name])
	})
}

// update has what is known of the type of an updated resource.
type update struct {
	t     *schema.Type
	facts *resourcetype.Facts
}

// compared reports whether a read shows the effect of a write to a path.
func (u update) compared(path []string) bool {
	return !u.t.IsWriteOnly(path) && u.facts.ReadsBack(path[len(path)-1])
}

func (u update) isTags(name string) bool { return name == cmp.Or(u.t.TagProperty, "Tags") }

// stillPrevious reports whether a changed property certainly still has its previous value. Two things must hold: the live value matches the
// previous value, and the new value is not just another spelling of the previous value.
func (u update) stillPrevious(name string, was, is, live any) bool {
	if was == nil || is == nil || !Covers(u.t, name, live, was) || Covers(u.t, name, live, is) {
		return false
	}
	if !u.isTags(name) {
		return differ([]string{name}, was, is, u.compared)
	}

	before := ownTags(was)
	for key, value := range ownTags(is) {
		if old, had := before[key]; !had || old != value {
			return true
		}
	}
	return false
}

// ownTags returns the tags of a list or a map, without those that AWS reserves.
func ownTags(v any) map[string]string {
	tags := map[string]string{}
	if byKey, isMap := Parsed(v).(map[string]any); isMap {
		for key, value := range byKey {
			tags[key], _ = jsonvalue.FormatScalar(value)
		}
	} else {
		for _, tag := range jsonvalue.Objects(Parsed(v)) {
			tags[fmt.Sprint(tag["Key"])], _ = jsonvalue.FormatScalar(tag["Value"])
		}
	}

	maps.DeleteFunc(tags, func(key, _ string) bool { return strings.HasPrefix(key, "aws:") })
	return tags
}
