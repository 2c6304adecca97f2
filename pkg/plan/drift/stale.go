package drift

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// dropStale removes the changed properties from a new baseline if the read may date from before the update, or has skipped them. A
// declared property is then compared with the template. It returns the others, of which nothing is known now.
func (u update) dropStale(baseline, live map[string]any, drifted, unread []string) (unknown []string) {
	t := u.shape()
	for _, name := range collections.UnionKeys(u.sentBefore, u.sent) {
		path := []string{name}
		was := t.normalize(path, u.sentBefore[name])
		is := t.normalize(path, u.sent[name])
		now := t.normalize(path, live[name])
		kept := is == nil && resourcetype.Of(u.ResourceType).Kept(name) && !u.resets(name)
		if text(was) == text(is) || redacted(now) || kept {
			continue
		}
		_, returned := live[name]
		outdated := slices.Contains(unread, name) || (returned && t.readTooEarly(name, u.sentBefore[name], u.sent[name], live[name]))
		asBefore := t.same(name, u.ObservedProperties[name], live[name]) || (was != nil && covers(was, now))
		applied := (is == nil || Alike(is, now)) && !hasRemoved(was, is, now)
		merged := t.isTags(path) || slices.Contains(itemLists, name)
		credible := now == nil || applied || (!asBefore && (merged || !slices.Contains(drifted, name)))
		switch {
		case credible && !outdated:
		case t.isTags(path):
			put(baseline, name, u.mergeTags(name, u.ObservedProperties[name], u.sent[name]))
		case is != nil && baseline[name] != nil && resourcetype.IsAttributeList(u.ResourceType, name):
			baseline[name] = u.withWrittenAttributes(name, baseline[name]) // The template lacks the attributes that AWS has kept.
		case is == nil:
			unknown = append(unknown, name)
			fallthrough
		default:
			delete(baseline, name)
		}
	}
	return unknown
}

// resets reports whether the update has reset a property, or a field of it, that AWS would have kept.
func (u update) resets(property string) bool {
	return slices.ContainsFunc(provider.ForcedResets(u.ResourceType, u.sentBefore, u.sent), func(s provider.RemovedSetting) bool {
		return strings.HasPrefix(s.Path+".", property+".")
	})
}

// hasRemoved reports whether a live value still has a field that the update has removed from the template.
func hasRemoved(was, is, now any) bool {
	if is == nil {
		return was != nil && now != nil && Alike(was, now)
	}
	switch was := was.(type) {
	case map[string]any:
		declared, _ := is.(map[string]any)
		live, _ := now.(map[string]any)
		for name, field := range was {
			if hasRemoved(field, declared[name], live[name]) {
				return true
			}
		}
	case []any:
		return Alike(was, now) && !Alike(was, is)
	}
	return false
}

// keepDrift returns the live value of an object that an update has written, with the old baseline of the fields that it has left alone.
func keepDrift(sentBefore, sent, was, now any) any {
	if text(sentBefore) == text(sent) && (sent == nil || !covers(sent, now)) {
		return was
	}
	declaredBefore, _ := sentBefore.(map[string]any)
	declared, _ := sent.(map[string]any)
	old, _ := was.(map[string]any)
	live, _ := now.(map[string]any)
	if declaredBefore == nil || declared == nil || old == nil || live == nil {
		return now
	}
	merged := map[string]any{}
	for _, name := range collections.UnionKeys(old, live) {
		put(merged, name, keepDrift(declaredBefore[name], declared[name], old[name], live[name]))
	}
	return merged
}

// AwayFromTemplate returns those of the properties that a revert returns to an accepted value instead of the template's.
func (s Subject) AwayFromTemplate(properties []string) []string {
	t := s.shape()
	return slices.DeleteFunc(slices.Clone(properties), func(name string) bool {
		sent := t.normalize([]string{name}, s.Declared()[name])
		return sent == nil || redacted(sent) || Alike(sent, t.normalize([]string{name}, s.baseline(name)))
	})
}
