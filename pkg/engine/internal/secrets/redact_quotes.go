package secrets

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// shortestQuote is the minimum length of a value that is redacted in messages. A shorter value could be an ordinary word.
const shortestQuote = 6

// RedactQuoted redacts the property values that a service's error message quotes from the request. A control plane's events must not
// contain property values, whether or not they are secret. To keep the message useful, it leaves names and identifiers, which events show
// anyway, references to other resources, and enum values.
func RedactQuoted(perr *provider.Error, t *schema.Type, properties ...map[string]any) *provider.Error {
	message := perr.Message
	if message == "" && perr.Err != nil {
		message = perr.Err.Error()
	}
	var values []string
	for _, p := range properties {
		values = appendPrivate(values, t, nil, p)
	}
	// Redact the longest value first, because a shorter one may be a part of it.
	slices.SortFunc(values, func(a, b string) int { return cmp.Compare(len(b), len(a)) })
	for _, v := range slices.Compact(values) {
		message = maskWord(message, v)
	}
	masked := *perr
	masked.Message = message
	return &masked
}

// appendPrivate appends the strings in v that a message must not quote.
func appendPrivate(values []string, t *schema.Type, path []string, v any) []string {
	switch v := v.(type) {
	case map[string]any:
		for key, inner := range v {
			values = appendPrivate(values, t, append(slices.Clip(path), key), inner)
		}
	case []any:
		for _, inner := range v {
			values = appendPrivate(values, t, append(slices.Clip(path), "*"), inner)
		}
	case string:
		if utf8.RuneCountInString(v) >= shortestQuote && !isPublic(t, path, v) {
			values = append(values, v)
		}
	}
	return values
}

// isPublic reports whether a message may quote the string at a path.
func isPublic(t *schema.Type, path []string, text string) bool {
	if strings.HasPrefix(text, "arn:") {
		return true
	}
	if t.Name == "" {
		return len(path) == 1 && path[0] == "ServiceToken"
	}
	at := strings.Join(path, "/")
	if rule, named := provider.NameRuleOf(t.Name); named && rule.Property == at {
		return true
	}
	if slices.Contains(t.PrimaryIdentifier, at) || slices.Contains(t.RefPaths(), at) ||
		slices.ContainsFunc(t.AdditionalIdentifiers, func(id []string) bool { return slices.Contains(id, at) }) {
		return true
	}
	p := t.At(path).Of(schema.KindString)
	return p != nil && (p.RelationType != "" || slices.Contains(p.Enum, text))
}

// maskWord redacts text in a message, except where it is a part of a longer word.
func maskWord(message, text string) string {
	var b strings.Builder
	for {
		before, after, found := strings.Cut(message, text)
		if !found {
			b.WriteString(message)
			return b.String()
		}
		b.WriteString(before)
		last, _ := utf8.DecodeLastRuneInString(before)
		first, _ := utf8.DecodeRuneInString(after)
		if wordRune(last) || wordRune(first) {
			b.WriteString(text)
		} else {
			b.WriteString(secret.Mask)
		}
		message = after
	}
}

func wordRune(r rune) bool { return r != utf8.RuneError && (unicode.IsLetter(r) || unicode.IsDigit(r)) }

// RedactPasswords is RedactQuoted for the properties that are secrets although the template has them in clear text.
func RedactPasswords(perr *provider.Error, t *schema.Type, properties ...map[string]any) *provider.Error {
	var passwords []any
	collect := resourcetype.Masker{From: resourcetype.SecretText, Mask: func(_ []string, text string) string {
		passwords = append(passwords, text)
		return text
	}}

	var at resourcetype.Place
	if t != nil {
		at.Type = t.Name
	}
	for _, p := range properties {
		collect.Value(at, p)
	}
	return RedactQuoted(perr, t, map[string]any{"": passwords})
}
