package allowchange

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// glob is a pattern in the dialect of picomatch, which the CDK CLI uses. The library doublestar differs where construct paths need it: it
// takes the "{proxy+}" of an API's path for a list of alternatives, and has no groups.
type glob struct {
	text    string
	pattern *regexp.Regexp
}

// matches reports whether a name equals the glob's text, or matches it.
func (g glob) matches(name string) bool {
	return name != "" && (name == g.text || g.pattern.MatchString(name))
}

func compileGlob(text string) (glob, error) {
	if strings.Contains(text, "!(") {
		return glob{}, errors.New("a pattern can't be negated")
	}
	pattern, err := regexp.Compile("^(?:" + translate(strings.TrimPrefix(text, "./")) + ")$")
	if err != nil {
		return glob{}, fmt.Errorf("%s is not a valid glob pattern", text)
	}
	return glob{text: text, pattern: pattern}, nil
}

// translate returns the regular expression for a glob.
func translate(text string) string {
	var out strings.Builder
	for i := 0; i < len(text); {
		expression, length := translateNext(text[:i], text[i:])
		out.WriteString(expression)
		i += length
	}
	return out.String()
}

var (
	// globstars matches "**" as a whole name, with its repetitions and the slash before it.
	globstars = lazy.Regexp(`^/?\*\*(?:/\*\*)*(/|$)`)
	class     = lazy.Regexp(`^\[(\^?)((?:\[:[a-z]+:\]|[^\]])+)\]`)
	charRange = lazy.Regexp(`^\{(\w)\.\.(\w)\}`)
)

// translateNext translates the first element of rest, and returns how many bytes it has. before is the text that precedes it.
func translateNext(before, rest string) (expression string, length int) {
	if m := globstars().FindStringSubmatch(rest); m != nil && (before == "" || rest[0] == '/') {
		return translateGlobstar(before, m[1] == ""), len(m[0])
	}
	if m := class().FindStringSubmatch(rest); m != nil {
		return translateClass(m[0], m[1] != "", m[2]), len(m[0])
	}
	if m := charRange().FindStringSubmatch(rest); m != nil {
		return "[" + min(m[1], m[2]) + "-" + max(m[1], m[2]) + "]", len(m[0])
	}
	if items, n := alternatives(rest, '{', ',', '}'); len(items) > 1 {
		return oneOf(items), n
	}
	if items, n := alternatives(rest, '(', '|', ')'); n > 0 {
		return oneOf(items), n
	}
	if items, n := alternatives(rest[1:], '(', '|', ')'); n > 0 && strings.Contains("@?+*", rest[:1]) {
		return oneOf(items) + strings.TrimPrefix(rest[:1], "@"), n + 1
	}

	switch {
	case rest[0] == '*':
		return "[^/]*", 1
	case rest[0] == '?':
		return "[^/]", 1
	case rest[0] == '\\' && len(rest) > 1:
		return regexp.QuoteMeta(rest[1:2]), 2
	}
	return regexp.QuoteMeta(rest[:1]), 1
}

// translateGlobstar translates "**" with the slashes around it. At the end of a glob it also matches the construct before it, unless the
// name of that construct ends in a star.
func translateGlobstar(before string, last bool) string {
	switch {
	case before == "" && last:
		return ".*"
	case before == "":
		return "(?:.*/)?"
	case !last:
		return "/(?:.*/)?"
	case strings.HasSuffix(before, "*"):
		return "/.*"
	}
	return "(?:/.*)?"
}

// translateClass translates a class of characters such as "[a-c]". A plain list such as "[0]" also matches itself with its brackets.
func translateClass(whole string, negated bool, members string) string {
	if negated {
		return "[^/" + members + "]"
	}
	if strings.ContainsAny(members, "-*+?.^${}(|)[]") {
		return whole
	}
	return "(?:" + regexp.QuoteMeta(whole) + "|" + whole + ")"
}

// alternatives splits the bracketed list at the start of a text. The length is 0 if the text does not start with a complete list.
func alternatives(text string, opening, separator, closing byte) (items []string, length int) {
	if text == "" || text[0] != opening {
		return nil, 0
	}

	depth := 0
	start := 1
	for i := range len(text) {
		switch c := text[i]; {
		case c == opening:
			depth++
		case c == closing && depth == 1:
			return append(items, text[start:i]), i + 1
		case c == closing:
			depth--
		case c == separator && depth == 1:
			items = append(items, text[start:i])
			start = i + 1
		}
	}
	return nil, 0
}

func oneOf(globs []string) string {
	expressions := make([]string, len(globs))
	for i, text := range globs {
		expressions[i] = translate(text)
	}
	return "(?:" + strings.Join(expressions, "|") + ")"
}
