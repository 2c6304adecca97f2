package drift

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// This file recognizes a read that came before AWS had applied a write. Another value does not prove that, because AWS rewrites much of
// what it gets: a key's alias becomes its ARN, and a policy's resources are completed. Without the baseline, those would be drift for ever.

// chosenByAWS matches the values that let AWS choose, and for which a read may return the choice.
var chosenByAWS = lazy.Regexp(`(?i)auto|default|intelligent|latest`)

// readTooEarly reports whether the read after a write contradicts a property in a way that no spelling of AWS explains: it is empty, lacks
// a tag, or has another number, boolean or choice from a fixed list. Only what differs from sentBefore counts.
func (s shape) readTooEarly(name string, sentBefore, sent, read any) bool {
	path := []string{name}
	want := s.normalize(path, sent)
	now := s.normalize(path, read)
	switch {
	case want == nil || !resourcetype.Of(s.Name).ReadsBack(name):
		return false
	case now == nil:
		return !off(want)
	case s.isTags(path):
		had := tagsByKey(s.normalize(path, sentBefore))
		has := tagsByKey(now)
		for key := range tagsByKey(want) {
			if had[key] == nil && has[key] == nil {
				return true
			}
		}
		return false
	case slices.Contains(itemLists, name):
		return sentBefore == nil && distinct(now) < distinct(want)
	}
	return s.hasOtherSetting(path, s.normalize(path, sentBefore), want, now)
}

func distinct(list any) int {
	seen := map[string]bool{}
	for _, item := range jsonvalue.Items(list) {
		seen[text(item)] = true
	}
	return len(seen)
}

// hasOtherSetting reports whether a normalized live value has another number, boolean or choice than a changed part of the sent one.
func (s shape) hasOtherSetting(path []string, sentBefore, sent, now any) bool {
	if now == nil || text(sentBefore) == text(sent) || !resourcetype.Of(s.Name).ReadsBack(path[len(path)-1]) {
		return false
	}
	switch sent := sent.(type) {
	case map[string]any:
		before, _ := sentBefore.(map[string]any)
		live, _ := now.(map[string]any)
		for name, field := range sent {
			if s.hasOtherSetting(below(path, name), before[name], field, live[name]) {
				return true
			}
		}
		return false
	case []any:
		// Among several items, a wrong partner would look like a contradiction.
		live := jsonvalue.Items(now)
		return len(sent) == 1 && len(live) == 1 && s.hasOtherSetting(below(path, "*"), nil, sent[0], live[0])
	}
	p := s.At(path)
	isChoice := p != nil && slices.Contains(p.Enum, fmt.Sprint(sent)) && slices.Contains(p.Enum, fmt.Sprint(now)) && !chosenByAWS().MatchString(fmt.Sprint(sent))
	// Zero and negative numbers often select a default.
	isPlain := s.IsNumberOrBoolean(path, sent) && s.IsNumberOrBoolean(path, now) && fmt.Sprint(sent) != "0" && !strings.HasPrefix(fmt.Sprint(sent), "-")
	return (isChoice || isPlain) && !Alike(sent, now)
}

// withoutLateArrivals returns the differences without those in which the live value is the declared one, and the baseline is not. The
// baseline was then read too early, unless somebody has accepted it. sent is the normalized value of the property.
func (s Subject) withoutLateArrivals(name string, sent any, found []Difference) []Difference {
	if len(found) == 0 || s.hasAccepted(name) {
		return found
	}
	return slices.DeleteFunc(found, func(d Difference) bool {
		declared := valueAt(sent, strings.TrimPrefix(d.Path, name))
		return declared != nil && covers(declared, d.Actual) && !Alike(declared, d.Expected)
	})
}
