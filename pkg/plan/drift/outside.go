package drift

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// merger applies the changes that were made outside Slipway to a declared value. The result is what the template would have, had a deploy
// made those changes. It lacks AWS's defaults and spellings, because the baseline has those too.
type merger struct {
	shape
	// accepted has the labels of the accepted values that count. If it is nil, only drift counts.
	accepted map[string]bool
	// found has the live values of the changes, by their labels.
	found map[string][]string
}

// place is where a value is in a resource. Its label names the items of lists by their names, or else by "*".
type place struct {
	path  []string
	label string
}

func placeOf(name string) place { return place{path: []string{name}, label: name} }

func (p place) field(name string) place {
	return place{path: below(p.path, name), label: p.label + "." + name}
}

func (p place) item(v any) place {
	name := "*"
	if field := nameField(v); field != "" {
		name = fmt.Sprint(v.(map[string]any)[field])
	}
	return place{path: below(p.path, "*"), label: p.label + "[" + name + "]"}
}

// These suffixes of a label stand for an item that is added or removed, and for the order of a list.
const (
	addedItem   = "+"
	removedItem = "-"
	itemOrder   = "~"
)

// counts reports whether a value has drifted or was accepted, and then records it.
func (m merger) counts(label string, drifted bool, live any) bool {
	if !drifted && !m.accepted[label] {
		return false
	}
	m.found[label] = append(m.found[label], text(live))
	return true
}

func (m merger) differs(at place, a, b any) bool {
	return len(differences(nil, "", m.normalize(at.path, a), m.normalize(at.path, b))) > 0
}

// merge returns the declared value with the changes that lie between the baseline (was) and the live value (now).
func (m merger) merge(at place, declared, was, now any) any {
	if m.ignored(at.path) || !m.differs(at, declared, now) {
		return declared
	}
	if declared == nil {
		if m.counts(at.label, m.differs(at, was, now), now) {
			return m.settable(at.path, now)
		}
		return nil
	}
	fields, isObject := objectIn(declared).(map[string]any)
	live, liveIsObject := objectIn(now).(map[string]any)
	_, isList := declared.([]any)
	_, liveIsList := now.([]any)
	switch {
	case isList && (now != nil || was != nil), liveIsList && !redacted(declared):
		return m.mergeList(at, declared, was, now)
	case isObject && liveIsObject:
		old, _ := objectIn(was).(map[string]any)
		return spelledLike(declared, m.mergeObject(at, fields, old, live))
	case isObject && now == nil:
	case redacted(declared):
		return declared
	}
	drifted := m.differs(at, was, now)
	if was == nil { // The baseline lacks the value, so only the template says what to expect.
		drifted = now != nil && !anySpelling.agrees(at.path[len(at.path)-1], declared, now)
	}
	if !sameSpelling.agrees("", declared, now) && m.counts(at.label, drifted || m.contradicts(at, declared, now), now) {
		return m.settable(at.path, now)
	}
	return declared
}

// contradicts recognizes a value that was accepted before the state recorded which ones are. AWS respells text, but keeps booleans and
// numbers, except that it rounds large ones such as timestamps.
func (m merger) contradicts(at place, declared, now any) bool {
	const rounding = 1e-4
	was, _ := strconv.ParseFloat(fmt.Sprint(declared), 64)
	is, _ := strconv.ParseFloat(fmt.Sprint(now), 64)
	rounded := math.Abs(was-is) < was*rounding
	return m.accepted != nil && m.IsNumberOrBoolean(at.path, now) && m.IsNumberOrBoolean(at.path, declared) && !rounded
}

func (m merger) mergeObject(at place, declared, was, now map[string]any) map[string]any {
	merged := maps.Clone(declared)
	for _, name := range collections.UnionKeys(declared, now) {
		isDefault := was == nil && declared[name] == nil && !m.accepted[at.field(name).label]
		if isDefault || (m.isTags(at.path) && foreignTag().MatchString(name)) {
			continue
		}
		if value := m.merge(at.field(name), declared[name], was[name], now[name]); value != nil || declared[name] != nil {
			put(merged, name, value)
		}
	}
	return merged
}

// mergeList is merge for a list, or for a single value that stands for a list of one.
func (m merger) mergeList(at place, declared, was, now any) any {
	wanted := jsonvalue.Items(declared)
	old := jsonvalue.Items(was)
	live := jsonvalue.Items(now)
	ofOld := m.pairAll(at.path, wanted, old)
	ofLive, unchanged := m.pairThrough(at.path, wanted, old, live, ofOld)
	reordered := m.reordered(at, live, ofOld, ofLive)
	inOrder := slices.Sorted(slices.Values(paired(ofLive)))
	merged := []any{}
	for l, d := range ofLive {
		if d < 0 {
			drifted := !unchanged[l] && (was != nil || !addedByAWS(at.path, live[l]))
			if !isForeignTag(live[l]) && m.counts(at.item(live[l]).label+addedItem, drifted, live[l]) {
				merged = append(merged, m.settable(below(at.path, "*"), live[l]))
			}
			continue
		}
		if !reordered {
			d = inOrder[0]
			inOrder = inOrder[1:]
		}
		var before any
		if o := slices.Index(ofOld, d); o >= 0 {
			before = old[o]
		}
		merged = append(merged, m.merge(at.item(wanted[d]), wanted[d], before, live[slices.Index(ofLive, d)]))
	}
	for d, item := range wanted {
		if !slices.Contains(ofLive, d) && !m.counts(at.item(item).label+removedItem, slices.Contains(ofOld, d), nil) {
			merged = slices.Insert(merged, min(d, len(merged)), item) // AWS has never returned it.
		}
	}
	if text(merged) == text(wanted) {
		return declared
	}
	return merged
}

// pairAll is like pairIndexes. If as many declared as live items are left over, it takes them for edited versions of each other.
func (s shape) pairAll(path []string, declared, live []any) []int {
	partners := s.pairIndexes(path, declared, live)
	var left []int
	for d := range declared {
		if !slices.Contains(partners, d) {
			left = append(left, d)
		}
	}
	if len(left) != len(live)-len(paired(partners)) {
		return partners
	}
	for l := range live {
		if partners[l] >= 0 {
			continue
		}
		if nameField(declared[left[0]]) == "" { // AWS may name an item, but it renames none.
			partners[l] = left[0]
		}
		left = left[1:]
	}
	return partners
}

// pairThrough returns the index of the declared item for each live one, or -1. A live item that the baseline (old) has too is unchanged,
// and has the same partner as there.
func (s shape) pairThrough(path []string, declared, old, live []any, ofOld []int) (ofLive []int, unchanged []bool) {
	key := func(item any) string { return text(s.normalize(below(path, "*"), item)) }
	oldKeys := collections.Map(old, key)
	ofLive = slices.Repeat([]int{-1}, len(live))
	unchanged = make([]bool, len(live))
	var changed, left []int
	for l, item := range live {
		o := slices.Index(oldKeys, key(item))
		if o < 0 {
			changed = append(changed, l)
			continue
		}
		oldKeys[o] = ""
		ofLive[l] = ofOld[o]
		unchanged[l] = true
	}
	for d := range declared {
		if !slices.Contains(ofLive, d) {
			left = append(left, d)
		}
	}
	pick := func(list []any, at []int) []any { return collections.Map(at, func(i int) any { return list[i] }) }
	for i, d := range s.pairAll(path, pick(declared, left), pick(live, changed)) {
		if d >= 0 {
			ofLive[changed[i]] = left[d]
		}
	}
	return ofLive, unchanged
}

// reordered reports whether somebody has changed the order of a list in which the order matters.
func (m merger) reordered(at place, live []any, ofOld, ofLive []int) bool {
	if slices.IsSorted(paired(ofLive)) || m.unordered(at.path, live) || slices.Contains(at.path, "Statement") {
		return false
	}
	common := func(list, other []int) []int {
		return slices.DeleteFunc(paired(list), func(d int) bool { return !slices.Contains(other, d) })
	}
	return m.counts(at.label+itemOrder, !slices.Equal(common(ofOld, ofLive), common(ofLive, ofOld)), live)
}

// paired returns the partners without the items that have none.
func paired(partners []int) []int {
	return slices.DeleteFunc(slices.Clone(partners), func(d int) bool { return d < 0 })
}

// objectIn returns the object in a JSON string, or else the value itself.
func objectIn(v any) any {
	var object map[string]any
	if s, _ := v.(string); strings.HasPrefix(strings.TrimSpace(s), "{") && json.Valid([]byte(s)) && format.Unmarshal([]byte(s), &object) == nil {
		return object
	}
	return v
}

// spelledLike returns a merged object as a JSON string if the declared value is one.
func spelledLike(declared any, merged map[string]any) any {
	if text(objectIn(declared)) == text(merged) {
		return declared
	}
	if _, isText := declared.(string); isText {
		encoded, _ := jsonvalue.Encode(merged, "") // It was decoded from JSON.
		return strings.TrimSpace(string(encoded))
	}
	return merged
}
