package drift

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// AlsoRead lists the properties that drift detection asks the provider to read even if the template does not set them.
func (s Subject) AlsoRead() []string {
	if s.byCloudControl() {
		return nil // There is nothing extra to request, because Cloud Control always returns all properties.
	}
	return resourcetype.Of(s.ResourceType).InitiallyUnset
}

func (s Subject) byCloudControl() bool { return s.ProvisionedBy == "cc-api" }

// knownUnset tells apart the two reasons why a property can be missing from the baseline (the recorded AWS values). It returns true if the
// property is known to have been unset in AWS, and false if the provider may simply not have read it.
func (s Subject) knownUnset(name string) bool {
	if slices.Contains(resourcetype.Of(s.ResourceType).AccessLists, name) {
		return true
	}
	if complete, unread := s.Baseline(); complete {
		return !slices.Contains(unread, name) && !s.isNewerThanBaseline(name)
	}
	return s.ObservedProperties != nil && s.shape().isTags([]string{name}) && !slices.Contains(s.AlsoRead(), name)
}

// isNewerThanBaseline reports whether Slipway has learned of a property since the baseline was read. AWS may have given it a default.
func (s Subject) isNewerThanBaseline(name string) bool {
	return s.shape().builtIn().Added[name] > s.Extensions.Baseline.Get().Revision
}

// builtIn returns the type's schema without the additions of a region's registry.
func (t shape) builtIn() *schema.Type { return cmp.Or(t.embedded, t.Type) }

// AfterCreate makes the properties that were read after a create (ObservedProperties) the baseline for drift detection. It marks the
// baseline as complete, which means that a property missing from it was unset in AWS. unread lists the properties that the provider did not
// read. A property whose read contradicts the template is left out, and is then compared with the template.
func AfterCreate(r *state.Resource, unread []string) {
	t := Subject{Resource: r}.shape()
	sent := r.ResolvedProperties()
	baseline := maps.Clone(r.ObservedProperties)
	maps.DeleteFunc(baseline, func(name string, read any) bool { return t.readTooEarly(name, nil, sent[name], read) })
	unknown := slices.DeleteFunc(slices.Clone(unread), func(name string) bool {
		return slices.Contains(resourcetype.Of(r.ResourceType).InitiallyUnset, name)
	})
	r.SetCompleteBaseline(baseline, unknown, t.builtIn().Revision())
}

// MayHaveSideEffects reports whether an update can make AWS change properties that the update does not write. For example, setting a KMS
// key on a queue turns SqsManagedSseEnabled off. The two most frequent kinds of update, tag changes and function code changes, have no
// side effects.
func MayHaveSideEffects(before *state.Resource, desired map[string]any) bool {
	t := Subject{Resource: before}.shape()
	return len(before.UnsettledProperties) > 0 || secret.HasReference(desired) || slices.ContainsFunc(collections.UnionKeys(before.Properties, desired), func(name string) bool {
		harmless := t.isTags([]string{name}) || slices.Contains(resourcetype.Of(before.ResourceType).NoSideEffects, name)
		return !harmless && (text(before.Properties[name]) != text(desired[name]) || strings.Contains(text(desired[name]), secret.Mask))
	})
}

// Changed lists the properties whose live values differ from the values that drift detection expects. The result is never nil.
// extended is as in Subject.Extended.
func Changed(extended *schema.Type, r *state.Resource, live map[string]any) []string {
	t := Subject{Resource: r}.Extended(extended).shape()
	changed := []string{}
	for _, name := range collections.UnionKeys(r.ObservedProperties, live) {
		if !t.same(name, r.ObservedProperties[name], live[name]) {
			changed = append(changed, name)
		}
	}
	return changed
}

// AfterUpdate sets the baseline (the values that drift detection expects) of an updated resource. A property's baseline becomes its new
// live value if the update wrote the property, or if the property had not drifted before. Every other property keeps its baseline.
//
// The caller must set after.ObservedProperties to the properties that were read after the update. unread lists the properties that the
// provider did not read. drifted is the result of calling Changed before the update, or nil if the resource was not read then.
// extended is as in Subject.Extended.
func AfterUpdate(extended *schema.Type, before, after *state.Resource, drifted, unread []string) {
	live := after.ObservedProperties
	if live == nil {
		after.SetBaseline(nil, false, nil)
		return
	}
	u := update{
		Subject: Subject{Resource: before}.Extended(extended), sentBefore: before.ResolvedProperties(), sent: after.ResolvedProperties(), readBefore: drifted != nil,
	}
	// An update can switch a resource from Cloud Control to a provider that calls the service's own API, or back. Cloud Control reads more
	// properties than such a provider. After a switch, a property that is missing from the previously recorded values may therefore have
	// been unread rather than unset.
	sameReader := u.byCloudControl() == Subject{Resource: after}.byCloudControl()
	t := u.shape()
	baseline := maps.Clone(live)
	var stillUnread []string
	for _, name := range unread {
		if was := before.ObservedProperties[name]; t.normalize([]string{name}, was) != nil {
			baseline[name] = was
		} else if !u.knownUnset(name) {
			stillUnread = append(stillUnread, name)
		}
	}
	for _, name := range collections.UnionKeys(before.ObservedProperties, live) {
		was := before.ObservedProperties[name]
		now := live[name]
		inSync := t.same(name, was, now) || drifted != nil && !slices.Contains(drifted, name)
		neverRecorded := t.normalize([]string{name}, was) == nil && u.sentBefore[name] == nil && !(sameReader && u.knownUnset(name))
		if !inSync && !neverRecorded && !slices.Contains(unread, name) {
			put(baseline, name, u.baselineOf(name, was, now))
		}
	}
	stillUnread = append(stillUnread, u.dropStale(baseline, live, drifted, unread)...)

	// S3 can't turn Object Lock off, and the read after an update may skip it. Once the template lacks it, only the baseline knows it.
	if resourcetype.Of(u.ResourceType).SetByObjectLock != nil && enablesObjectLock(u.sentBefore) && !enablesObjectLock(u.sent) {
		baseline["ObjectLockEnabled"] = true
	}

	after.SetCompleteBaseline(baseline, stillUnread, t.builtIn().Revision())
	forgetRemovedExtra(extended, after, live, unread)
	forgetOverwritten(u.Subject, Subject{Resource: after}.Extended(extended))
}

// update describes an update of a resource. Subject is the resource before the update. sentBefore has the properties that were sent to AWS
// earlier, and sent has those that the update sent.
type update struct {
	Subject
	sentBefore, sent map[string]any
	readBefore       bool
}

// baselineOf returns the new baseline of a property that may have drifted, given its old baseline (was) and its live value (now).
func (u update) baselineOf(name string, was, now any) any {
	t := u.shape()
	sent := u.sent[name]
	written := text(u.sentBefore[name]) != text(sent) || slices.Contains(u.UnsettledProperties, name)
	switch {
	case was != nil && redacted(now) && !redacted(was):
		// Expect the redacted live value from now on, because the previously expected value may contain the secret in plain text.
		return now
	case t.isTags([]string{name}) && u.ObservedProperties != nil:
		return u.mergeTags(name, was, now)
	case written && slices.Contains(itemLists, name):
		return u.mergeItems(name, was, now)
	case written && u.readBefore && !slices.Contains(u.UnsettledProperties, name):
		return keepDrift(u.sentBefore[name], sent, was, now)
	case written:
		return now
	case slices.Contains(itemLists, name):
		return was
	case sent != nil && t.satisfies([]string{name}, sent, now) && !t.satisfies([]string{name}, sent, was):
		// The property had drifted, and now has the template's value again. Some APIs take all properties with every update, so an update
		// can reset a property that did not change in the template.
		return now
	}
	return was
}

// mergeTags returns the new baseline of a tags property. Tags that the update did not write keep their old baseline, because providers add
// and remove tags one by one.
func (u update) mergeTags(name string, was, now any) any {
	old := tagsByKey(was)
	live := tagsByKey(now)
	sentBefore := tagsByKey(u.sentBefore[name])
	sent := tagsByKey(u.sent[name])
	if old == nil || live == nil {
		return now
	}
	merged := map[string]any{}
	for _, key := range collections.UnionKeys(old, live) {
		written := text(sentBefore[key]) != text(sent[key])
		// When any tag changes, Cloud Control replaces the whole tag list. That also removes the tags that are not in the template, even if
		// the user has accepted them with `drift --accept`.
		overwritten := live[key] == nil && sent[key] == nil && text(sentBefore) != text(sent)
		if written || overwritten || foreignTag().MatchString(key) || sent[key] != nil && covers(sent[key], live[key]) {
			put(merged, key, live[key])
		} else {
			put(merged, key, old[key])
		}
	}
	return tagsLike(merged, now, was)
}

// tagsLike is the inverse of tagsByKey. It returns a map or a list like model, or like fallback if model is nil.
func tagsLike(byKey map[string]any, model, fallback any) any {
	if model == nil {
		model = fallback
	}
	if _, isMap := model.(map[string]any); isMap {
		return byKey
	}

	list := []any{}
	for _, key := range slices.Sorted(maps.Keys(byKey)) {
		tag, ok := byKey[key].(map[string]any)
		if !ok {
			tag = map[string]any{"Key": key, "Value": byKey[key]}
		}
		list = append(list, tag)
	}
	return list
}

// tagsByKey returns the tags of a list or a map. It returns nil for a value of any other form.
func tagsByKey(v any) map[string]any {
	if byKey, ok := v.(map[string]any); ok {
		return byKey
	}
	list, ok := v.([]any)
	if !ok && v != nil {
		return nil
	}
	byKey, _ := tags(list)
	return byKey
}

// mergeItems returns the new baseline of a list property. Items that the update did not write keep their old baseline. Providers add and
// remove policies and rules one by one, so an item that somebody added outside of Slipway survives the update.
func (u update) mergeItems(name string, was, now any) any {
	t := u.shape()
	path := []string{name, "*"}
	old, _ := was.([]any)
	live, _ := now.([]any)
	sent, _ := u.sent[name].([]any)
	sentBefore, _ := u.sentBefore[name].([]any)
	declared := func(in []any, item any) bool {
		return slices.ContainsFunc(in, func(want any) bool { return t.satisfies(path, want, item) })
	}
	among := func(list []any, item any) bool {
		return slices.ContainsFunc(list, func(other any) bool { return text(t.normalize(path, other)) == text(t.normalize(path, item)) })
	}
	for _, want := range sent {
		if (len(old) == 0 || !among(sentBefore, want)) && !slices.ContainsFunc(live, func(item any) bool { return t.satisfies(path, want, item) }) {
			// The update added this item, but no live item matches it, so AWS must have reformatted it. The reformatted item can't be told
			// apart from an item that was added outside of Slipway. Drift detection therefore expects the whole live list from now on.
			return now
		}
	}
	merged := slices.DeleteFunc(slices.Clone(live), func(item any) bool { return !declared(sent, item) && !among(old, item) })
	for _, item := range old {
		// A provider that calls IAM directly reads only the inline policies that the template declares. A policy that the user accepted
		// with `drift --accept` is therefore missing from the live list, but must stay in the baseline.
		accepted := name == "Policies" && !u.byCloudControl() && !declared(sentBefore, item)
		if (declared(sent, item) || accepted) && !among(merged, item) {
			merged = append(merged, item)
		}
	}
	return merged
}

// redacted reports whether a value has a placeholder for a secret.
func redacted(v any) bool { return strings.Contains(text(v), secret.Mask) || secret.HasReference(v) }
