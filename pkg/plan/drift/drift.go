// Package drift compares a resource's current properties in AWS (the live model) with their expected values (the baseline), and maintains
// that baseline. It does no I/O. Secrets are already redacted in the live models that it receives.
//
// The baseline is the model that was read after the resource was created. An update refreshes the baseline only for the properties that
// the update changes, and `drift --accept` refreshes it for the rest. A read that contradicts what was just sent stays out of it. If the
// template sets a property that the baseline lacks, the template's value is used as the baseline.
//
// If both the baseline and the template lack a property, the property was either unset or not read. A baseline written by cdkd, an import
// or an older release does not distinguish the two cases, so a live value for such a property is reported as not compared. If the baseline
// is complete (state.Resource.Baseline), such a value is reported as drift.
//
// Imports, `migrate --check` and `doctor` compare with the template instead of a baseline. They call Subject.CompareDeclared.
// A plan and a rollback call Subject.Overwritten, which gives drift and accepted values the form of the template.
package drift

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/resource/schemacache"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// Difference is one value in which a resource has drifted.
type Difference struct {
	// Path is a dot-separated path that begins with the property's name. A tag is identified by its key.
	Path string `json:"path"`
	// Expected is the value that was recorded earlier, or the template's value. It is absent if the drift consists of an added value.
	Expected any `json:"expected,omitempty"`
	// Actual is the live value. It is absent if the value was removed.
	Actual any `json:"actual,omitempty"`
}

// Properties returns the sorted names of the properties that the differences are in.
func Properties(found []Difference) []string {
	var list []string
	for _, d := range found {
		name, _, _ := strings.Cut(d.Path, ".")
		list = append(list, name)
	}
	return collections.SortUnique(list)
}

// Subject is a resource to check for drift. It has the resource's entry in the state, and the other information that the comparison needs.
type Subject struct {
	*state.Resource
	// Dependents has the resources of the same stack that depend on this resource, and the resources of other stacks that are attached to it
	// (see AttachedTo). Changes that they make to this resource are not drift.
	Dependents []*state.Resource
	// Unread lists the properties that were not fully read from AWS. It maps each property's name to the reason.
	Unread map[string]string
	// IgnoredTags has patterns for the keys of the tags that another tool writes. Unless the template declares such a tag, it is neither
	// compared, accepted nor reverted. The patterns don't affect what an update is found to overwrite.
	IgnoredTags []string
	// LiveCode is the digest of a function's code in AWS, or "".
	LiveCode string

	// extended is the schema of a resource that has additions. additions has their paths.
	extended  *schema.Type
	additions [][]string
}

// Extended returns a subject that also compares those of its properties that only an extended schema has (see package schemacache). Other
// additions stay ignored, because a baseline may be older than they are. t may be nil.
func (s Subject) Extended(t *schema.Type) Subject {
	if s.additions = schemacache.Properties(t, s.Properties); len(s.additions) > 0 {
		s.extended = t
	}
	return s
}

// Gap describes a property that drift detection could not compare.
type Gap struct {
	Property string `json:"property"`
	Reason   string `json:"reason"`
	// Recordable is true if `drift --accept` would record the property's live value as its expected value. Later drift checks can then
	// compare the property.
	Recordable bool `json:"recordable,omitempty"`
	// Actual is the property's live value. It is set only if Recordable is true.
	Actual any `json:"actual,omitempty"`
	// Routine is true if every check has this gap, because the property is write-only or is not read.
	Routine bool `json:"routine,omitempty"`
	// NotReturned is true if AWS left the property out of its response. It is not stored.
	NotReturned bool `json:"-"`
}

// NotRead is the reason that is shown when a property was not checked for drift because the resource's provider did not read it.
const NotRead = "not read unless the template sets it"

// NotReturned is the reason that is shown when a property was not checked for drift because AWS left it out of the response, although the
// provider tried to read it.
const NotReturned = "not returned by AWS"

// Withheld is the reason that is shown for a declared property or a default protection whose value AWS has not given to this caller, or not
// at this time.
const Withheld = "withheld by AWS"

// notInBaseline is the reason that is shown for a live value of which it is not known whether the resource has always had it.
const notInBaseline = "not in the baseline"

func (s Subject) shape() shape {
	t, _ := schema.Lookup(s.ResourceType)
	if s.extended != nil {
		return shape{Type: s.extended, embedded: t, additions: s.additions}
	}
	return shape{Type: cmp.Or(t, &schema.Type{})}
}

// Compare compares the resource's live properties with their expected values. It returns the differences, sorted by path, and the
// properties that could not be compared.
func (s Subject) Compare(live map[string]any) (found []Difference, gaps []Gap) {
	live = s.withoutLogDelivery(s.WithoutIgnoredChanges(live))
	_, unrecorded := s.Baseline()
	names := slices.Concat(collections.UnionKeys(live, s.ObservedProperties), unrecorded, collections.UnionKeys(s.Declared(), s.Unread))
	for _, name := range collections.SortUnique(names) {
		if s.comparesCode(name) {
			differing, whyNot := s.compareCode()
			found = append(found, differing...)
			if whyNot != "" {
				gaps = append(gaps, Gap{Property: name, Reason: whyNot})
			}
			continue
		}

		differing, gap := s.compare(name, live)
		if len(differing) > 0 {
			if by := s.setBy(name); by != "" {
				differing = nil
				gap = Gap{Reason: "set by " + by}
			}
		}
		found = append(found, differing...)
		if gap.Reason == "" {
			gap = Gap{Reason: s.hidden(name), Routine: s.hasWriteOnly(name)}
		}
		if gap.Reason != "" {
			gap.Property = name
			gaps = append(gaps, gap)
		}
	}
	return found, gaps
}

// compare checks one property for drift. If the property can't be compared, the returned Gap has the reason. Otherwise its Reason is empty.
func (s Subject) compare(name string, live map[string]any) ([]Difference, Gap) {
	rest, added := s.splitNewAttributes(name, live[name])
	if len(added) == 0 {
		return s.compareKnown(name, live)
	}

	found, gap := s.compareKnown(name, collections.Merge(live, map[string]any{name: rest}))
	if gap.Reason == "" {
		gap = Gap{Reason: notInBaseline, Recordable: true, Actual: tagsLike(added, live[name], nil)}
	}
	return found, gap
}

// compareKnown is compare for a live value without new attributes.
func (s Subject) compareKnown(name string, live map[string]any) ([]Difference, Gap) {
	t := s.shape()
	path := []string{name}
	before, _ := s.attached(name, s.ObservedProperties[name])
	own, _ := s.attached(name, live[name])
	before = s.withAdjustedIndexes(name, before, own)
	sent := t.normalize(path, s.withAdjustedIndexes(name, s.Declared()[name], own))
	was := t.normalize(path, before)
	now := t.normalize(path, own)
	_, observed := s.ObservedProperties[name]
	_, returned := live[name]
	switch {
	case t.ignored(path), s.scaled(name) && sent == nil:
		return nil, Gap{}
	case s.scaled(name):
		return nil, Gap{Reason: "set by auto scaling"}
	case s.isShiftingTraffic(name):
		return nil, Gap{Reason: "set by a traffic shift"}
	case s.minorUpgrade(name, live):
		return nil, Gap{Reason: "set by automatic minor version upgrades"}
	case s.Unread[name] != "" && (sent == nil || !returned):
		return nil, Gap{Reason: s.Unread[name], Routine: s.Unread[name] == NotRead}
	case s.Unread[name] != "":
		return differences(nil, name, sent, restrictTo(sent, now)), Gap{Reason: s.Unread[name], Routine: s.Unread[name] == NotRead}
	case s.asSent(name, own), sent != nil && off(sent) && !observed && !returned, t.onlyResolvesPrincipals(path, sent, was, now):
		return nil, Gap{}
	case sent != nil && !observed && !returned:
		return nil, Gap{Reason: NotReturned, NotReturned: true}
	case sent != nil && !observed:
		return differences(nil, name, sent, restrictTo(sent, now)), Gap{}
	case t.isTags(path) && (sent != nil || was != nil || s.knownUnset(name)):
		return differences(nil, name, orEmpty(was), orEmpty(now)), Gap{}
	case sent != nil, slices.Contains(resourcetype.Of(s.ResourceType).AccessLists, name):
		return s.withoutLateArrivals(name, sent, differences(nil, name, was, now)), Gap{}
	case slices.Contains(t.CreateOnly, name):
		return nil, Gap{}
	case was == nil:
		return s.added(name, now)
	case now == nil:
		return s.removed(name, was)
	}
	return differences(nil, name, was, now), Gap{}
}

// added checks a property that is set in AWS but is in neither the template nor the baseline.
func (s Subject) added(name string, now any) ([]Difference, Gap) {
	_, unread := s.Baseline()
	turnedOff := now != nil && slices.Contains(resourcetype.Of(s.ResourceType).InitiallySet, name)
	if off(now) && !turnedOff && !slices.Contains(unread, name) {
		return nil, Gap{}
	}
	if by := s.setBy(name); by != "" {
		return nil, Gap{Reason: "set by " + by}
	}
	if by := s.mayBeAddedBy(name); by != "" {
		return nil, Gap{Reason: "may be set by " + by}
	}
	if s.ObservedProperties == nil && !s.knownUnset(name) && redacted(s.Declared()) {
		// The live value might contain one of the resource's secrets. No values were recorded after the deploy, so there is no way to tell.
		return nil, Gap{Reason: "secret values"}
	}
	if !s.knownUnset(name) {
		return nil, Gap{Reason: notInBaseline, Recordable: true, Actual: now}
	}
	return []Difference{{Path: name, Actual: now}}, Gap{}
}

// removed checks for drift in a property that was recorded earlier, but is now in neither the template nor the response from AWS. The
// missing property is drift only if the provider is known to read it. Otherwise there may be a harmless cause: providers skip some
// properties that the template does not set, and other tools record properties that Slipway does not read.
func (s Subject) removed(name string, was any) ([]Difference, Gap) {
	switch complete, _ := s.Baseline(); {
	case !complete, off(was):
		return nil, Gap{}
	case slices.Contains(s.AlsoRead(), name), resourcetype.Of(s.ResourceType).ReadsAllProperties:
		return []Difference{{Path: name, Expected: was}}, Gap{}
	}
	return nil, Gap{Reason: NotReturned, NotReturned: true}
}

// hidden returns the reason why part of a property's template value can't be compared, or "" if the whole value can be compared.
func (s Subject) hidden(name string) string {
	switch sent := s.Declared()[name]; {
	case s.hasWriteOnly(name):
		return "write-only values"
	case sent != nil && redacted(sent):
		return "secret values"
	}
	return ""
}

func (s Subject) hasWriteOnly(name string) bool {
	sent := s.Declared()[name]
	return text(without([]string{name}, sent, s.shape().IsWriteOnly)) != text(without(nil, sent, func([]string) bool { return false }))
}

// off reports whether a value only says that a feature is turned off. AWS returns false for some features that were never configured.
// Also, once a bucket's versioning or acceleration has been enabled, it can be suspended but not removed.
func off(v any) bool {
	if object, ok := v.(map[string]any); ok {
		return len(object) > 0 && !slices.ContainsFunc(slices.Sorted(maps.Keys(object)), func(name string) bool {
			return object[name] != "Suspended" && !off(object[name])
		})
	}
	return v == nil || v == false || v == "false"
}

// asSent reports whether a property's live value equals the template's value. Such a value is never drift, even if it differs from the
// value recorded after the deploy (the baseline). That value may have been read too early or incompletely.
func (s Subject) asSent(name string, live any) bool {
	t := s.shape()
	path := []string{name}
	sent := t.normalize(path, s.Declared()[name])
	return sent != nil && text(sent) == text(t.normalize(path, live))
}

// same reports whether two values of a property are equivalent.
func (s shape) same(name string, a, b any) bool {
	return text(s.normalize([]string{name}, a)) == text(s.normalize([]string{name}, b))
}

// satisfies reports whether a live value contains everything that was sent to AWS. Extra fields that AWS filled in are allowed.
func (s shape) satisfies(path []string, sent, live any) bool {
	return covers(s.normalize(path, sent), s.normalize(path, live))
}

func covers(sent, live any) bool { return text(restrictTo(sent, live)) == text(sent) }

func orEmpty(v any) any {
	if v == nil {
		return map[string]any{}
	}
	return v
}

func differences(found []Difference, path string, was, now any) []Difference {
	a, isObject := was.(map[string]any)
	if b, both := now.(map[string]any); isObject && both {
		all := maps.Clone(a)
		maps.Copy(all, b)
		for _, name := range slices.Sorted(maps.Keys(all)) {
			found = differences(found, path+"."+name, a[name], b[name])
		}
		return found
	}
	// Some providers return false where others omit the field.
	if text(was) == text(now) || was == nil && now == false || was == false && now == nil {
		return found
	}
	return append(found, Difference{Path: path, Expected: was, Actual: now})
}

// restrictTo returns a live value with only the fields that were sent to AWS, because services add fields of their own. If a field was sent
// as a dynamic reference ({{resolve:...}}), the result has that reference in place of the resolved value.
func restrictTo(sent, live any) any {
	switch sent := sent.(type) {
	case string:
		if secret.HasReference(sent) {
			return sent
		}
	case map[string]any:
		if fields, ok := live.(map[string]any); ok {
			out := map[string]any{}
			for name, field := range sent {
				out[name] = restrictTo(field, fields[name])
			}
			return out
		}
	case []any:
		items, _ := live.([]any)
		lacks := func(want any) bool {
			return !slices.ContainsFunc(items, func(item any) bool { return covers(want, item) })
		}
		if len(items) == len(sent) && !slices.ContainsFunc(sent, lacks) {
			return sent
		}
	}
	return live
}

// scaled reports whether auto scaling controls a property.
func (s Subject) scaled(name string) bool {
	if slices.Contains(resourcetype.Of(s.ResourceType).AdvancedByAWS, name) {
		return s.Declared()[name] == nil
	}
	if resourcetype.GrowsByItself(s.ResourceType, name, s.Properties) {
		return true
	}
	if name == "WarmThroughput" && s.isTable() {
		return true // DynamoDB raises this value as the table grows, and the value can't be lowered.
	}
	if !slices.Contains([]string{"DesiredCount", "DesiredCapacity", "ProvisionedThroughput", "ProvisionedConcurrencyConfig"}, name) {
		return false
	}
	return s.Declared()[name] == nil || s.hasAutoScaling()
}

func (s Subject) hasAutoScaling() bool {
	return slices.ContainsFunc(s.Dependents, func(r *state.Resource) bool {
		return resourcetype.Of(r.ResourceType).Scales
	})
}
