package diff

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/internal/util/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/provider"
)

// Loss describes how an in-place update deletes data or weakens the protection of data.
type Loss struct {
	// Property is the top-level property whose change causes the loss.
	Property string `json:"property"`
	// Summary says what the update does: "lowers RetentionInDays from 30 to 7".
	Summary string `json:"summary"`
}

// notKnown represents a value that is unknown until the deploy. The checks assume the worst case for such a value.
const notKnown = "\x00"

// lossOf describes how a change weakens a setting that protects data, such as a retention period. It returns "" for a harmless change.
// "was" has the setting's old values and "is" has the new ones. Both are slices, because the setting may occur in several items of a list.
func lossOf(s resourcetype.Safeguard, was, is []string, named func(part string) bool) string {
	name := strings.ReplaceAll(s.Path, ".*", "")
	switch {
	case s.Part != "":
		return deletedPart(s.Part, was, is, named)
	case s.Expires != "":
		return newExpiry(s.Expires, was, is)
	case s.Starts != "":
		return startedExpiry(s.Starts, was, is)
	case s.On != nil:
		return lostProtection(name, s.On, was, is)
	}
	return loweredRetention(name, was, is)
}

func loweredRetention(name string, was, is []string) string {
	for i := range was {
		before, wasErr := strconv.ParseFloat(strings.Replace(was[i], resourcetype.Unlimited, "+Inf", 1), 64)
		now, isErr := strconv.ParseFloat(strings.Replace(is[i], resourcetype.Unlimited, "+Inf", 1), 64)
		switch {
		case is[i] == resourcetype.Unlimited, wasErr == nil && before == 0:
		case wasErr != nil || isErr != nil:
			return "may lower " + name
		case now < before:
			return "lowers " + name + " from " + was[i] + " to " + is[i]
		}
	}
	return ""
}

func lostProtection(name string, on, was, is []string) string {
	for i := range was {
		switch {
		case !slices.Contains(on, was[i]) || slices.Contains(on, is[i]):
		case is[i] == notKnown:
			return "may turn off " + name
		default:
			return "turns off " + name
		}
	}
	return ""
}

// newExpiry does not interpret the rules, so it reports every change except their removal.
func newExpiry(what string, was, is []string) string {
	if slices.ContainsFunc(is, func(rules string) bool { return rules != "" && !slices.Contains(was, rules) }) {
		return "changes when " + what + " expire"
	}
	return ""
}

// startedExpiry treats a value that is neither true nor false, such as a dynamic reference, as the worse case.
func startedExpiry(what string, was, is []string) string {
	for i := range was {
		switch {
		case was[i] == "true" || is[i] == "false":
		case is[i] == "true":
			return "turns on " + what
		default:
			return "may turn on " + what
		}
	}
	return ""
}

func deletedPart(what string, was, is []string, named func(part string) bool) string {
	gone := slices.DeleteFunc(slices.Clone(was), func(name string) bool { return name == "" || slices.Contains(is, name) })
	switch {
	case len(gone) == 0:
		return ""
	case slices.Contains(is, notKnown) || slices.Contains(gone, notKnown):
		return "may delete a " + what
	case slices.ContainsFunc(gone, func(name string) bool { return !named(name) }):
		return "deletes a " + what
	}
	return "deletes the " + what + " " + strings.Join(gone, ", ")
}

// Losses lists the ways in which an in-place update puts data at risk: it deletes a stateful part of the resource, shortens a retention
// period, lets data expire, or turns off backups or a protection.
func (c Change) Losses() []Loss {
	if c.Action != ActionUpdate {
		return nil
	}
	return append(c.losses(func(string) bool { return true }), c.LiveLosses...)
}

// losses returns the losses that the changed properties show. named reports whether the name of a deleted part, or a prefix, may be shown.
func (c Change) losses(named func(part string) bool) []Loss {
	var losses []Loss
	if by := resourcetype.Of(c.Type).GeneratedBy; by != "" && slices.ContainsFunc(c.Changes, func(pc PropertyChange) bool {
		return strings.HasPrefix(pc.Path, by+".") || (pc.Path == by && (pc.New != nil || pc.Unknown))
	}) {
		losses = append(losses, Loss{Property: by, Summary: "generates a new secret value"})
	}
	for _, s := range resourcetype.Of(c.Type).Safeguards {
		pattern := strings.Split(s.Path, ".")
		var was, is, prefixes []string
		for _, pc := range c.Changes {
			rest, matches := below(pattern, strings.Split(pc.Path, "."))
			if !matches || pc.Path == pattern[0] && pc.New == nil && !pc.Unknown && provider.KeptWhenRemoved(c.Type, pc.Path, pc.Old) {
				continue
			}
			pc = withoutDisabled(s, pc)
			before := valuesAt(pc.Old, rest)
			now := valuesAt(pc.New, rest)
			limits := prefixesOf(s, pc)
			for i := range max(len(before), len(now), 1) {
				prefixes = append(prefixes, nth(limits, i))
				was = append(was, cmp.Or(nth(before, i), s.Unset))
				is = append(is, cmp.Or(nth(now, i), s.Unset))
				if pc.Unknown && nth(now, i) == "" {
					is[len(is)-1] = notKnown
				}
			}
		}
		for _, summary := range lossesByPrefix(s, was, is, prefixes, named) {
			losses = append(losses, Loss{Property: pattern[0], Summary: summary})
		}
	}
	return losses
}

// prefixesOf returns the key prefix for each new value of a setting that a property change has. It returns nil if the change is inside one
// rule, because it then lacks the rule's prefix.
func prefixesOf(s resourcetype.Safeguard, pc PropertyChange) (prefixes []string) {
	pattern := strings.Split(s.Prefix, ".")
	rule := len(pattern) - 1
	toRules, matches := below(pattern[:rule], strings.Split(pc.Path, "."))
	if !matches {
		return nil
	}
	rules := []any{pc.New}
	for _, key := range toRules {
		if key == "*" {
			rules, _ = rules[0].([]any)
		} else {
			object, _ := rules[0].(map[string]any)
			rules[0] = object[key]
		}
	}
	for _, r := range rules {
		for range valuesAt(r, strings.Split(s.Path, ".")[rule:]) {
			prefixes = append(prefixes, nth(valuesAt(r, pattern[rule:]), 0))
		}
	}
	return prefixes
}

// lossesByPrefix applies lossOf to the values of each key prefix, so that the rule for one prefix does not hide a wider one.
func lossesByPrefix(s resourcetype.Safeguard, was, is, prefixes []string, named func(string) bool) (summaries []string) {
	for _, prefix := range slices.Compact(slices.Sorted(slices.Values(prefixes))) {
		var before, now []string
		for i := range prefixes {
			if prefixes[i] == prefix {
				before = append(before, was[i])
				now = append(now, is[i])
			}
		}
		summary := lossOf(s, before, now, named)
		if summary != "" && prefix != "" && named(prefix) {
			summary += " for the prefix " + prefix
		}
		if summary != "" {
			summaries = append(summaries, summary)
		}
	}
	return summaries
}

// below removes path from the start of pattern. For the pattern Rules.*.Days and the path Rules.0, it returns Days. ok is false if pattern
// does not start with path.
func below(pattern, path []string) (rest []string, ok bool) {
	if len(path) > len(pattern) {
		return nil, false
	}
	for i, element := range path {
		if pattern[i] != element && pattern[i] != "*" {
			return nil, false
		}
	}
	return pattern[len(path):], true
}

// valuesAt returns the scalars at a path in v, as text. Where the path passes through a list, it visits every item. If the last key is
// missing or its value is not a scalar, the result has "" in that place.
func valuesAt(v any, path []string) []string {
	if len(path) == 0 {
		s, _ := jsonvalue.FormatScalar(v)
		return []string{s}
	}
	if object, ok := v.(map[string]any); ok {
		return valuesAt(object[path[0]], path[1:])
	}
	var values []string
	items, _ := v.([]any)
	for _, item := range items {
		values = append(values, valuesAt(item, path[1:])...)
	}
	return values
}

func nth(values []string, i int) string {
	if i < len(values) {
		return values[i]
	}
	return ""
}
