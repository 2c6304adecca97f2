package resolver

import (
	"encoding/base64"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// Placeholders are characters of Unicode's private use area, which templates don't contain.
const (
	firstPart = '\uE000'
	// maxParts is the length of the longest list that can be recovered.
	maxParts = 64
	whole    = firstPart + maxParts
	anyText  = whole + 1
)

// anyValue is a placeholder for a value that is not known. It matches any text.
const anyValue = string(anyText)

// matcher recovers one value from the stored properties that were derived from it. The template may split the value at a delimiter. The
// caller resolves the template with the matcher's Marker in place of the value, and passes the result to Match together with the stored
// properties.
type matcher struct {
	delimiter, marker string
	found             map[rune]string
}

// newMatcher returns a Matcher for a delimiter.
func newMatcher(delimiter string) *matcher {
	parts := make([]string, maxParts)
	for i := range parts {
		parts[i] = string(firstPart + rune(i))
	}
	return &matcher{delimiter: delimiter, marker: strings.Join(parts, delimiter), found: map[rune]string{}}
}

// Marker returns the text to use in place of the value: a placeholder for each part, joined by the delimiter.
func (m *matcher) Marker() string { return m.marker }

// Match records what a stored value has in the places of the placeholders. The first text for a placeholder counts.
func (m *matcher) Match(resolved, stored any) {
	pairs(resolved, stored, func(pattern, text string) {
		found, _ := match(strings.ReplaceAll(pattern, m.marker, string(whole)), text)
		maps.Copy(found, m.found)
		m.found = found
	})
}

// Value returns the value. If only some of its parts were found, the others are empty.
func (m *matcher) Value() (value string, ok bool) {
	if value, ok = m.found[whole]; ok || len(m.found) == 0 {
		return value, ok
	}
	parts := make([]string, slices.Max(slices.Collect(maps.Keys(m.found)))-firstPart+1)
	for c, text := range m.found {
		parts[c-firstPart] = text
	}
	return strings.Join(parts, m.delimiter), true
}

// matchesStored reports whether a resolved value agrees with a stored one wherever both are known.
func matchesStored(resolved, stored any) bool {
	fits := true
	pairs(resolved, stored, func(pattern, text string) {
		_, ok := match(pattern, text)
		fits = fits && ok
	})
	return fits
}

// pairs visits each text of a resolved value that has a scalar at the same position of the stored one.
func pairs(resolved, stored any, visit func(pattern, text string)) {
	switch v := resolved.(type) {
	case []any:
		list, _ := stored.([]any)
		for i := range min(len(v), len(list)) {
			pairs(v[i], list[i], visit)
		}
	case map[string]any:
		object, _ := stored.(map[string]any)
		for _, key := range slices.Sorted(maps.Keys(v)) {
			pairs(v[key], object[key], visit)
		}
	case string:
		if stored != nil {
			visit(decoded(v, fmt.Sprint(stored)))
		}
	}
}

// decoded undoes Fn::Base64 where it hides placeholders, as it does in user data.
func decoded(pattern, text string) (string, string) {
	plainPattern, err := base64.StdEncoding.DecodeString(pattern)
	if err != nil || !strings.ContainsFunc(string(plainPattern), isPlaceholder) {
		return pattern, text
	}
	plainText, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		return pattern, text
	}
	return string(plainPattern), string(plainText)
}

func isPlaceholder(c rune) bool { return c >= firstPart && c <= anyText }

// match returns the texts that take the places of the placeholders in a pattern.
func match(pattern, text string) (found map[rune]string, ok bool) {
	found = map[rune]string{}
	if !strings.ContainsFunc(pattern, isPlaceholder) {
		return found, pattern == text
	}
	var expression strings.Builder
	var order []rune
	for _, c := range pattern {
		if isPlaceholder(c) {
			expression.WriteString("(.*?)")
			order = append(order, c)
		} else {
			expression.WriteString(regexp.QuoteMeta(string(c)))
		}
	}
	re, err := regexp.Compile("(?s)^" + expression.String() + "$")
	if err != nil {
		return found, false // the text is too long for an expression
	}
	groups := re.FindStringSubmatch(text)
	for i := 1; i < len(groups); i++ {
		if c := order[i-1]; c != anyText {
			found[c] = groups[i]
		}
	}
	return found, groups != nil
}
