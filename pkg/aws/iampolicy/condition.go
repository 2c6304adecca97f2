package iampolicy

import (
	"fmt"
	"math/big"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// comparison is a condition operator without its set prefix (such as ForAnyValue) and its IfExists suffix.
type comparison struct {
	// same compares one value of the policy with one value of the request.
	same func(pattern, value string) bool
	// negated is true for operators such as StringNotEquals. Such a condition holds if none of the policy's values matches the request's
	// value, or if the request lacks the key.
	negated bool
}

// comparisons maps the name of each IAM condition operator to its implementation
// (https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_elements_condition_operators.html).
var comparisons = map[string]comparison{
	"StringEquals":              {same: equal},
	"StringNotEquals":           {same: equal, negated: true},
	"StringEqualsIgnoreCase":    {same: strings.EqualFold},
	"StringNotEqualsIgnoreCase": {same: strings.EqualFold, negated: true},
	"StringLike":                {same: Matches},
	"StringNotLike":             {same: Matches, negated: true},
	"ArnEquals":                 {same: arnLike},
	"ArnNotEquals":              {same: arnLike, negated: true},
	"ArnLike":                   {same: arnLike},
	"ArnNotLike":                {same: arnLike, negated: true},
	"Bool":                      {same: strings.EqualFold},
	"BinaryEquals":              {same: equal}, // both values are in base64, so they can be compared as text
	"IpAddress":                 {same: within},
	"NotIpAddress":              {same: within, negated: true},
	"NumericEquals":             ordered(numbers, func(c int) bool { return c == 0 }),
	"NumericNotEquals":          not(ordered(numbers, func(c int) bool { return c == 0 })),
	"NumericLessThan":           ordered(numbers, func(c int) bool { return c < 0 }),
	"NumericLessThanEquals":     ordered(numbers, func(c int) bool { return c <= 0 }),
	"NumericGreaterThan":        ordered(numbers, func(c int) bool { return c > 0 }),
	"NumericGreaterThanEquals":  ordered(numbers, func(c int) bool { return c >= 0 }),
	"DateEquals":                ordered(times, func(c int) bool { return c == 0 }),
	"DateNotEquals":             not(ordered(times, func(c int) bool { return c == 0 })),
	"DateLessThan":              ordered(times, func(c int) bool { return c < 0 }),
	"DateLessThanEquals":        ordered(times, func(c int) bool { return c <= 0 }),
	"DateGreaterThan":           ordered(times, func(c int) bool { return c > 0 }),
	"DateGreaterThanEquals":     ordered(times, func(c int) bool { return c >= 0 }),
}

func equal(pattern, value string) bool { return pattern == value }

func not(c comparison) comparison {
	c.negated = !c.negated
	return c
}

// arnLike compares ARNs part by part. A wildcard matches a colon only in the resource part.
func arnLike(pattern, value string) bool {
	p := strings.SplitN(pattern, ":", 6)
	v := strings.SplitN(value, ":", 6)
	if len(p) != 6 || len(v) != 6 {
		return Matches(pattern, value)
	}
	return slices.EqualFunc(p, v, Matches)
}

// within reports whether an IP address is in network, which is a CIDR range or a single address.
func within(network, address string) bool {
	a, err := netip.ParseAddr(address)
	if err != nil {
		return false
	}
	if one, err := netip.ParseAddr(network); err == nil {
		return one == a
	}
	p, err := netip.ParsePrefix(network)
	return err == nil && p.Contains(a)
}

// ordered builds a condition operator such as NumericLessThan. The compare callback orders the request's value against the policy's value,
// and the holds callback says whether that order satisfies the operator.
func ordered(compare func(a, b string) (int, bool), holds func(order int) bool) comparison {
	return comparison{same: func(pattern, value string) bool {
		c, ok := compare(value, pattern)
		return ok && holds(c)
	}}
}

func numbers(a, b string) (int, bool) {
	x, _, errX := big.ParseFloat(a, 10, 64, big.ToNearestEven)
	y, _, errY := big.ParseFloat(b, 10, 64, big.ToNearestEven)
	if errX != nil || errY != nil {
		return 0, false
	}
	return x.Cmp(y), true
}

func times(a, b string) (int, bool) {
	x, okX := parseDate(a)
	y, okY := parseDate(b)
	return x.Compare(y), okX && okY
}

// parseDate parses an ISO 8601 date, with or without a time, or a Unix timestamp.
func parseDate(text string) (time.Time, bool) {
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04Z07:00", "2006-01-02"} {
		if t, err := time.Parse(layout, text); err == nil {
			return t, true
		}
	}
	seconds, ok := new(big.Int).SetString(text, 10)
	if !ok || !seconds.IsInt64() {
		return time.Time{}, false
	}
	return time.Unix(seconds.Int64(), 0), true
}

// holds reports whether one condition holds.
func holds(operator, key string, values []string, context map[string][]string) (bool, error) {
	name := operator
	quantifier := ""
	if q, rest, ok := strings.Cut(operator, ":"); ok {
		quantifier = q
		name = rest
	}
	name, optional := strings.CutSuffix(name, "IfExists")
	requested, present := lookUp(context, key)
	if name == "Null" {
		return len(values) == 1 && strings.EqualFold(values[0], "true") == !present, nil
	}
	by, known := comparisons[name]
	if !known || !slices.Contains([]string{"", "ForAllValues", "ForAnyValue"}, quantifier) {
		return false, fmt.Errorf("the condition operator %s is not supported", operator)
	}
	matches := func(v string) bool {
		any := slices.ContainsFunc(values, func(p string) bool {
			p, known := substitute(p, context)
			return known && by.same(p, v)
		})
		return any != by.negated
	}
	switch {
	case quantifier == "ForAllValues":
		return !slices.ContainsFunc(requested, func(v string) bool { return !matches(v) }), nil
	case quantifier == "ForAnyValue":
		return slices.ContainsFunc(requested, matches), nil
	case !present:
		return optional || by.negated, nil
	case len(requested) != 1:
		return false, fmt.Errorf("the condition key %s has %d values and %s takes one", key, len(requested), operator)
	}
	return matches(requested[0]), nil
}

// lookUp finds a condition key, ignoring case. A key without values counts as absent.
func lookUp(context map[string][]string, key string) ([]string, bool) {
	for k, v := range context {
		if strings.EqualFold(k, key) {
			return v, len(v) > 0
		}
	}
	return nil, false
}
