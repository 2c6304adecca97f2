// Package texts has the functions on strings that several packages need and the standard library lacks.
package texts

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"unicode/utf8"
)

// Clip cuts a string that is longer than limit bytes, and appends an ellipsis, which does not count towards the limit.
// It never splits a character.
func Clip(s string, limit int) string {
	if len(s) <= limit {
		return s
	}
	return strings.ToValidUTF8(s[:limit], "") + "…"
}

// Fit truncates s to the given number of characters. If anything is removed, the last character of the result is an ellipsis.
func Fit(s string, limit int) string {
	head := s[:min(len(s), (limit+1)*utf8.UTFMax)] // A value can have megabytes, of which only these matter.
	if runes := []rune(head); len(runes) > limit {
		return string(runes[:limit-1]) + "…"
	}
	return s
}

// JoinNonEmpty joins the non-empty parts. If the caller passes a slice as the variadic argument, the slice is modified.
func JoinNonEmpty(separator string, parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), separator)
}

// FirstFew joins at most limit names with commas, and counts the rest.
func FirstFew(names []string, limit int) string {
	if len(names) <= limit {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:limit], ", "), len(names)-limit)
}

// EscapePointer escapes a key for use as a segment of a JSON Pointer (RFC 6901).
func EscapePointer(key string) string {
	return strings.ReplaceAll(strings.ReplaceAll(key, "~", "~0"), "/", "~1")
}

// Covers reports whether s[from:to] lies completely inside an occurrence of one of the parts in s.
func Covers(parts []string, s string, from, to int) bool {
	for _, part := range parts {
		if len(part) >= to-from && strings.Contains(s[max(to-len(part), 0):min(from+len(part), len(s))], part) {
			return true
		}
	}
	return false
}

// IsDigits reports whether s consists of one or more ASCII digits, as the index of a list does.
func IsDigits(s string) bool { return s != "" && strings.Trim(s, "0123456789") == "" }

// MatchesAny reports whether s matches one of the patterns of path.Match. A pattern that is not valid matches nothing.
func MatchesAny(patterns []string, s string) bool {
	return slices.ContainsFunc(patterns, func(p string) bool {
		ok, err := path.Match(p, s)
		return err == nil && ok
	})
}

// MatchesWildcards reports whether s matches a pattern, in which * stands for any text. Unlike in path.Match, that includes slashes, and no
// other character is special.
func MatchesWildcards(pattern, s string) bool {
	parts := strings.Split(pattern, "*")
	rest, found := strings.CutPrefix(s, parts[0])
	if !found || len(parts) == 1 {
		return found && rest == ""
	}

	last := len(parts) - 1
	for _, part := range parts[1:last] {
		if _, rest, found = strings.Cut(rest, part); !found {
			return false
		}
	}
	return strings.HasSuffix(rest, parts[last])
}

// Plural returns a number with its noun, such as "1 stack" or "2 stacks". The noun must form its plural with an s.
func Plural(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
