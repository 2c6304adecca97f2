package physical

import (
	"slices"
	"strings"
	"unicode"

	"github.com/slipway-cdk/slipway/internal/util/jsonvalue"
	"github.com/slipway-cdk/slipway/internal/util/lazy"
)

// This file says whether a text names a resource.

// A changed secret is detected by its digest, so the name in a dynamic reference does not count.
var dynamicReference = lazy.Regexp(`\{\{resolve:.*?\}\}`)

// Mentions reports whether a string within a value has one of the names, and not only as a part of a longer name.
func Mentions(value any, names []string) bool {
	return len(names) > 0 && jsonvalue.Any(value, func(leaf any) bool {
		text, _ := leaf.(string)
		if strings.Contains(text, "{{") {
			text = dynamicReference().ReplaceAllString(text, " ")
		}
		return slices.ContainsFunc(names, func(name string) bool { return hasWord(text, name) })
	})
}

// Resolves reports whether a dynamic reference within a value has one of the names.
func Resolves(value any, names []string) bool {
	return len(names) > 0 && jsonvalue.Any(value, func(leaf any) bool {
		text, _ := leaf.(string)
		return slices.ContainsFunc(dynamicReference().FindAllString(text, -1), func(reference string) bool {
			return slices.ContainsFunc(names, func(name string) bool { return hasWord(reference, name) })
		})
	})
}

// Mentioned returns those of the names that a value mentions.
func Mentioned(value any, names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !Mentions(value, []string{name}) })
}

func hasWord(text, word string) bool {
	for from := 0; from < len(text); {
		i := strings.Index(text[from:], word)
		if i < 0 {
			return false
		}
		start := from + i
		if !continuesName(text, start-1) && !continuesName(text, start+len(word)) {
			return true
		}
		from = start + 1
	}
	return false
}

func continuesName(text string, i int) bool {
	if i < 0 || i >= len(text) {
		return false
	}
	c := text[i]
	return c == '-' || c == '_' || ('0' <= c && c <= '9') || ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z')
}

// Words splits a text at the characters that names and host names lack.
func Words(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("_.-", r)
	})
}

// LastWord returns the word that the ID, the ARN and the URL of a resource usually have in common, or "".
func LastWord(text string) string {
	if all := Words(text); len(all) > 0 {
		return all[len(all)-1]
	}
	return ""
}
