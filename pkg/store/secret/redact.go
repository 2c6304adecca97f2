package secret

import (
	"encoding/base64"
	"encoding/json"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
)

// minRedactedLength is the minimum length of a secret that is redacted inside longer text. A shorter secret is redacted only if it is the
// whole text, because a string such as "80" occurs too often by chance.
const minRedactedLength = 4

// Redactor searches text for known secret values and redacts them. It is needed because a service may echo or quote a secret. The zero
// value redacts nothing.
type Redactor struct {
	whole map[string]string // secret value → its replacement
	parts *strings.Replacer
	// pairs are the arguments of parts. public has the texts inside which nothing is redacted.
	pairs, public []string
}

// NewRedactor returns a Redactor for two sets of secrets. The Redactor replaces each string and number in values with "***". It replaces
// each key of named with the text that the key maps to.
func NewRedactor(values []any, named map[string]string) *Redactor {
	r := &Redactor{whole: map[string]string{}}
	jsonvalue.Walk(values, nil, func(_ []string, leaf any) {
		if s, ok := scalarText(leaf); ok && s != "" {
			r.whole[s] = Mask
		}
	})
	for v, shown := range named {
		if v != "" {
			r.whole[v] = shown
		}
	}
	// Replace longer values first, because one value may contain another.
	var long []string
	for v := range r.whole {
		if len(v) >= minRedactedLength {
			long = append(long, v)
		}
	}
	slices.SortFunc(long, func(a, b string) int {
		if len(a) != len(b) {
			return len(b) - len(a)
		}
		return strings.Compare(a, b)
	})
	var pairs []string
	for _, v := range long {
		pairs = append(pairs, v, r.whole[v])
	}
	for _, v := range long {
		for _, written := range encodedForms(v) {
			if written != v && len(written) >= minRedactedLength {
				pairs = append(pairs, written, r.whole[v])
			}
		}
	}
	r.parts = strings.NewReplacer(pairs...)
	r.pairs = pairs
	return r
}

// Except returns a Redactor that leaves a secret alone where it lies completely inside one of the public texts. For example, the user name
// "postgres" may be a part of a database's physical ID. To redact it there would corrupt the host name, and would hide nothing.
func (r *Redactor) Except(public []string) *Redactor {
	if r.Empty() {
		return r
	}
	narrowed := *r
	narrowed.public = slices.Concat(r.public, slices.DeleteFunc(slices.Clone(public), func(text string) bool { return r.parts.Replace(text) == text }))
	return &narrowed
}

// replace redacts the secrets inside a text.
func (r *Redactor) replace(s string) string {
	if len(r.public) == 0 {
		return r.parts.Replace(s)
	}
	var out strings.Builder
	for at := 0; at < len(s); {
		shown := s[at : at+1]
		length := 1
		for pair := range slices.Chunk(r.pairs, 2) {
			if strings.HasPrefix(s[at:], pair[0]) && !texts.Covers(r.public, s, at, at+len(pair[0])) {
				shown = pair[1]
				length = len(pair[0])
				break
			}
		}
		out.WriteString(shown)
		at += length
	}
	return out.String()
}

// encodedForms returns the forms in which a service may echo a value: JSON-escaped once or twice, Go-quoted, URL-encoded, Base64-encoded
// and Base64-decoded.
func encodedForms(v string) []string {
	quoted := jsonText(v)
	plain := strings.Trim(strconv.Quote(v), `"`)
	all := []string{
		jsonText(quoted), jsonText(plain), quoted, plain, strings.Trim(strconv.QuoteToASCII(v), `"`),
		url.QueryEscape(v), url.PathEscape(v), base64.StdEncoding.EncodeToString([]byte(v)), base64.URLEncoding.EncodeToString([]byte(v)),
	}
	// The secret may be part of a longer text that was Base64-encoded. Base64 encodes groups of three bytes, so the secret has three
	// encodings, depending on where in a group it starts. Drop the first and last characters if they also depend on the surrounding bytes.
	for before := range 3 {
		for _, encoding := range []*base64.Encoding{base64.RawStdEncoding, base64.RawURLEncoding} {
			digits := encoding.EncodeToString(append(make([]byte, before), v...))
			all = append(all, digits[(before*8+5)/6:(before+len(v))*8/6])
		}
	}
	if text, err := base64.StdEncoding.DecodeString(v); err == nil && utf8.Valid(text) {
		all = append(all, string(text))
	}
	return all
}

func jsonText(s string) string {
	b, err := json.Marshal(s)
	if err != nil {
		return s
	}
	return string(b[1 : len(b)-1])
}

// Empty reports whether there is nothing to mask.
func (r *Redactor) Empty() bool { return r == nil || len(r.whole) == 0 }

// Text returns s with every known secret redacted.
func (r *Redactor) Text(s string) string {
	if r.Empty() {
		return s
	}
	if shown, ok := r.whole[s]; ok && !slices.Contains(r.public, s) {
		return shown
	}
	return r.replace(s)
}

// Value redacts secrets from every scalar of a JSON value, but not from object keys. It ignores secrets shorter than four characters.
func (r *Redactor) Value(v any) any {
	if r.Empty() {
		return v
	}
	return Leaves(v, func(leaf any) any {
		switch leaf := leaf.(type) {
		case string:
			return r.replace(leaf)
		case json.Number:
			if shown, ok := r.whole[leaf.String()]; ok && len(leaf) >= minRedactedLength && !slices.Contains(r.public, leaf.String()) {
				return shown
			}
		}
		return leaf
	})
}

// Object is like Value, but takes a JSON object. It returns nil for a nil map.
func (r *Redactor) Object(m map[string]any) map[string]any {
	if m == nil || r.Empty() {
		return m
	}
	return r.Value(m).(map[string]any)
}

// Findable reports whether every leaf of a value is long enough for a Redactor to find it in text. A JSON null never counts as a secret.
func Findable(v any) bool {
	return !jsonvalue.Any(v, func(leaf any) bool {
		s, ok := scalarText(leaf)
		return leaf != nil && (!ok || len(s) < minRedactedLength)
	})
}

// scalarText is the text of a string or a number. Booleans and null never count as secrets.
func scalarText(v any) (string, bool) {
	switch v := v.(type) {
	case string:
		return v, true
	case json.Number:
		return v.String(), true
	}
	return "", false
}
