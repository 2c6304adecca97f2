package physical

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// This file says whether a text names a resource. It does so if it has the name, and the name does not go on before or after it.

// joiners are the characters that continue a name, besides letters and digits. The fewer there are, the more texts name a resource.
type joiners string

const (
	// ofValues is for a long value that its reader is known to have. A template may have joined anything to it.
	ofValues joiners = ""
	// ofNames is for the question whether a text may refer to a resource. A bucket's domain name does, for example.
	ofNames joiners = "-_"
	// ofWords is for the question which resource a text refers to. The handler orders.main does not name a table.
	ofWords joiners = "-_."
)

func (j joiners) continues(c rune) bool {
	return ('0' <= c && c <= '9') || ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z') || strings.ContainsRune(string(j), c)
}

// isWhole reports whether no name goes on around text[start:end].
func (j joiners) isWhole(text string, start, end int) bool {
	return (start == 0 || !j.continues(rune(text[start-1]))) && (end == len(text) || !j.continues(rune(text[end])))
}

// has reports whether a text has a whole name.
func (j joiners) has(text, name string) bool {
	for from := 0; from < len(text); {
		i := strings.Index(text[from:], name)
		if i < 0 {
			return false
		}
		start := from + i
		if j.isWhole(text, start, start+len(name)) {
			return true
		}
		from = start + 1
	}
	return false
}

// A changed secret is detected by its digest, so the name in a dynamic reference does not count.
var dynamicReference = lazy.Regexp(`\{\{resolve:.*?\}\}`)

// Mentions reports whether a string within a value has one of the names, and not only as a part of a longer name.
func Mentions(value any, names []string) bool {
	return len(names) > 0 && jsonvalue.Any(value, func(leaf any) bool {
		text, _ := leaf.(string)
		if strings.Contains(text, "{{") {
			text = dynamicReference().ReplaceAllString(text, " ")
		}
		return slices.ContainsFunc(names, func(name string) bool { return ofNames.has(text, name) })
	})
}

// Resolves reports whether a dynamic reference within a value has one of the names.
func Resolves(value any, names []string) bool {
	return len(names) > 0 && jsonvalue.Any(value, func(leaf any) bool {
		text, _ := leaf.(string)
		return slices.ContainsFunc(dynamicReference().FindAllString(text, -1), func(reference string) bool {
			return slices.ContainsFunc(names, func(name string) bool { return ofNames.has(reference, name) })
		})
	})
}

// Mentioned returns those of the names that a value mentions.
func Mentioned(value any, names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !Mentions(value, []string{name}) })
}

// Words splits a text at the characters that names and host names lack.
func Words(text string) []string {
	return strings.FieldsFunc(text, func(c rune) bool { return !ofWords.continues(c) })
}

// LastWord returns the word that the ID, the ARN and the URL of a resource usually have in common, or "".
func LastWord(text string) string {
	if all := Words(text); len(all) > 0 {
		return all[len(all)-1]
	}
	return ""
}
