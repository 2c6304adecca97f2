package diff

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// This file compares the lifecycle rules of a bucket. An enabled rule is a loss unless an old one had a filter at least as wide, and let
// the objects expire no later.

const (
	lifecycle      = "LifecycleConfiguration"
	lifecycleRules = lifecycle + ".Rules."
	currentDays    = "ExpirationInDays"
	noncurrentDays = "NoncurrentVersionExpiration.NoncurrentDays"
)

type lifecycleRule map[string]any

// text returns the value at a dot-separated path, or "". It also finds the older spelling of noncurrentDays.
func (r lifecycleRule) text(path string) string {
	text := settingAt(map[string]any(r), path)[0]
	if text == "" && path == noncurrentDays {
		return r.text("NoncurrentVersionExpirationInDays")
	}
	return text
}

// number returns NaN for a value that is not known, so that every comparison with it is false.
func (r lifecycleRule) number(path string, unset float64) float64 {
	text := r.text(path)
	if text == "" {
		return unset
	}
	n, err := strconv.ParseFloat(text, 64)
	if err != nil {
		return math.NaN()
	}
	return n
}

// rulesOf returns the rules of a configuration. What is not known until the deploy stands for a rule that may delete everything.
func rulesOf(configuration any) []lifecycleRule {
	list := configuration
	if fields, known := configuration.(map[string]any); known {
		list = fields["Rules"]
	}
	return collections.Map(jsonvalue.Items(list), func(item any) lifecycleRule {
		if rule, known := item.(map[string]any); known {
			return rule
		}
		return lifecycleRule{currentDays: item}
	})
}

// covers reports whether a rule is known to be enabled, and to apply to every object to which another one applies.
func (r lifecycleRule) covers(other lifecycleRule) bool {
	tags := collections.Map(jsonvalue.Items(other["TagFilters"]), comparisonKey)
	needsOtherTag := slices.ContainsFunc(jsonvalue.Items(r["TagFilters"]), func(tag any) bool { return !slices.Contains(tags, comparisonKey(tag)) })
	otherFilter := r["Filter"] != nil && comparisonKey(r["Filter"]) != comparisonKey(other["Filter"])
	if cmp.Or(r.text("Status"), "Enabled") != "Enabled" || needsOtherTag || otherFilter {
		return false
	}

	const least, most = "ObjectSizeGreaterThan", "ObjectSizeLessThan"
	coversSizes := r.number(least, -1) <= other.number(least, -1) && r.number(most, math.Inf(1)) >= other.number(most, math.Inf(1))
	return coversSizes && strings.HasPrefix(other.text("Prefix"), r.text("Prefix"))
}

// reach says which objects a rule applies to. It quotes no filter, because a summary also goes into the run's events.
func (r lifecycleRule) reach() string {
	prefix := r.text("Prefix")
	limitsSize := r.number("ObjectSizeGreaterThan", 0) > 0 || r.number("ObjectSizeLessThan", math.Inf(1)) < math.Inf(1)
	hasTag := slices.ContainsFunc(jsonvalue.Items(r["TagFilters"]), func(tag any) bool { return intrinsic.HasUnknown(tag) == nil })
	switch {
	case limitsSize, hasTag, prefix != "" && isLiteral(prefix):
		return "for some objects"
	case r["Filter"] != nil || !isPlain([]any{r["Prefix"], r["TagFilters"], r["ObjectSizeGreaterThan"], r["ObjectSizeLessThan"]}):
		return "for some or all objects"
	}
	return "for all objects"
}

// lifecycleLosses compares two lifecycle configurations. quotable reports whether a summary may show a number of days.
func lifecycleLosses(old, desired any, quotable func(value string) bool) []Loss {
	return expirations(old, desired, quotable, lifecycleRule.reach)
}

// expirations implements lifecycleLosses. reach returns the end of a rule's summaries.
func expirations(old, desired any, quotable func(value string) bool, reach func(lifecycleRule) string) []Loss {
	earlier := rulesOf(old)
	key := func(r lifecycleRule) string { return comparisonKey(collections.Omit(r, "Id")) }
	unchanged := collections.Set(collections.Map(earlier, key))

	var summaries []string
	for _, rule := range rulesOf(desired) {
		if unchanged[key(rule)] || rule.text("Status") == "Disabled" {
			continue
		}
		covering := slices.DeleteFunc(slices.Clone(earlier), func(r lifecycleRule) bool { return !r.covers(rule) })
		for _, summary := range []string{rule.fewerDays(currentDays, covering, quotable), rule.fewerDays(noncurrentDays, covering, quotable), rule.earlierDate(covering)} {
			if summary != "" {
				summaries = append(summaries, strings.TrimSpace(summary+" "+reach(rule)))
			}
		}
	}
	return collections.Map(collections.SortUnique(summaries), func(summary string) Loss { return Loss{Property: lifecycle, Summary: summary} })
}

// fewerDays describes how a rule lowers one retention below that of the old rules which cover it, or returns "".
func (r lifecycleRule) fewerDays(path string, covering []lifecycleRule, quotable func(string) bool) string {
	const keptVersions = "NoncurrentVersionExpiration.NewerNoncurrentVersions"
	now := r.text(path)
	if now == "" {
		return ""
	}

	before := resourcetype.Unlimited
	shortest := math.Inf(1)
	certain := isLiteral(now) && quotable(now) && intrinsic.HasUnknown(map[string]any(r)) == nil
	for _, old := range covering {
		if path == noncurrentDays && !(old.number(keptVersions, 0) <= r.number(keptVersions, 0)) {
			continue
		}
		days := old.number(path, math.Inf(1))
		if days <= r.number(path, 0) || old.text(path) == now {
			return ""
		}
		certain = certain && !math.IsNaN(days)
		if days < shortest {
			shortest = days
			before = old.text(path)
		}
	}

	if !certain {
		return "may lower " + lifecycleRules + path
	}
	return "lowers " + lifecycleRules + path + " from " + before + " to " + now
}

// earlierDate is fewerDays for a date. Dates in ISO 8601 are ordered like their texts.
func (r lifecycleRule) earlierDate(covering []lifecycleRule) string {
	const date = "ExpirationDate"
	now := r.text(date)
	noLater := func(old lifecycleRule) bool {
		before := old.text(date)
		return before != "" && isLiteral(before+now) && before <= now
	}
	if now == "" || slices.ContainsFunc(covering, noLater) {
		return ""
	}
	return "changes the expiration date"
}

// lifecycleLossesOf judges one changed value by itself. That is all that a plan of release 0.8.0 allows.
func lifecycleLossesOf(pc PropertyChange, quotable func(string) bool) []Loss {
	inPlace := func(v any) any {
		for _, key := range slices.Backward(strings.Split(pc.Path, ".")[1:]) {
			if !position(key) {
				v = map[string]any{key: v}
			}
		}
		return v
	}
	if pc.Unknown || pc.New == Mask {
		pc.New = intrinsic.Unknown{}
	}
	reach := func(lifecycleRule) string { return "" } // The value may be a part of a rule, without its filter.
	return expirations(inPlace(pc.Old), inPlace(pc.New), quotable, reach)
}
