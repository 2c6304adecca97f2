package readback

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// differ reports whether the new value "is" certainly means something other than the previous value "was". It returns false if a service
// might normalize both to the same value.
func differ(path []string, was, is any, compared func(path []string) bool) bool {
	if was == nil || is == nil || !compared(path) {
		return false
	}
	switch is := Parsed(is).(type) {
	case map[string]any:
		before, _ := Parsed(was).(map[string]any)
		return slices.ContainsFunc(slices.Collect(maps.Keys(is)), func(key string) bool {
			return differ(append(slices.Clip(path), key), before[key], is[key], compared)
		})
	case []any:
		before, isList := Parsed(was).([]any)
		if !isList {
			// The previous value is not a list. Treat it as a list of one item, because IAM policies allow both forms.
			before = []any{was}
		}
		return len(before) > 0 && slices.ContainsFunc(is, func(item any) bool {
			return !slices.ContainsFunc(before, func(old any) bool { return !differ(append(slices.Clip(path), "*"), old, item, compared) })
		})
	}
	switch Parsed(was).(type) {
	case map[string]any, []any:
		return false
	}
	return scalarsDiffer(strings.ToLower(fmt.Sprint(was)), strings.ToLower(fmt.Sprint(is)))
}

// placeholders are keywords that a service may replace with a concrete value, such as "latest" or the "x" in "6.x". If an update sets a
// value that contains one, the service may resolve it to the value that the property already had.
var placeholders = []string{"alias", "all", "auto", "automatic", "default", "intelligent", "latest", "specified", "x"}

func scalarsDiffer(was, is string) bool {
	before, wasErr := strconv.ParseFloat(was, 64)
	now, isErr := strconv.ParseFloat(is, 64)
	if wasErr == nil || isErr == nil {
		// The values certainly differ only if both are numbers and the new one is positive. Zero or a negative number often selects a
		// default, which may equal the previous value. A number and a name may also mean the same, as 6 and "tcp" do.
		return wasErr == nil && isErr == nil && now > 0 && before != now
	}
	if a, isAddress := network(was); isAddress {
		b, _ := network(is)
		return b.IsValid() && a != b
	}
	if period := minutes(was); period > 0 && period == minutes(is) {
		return false
	}
	words := func(s string) []string {
		return strings.FieldsFunc(s, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) && r != '*' })
	}
	a := " " + strings.Join(words(was), " ") + " "
	b := " " + strings.Join(words(is), " ") + " "
	switch {
	case strings.HasPrefix(was, "arn:") != strings.HasPrefix(is, "arn:"), strings.Contains(a, b), strings.Contains(b, a):
		// The two values may mean the same thing. One may be an ARN and the other a name, or one may be part of the other, as "8.0" is of
		// "8.0.35".
		return false
	case len(words(is)) == 0, strings.ReplaceAll(a, " ", "") == strings.ReplaceAll(b, " ", ""):
		return false
	}
	return !slices.ContainsFunc(words(is), func(word string) bool { return slices.Contains(placeholders, word) })
}

// network parses an IP address or a CIDR block into the form in which AWS keeps it.
func network(s string) (netip.Prefix, bool) {
	if address, err := netip.ParseAddr(s); err == nil {
		return netip.PrefixFrom(address, address.BitLen()), true
	}
	block, err := netip.ParsePrefix(s)
	return block.Masked(), err == nil
}

// minutes returns the period of a schedule such as "rate(1 hour)", which AWS may return in another unit. It returns 0 for any other text.
func minutes(schedule string) int {
	var count int
	var unit string
	if _, err := fmt.Sscanf(schedule, "rate(%d %3s", &count, &unit); err != nil {
		return 0
	}
	return count * map[string]int{"min": 1, "hou": 60, "day": 1440}[unit]
}
