package readback

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/livemodel"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// Unremoved returns the sorted names of the properties that an update has removed, wholly or in part, and that have their previous values in
// live. It leaves out the settings that are listed as kept, and the values that may be defaults. defaults has the values that the provider sends
// in place of removed properties, and may be nil.
func Unremoved(req provider.Request, defaults, live map[string]any) []string {
	return removalOf(req, defaults).remainingFields(nil, req.Previous, req.Properties, live)
}

// Untagged returns the property of the tags if it is among those of Unremoved. AWS neither adds nor keeps a user's tag by itself.
func Untagged(req provider.Request, live map[string]any) []string {
	r := removalOf(req, nil)
	return slices.DeleteFunc(r.remainingFields(nil, req.Previous, req.Properties, live), func(name string) bool { return !r.isTags(name) })
}

// NotReset returns those properties of Unremoved for which an SDK provider has sent a reset value that AWS has not applied. It leaves out
// the properties that another resource may have set again.
func NotReset(req provider.Request, defaults, live map[string]any) []string {
	r := removalOf(req, defaults)
	resets := collections.Merge(defaults, r.listed)

	var unapplied []string
	for dotted, reset := range resets {
		path := strings.Split(dotted, ".")
		was, _ := jsonvalue.Field(req.Previous, path...)
		is, _ := jsonvalue.Field(req.Properties, path...)
		now, _ := jsonvalue.Field(live, path...)
		_, depends := reset.(resourcetype.Described)
		depends = depends || resourcetype.Of(req.Type).Kept(dotted) // A setting that is both kept and reset has a condition.
		if is == nil && !depends && differ(path, was, reset, r.compared) && r.covers(path, now, was) {
			unapplied = append(unapplied, path[0])
		}
	}

	return slices.DeleteFunc(r.remainingFields(nil, req.Previous, req.Properties, live), func(name string) bool {
		return !slices.Contains(unapplied, name) || setByOthers(name)
	})
}

// setByOthers reports whether a resource of some type sets a property of that name on its target, as Custom::LogRetention does.
func setByOthers(property string) bool {
	for facts := range resourcetype.All() {
		if slices.Contains(facts.Sets.Properties, property) {
			return true
		}
	}
	return false
}

func removalOf(req provider.Request, defaults map[string]any) removal {
	r := removal{update: update{req.Schema(), resourcetype.Of(req.Type)}, desired: req.Properties, defaults: defaults, listed: map[string]any{}}
	for _, setting := range provider.RemovedSettings(req.Type, provider.RouteSDK, req.Previous, req.Properties) {
		r.listed[setting.Path] = setting.Value
	}
	return r
}

// removal finds the values that have outlasted their removal from the template.
type removal struct {
	update
	desired, defaults map[string]any
	// listed maps the dotted path of each removed setting that the type's Removals list to its reset value, or to nil if it is kept.
	listed map[string]any
}

// remainingFields returns the sorted fields of an object in which a removed value remains.
func (r removal) remainingFields(path []string, was, is, live map[string]any) []string {
	// A new field may be another way to write a removed one, as Definition is for DefinitionString. A read then returns both.
	adds := slices.ContainsFunc(slices.Collect(maps.Keys(is)), func(name string) bool { return is[name] != nil && was[name] == nil })

	return slices.DeleteFunc(slices.Sorted(maps.Keys(was)), func(name string) bool {
		mayHaveMoved := adds && is[name] == nil
		return mayHaveMoved || !r.remains(livemodel.Below(path, name), was[name], is[name], live[name])
	})
}

// remains reports whether the live value at a path has something that the update has removed.
func (r removal) remains(path []string, was, is, live any) bool {
	if was == nil || live == nil || !r.compared(path) || r.t.Replacement(path) == schema.ReplaceAlways {
		return false
	}
	if is == nil {
		return r.covers(path, live, was) && !r.mayStay(path, was)
	}

	switch was := Parsed(was).(type) {
	case map[string]any:
		desired, isObject := Parsed(is).(map[string]any)
		current, _ := Parsed(live).(map[string]any)
		return isObject && len(r.remainingFields(path, was, desired, current)) > 0
	case []any:
		desired := jsonvalue.Items(Parsed(is))
		return len(desired) < len(was) && r.covers(path, live, was) && r.losesChosenItem(path, was, desired)
	}
	return false
}

func (r removal) covers(path []string, live, want any) bool {
	if len(path) == 1 {
		return Covers(r.t, path[0], live, want)
	}
	return comparison{r.t}.covers(r.t.At(path), live, want)
}

// losesChosenItem reports whether a list had an item that can't be a default, and that differs from all of the desired items.
func (r removal) losesChosenItem(path []string, was, desired []any) bool {
	if len(path) == 1 && r.isTags(path[0]) {
		return len(ownTags(desired)) < len(ownTags(was))
	}

	at := livemodel.Below(path, "*")
	return slices.ContainsFunc(was, func(old any) bool {
		return r.chosen(at, old) && !slices.ContainsFunc(desired, func(item any) bool { return !differ(at, item, old, r.compared) })
	})
}

// mayStay reports whether a correct update may leave the value that it has removed from a path.
func (r removal) mayStay(path []string, was any) bool {
	reset, isListed := r.listed[strings.Join(path, ".")]
	_, depends := reset.(resourcetype.Described)
	switch {
	case isListed && reset == nil:
		return true
	case isListed && !depends && !unset(reset):
		return !differ(path, reset, was, r.compared) && !differ(path, was, reset, r.compared)
	case len(path) == 1 && !depends && r.clears(path[0]):
		return unset(was)
	}
	return !r.chosen(path, was)
}

// clears reports whether a property is known to have no value without the template: a new resource has none, or the provider empties it.
func (r removal) clears(name string) bool {
	sent, isSent := r.defaults[name]
	return !r.isTags(name) && ((isSent && unset(sent)) || slices.Contains(r.facts.InitiallyUnset, name))
}

// unset reports whether a value has only what a service may return for a setting that is not set.
func unset(v any) bool {
	return !jsonvalue.Any(Parsed(v), func(leaf any) bool {
		return leaf != nil && !slices.Contains([]string{"", "0", "false", "none", "off", "disabled"}, strings.ToLower(fmt.Sprint(leaf)))
	})
}

// provided matches the ARNs and descriptions that AWS may choose by itself, such as a managed key or a service-linked role.
var provided = lazy.Regexp(`(?i):(cloudformation|kms|sts):|:root$|:role/aws|default|^\s*(no description)?$`)

// chosen reports whether a value has a part that AWS does not fill in: a tag, a description, or an ARN. The schemas don't say what the
// defaults are, so any other value may be one.
func (r removal) chosen(path []string, v any) bool {
	if r.isTags(path[0]) {
		tags := v
		if len(path) > 1 {
			tags = map[string]any{path[1]: v}
		}
		return len(ownTags(tags)) > 0
	}

	found := false
	jsonvalue.Walk(Parsed(v), slices.Clone(path), func(at []string, leaf any) {
		text, _ := leaf.(string)
		if provided().MatchString(text) || r.t.IsReadOnly(at) {
			return
		}

		describes := slices.Contains([]string{"Comment", "Description"}, at[len(at)-1])
		// AWS may derive an ARN from one that another property has, as that of a state machine from that of its version.
		refers := strings.HasPrefix(text, "arn:") && !jsonvalue.Contains(collections.Omit(r.desired, path[0]), text)
		found = found || describes || refers
	})
	return found
}
