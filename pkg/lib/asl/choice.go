package asl

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
)

// choice is one entry of a Choice state's Choices.
type choice struct {
	test condition
	next string
}

// condition is a data-test expression of a Choice rule, or a Boolean combination of such expressions. A missing variable causes an error
// that fails the execution, as in Step Functions.
type condition interface {
	holds(data any, context func() any) (bool, error)
}

type (
	allOf []condition
	anyOf []condition
	not   struct{ condition }
	// present implements the IsPresent operator.
	present struct {
		variable path
		want     bool
	}
	// comparison implements all data-test operators except IsPresent. A value does not match if its type differs from the type that the
	// operator expects.
	comparison struct {
		variable path
		match    func(any) bool
	}
)

func (c allOf) holds(data any, context func() any) (bool, error) {
	for _, one := range c {
		if ok, err := one.holds(data, context); !ok || err != nil {
			return false, err
		}
	}
	return true, nil
}

func (c anyOf) holds(data any, context func() any) (bool, error) {
	for _, one := range c {
		if ok, err := one.holds(data, context); ok || err != nil {
			return ok, err
		}
	}
	return false, nil
}

func (c not) holds(data any, context func() any) (bool, error) {
	ok, err := c.condition.holds(data, context)
	return !ok, err
}

func (c present) holds(data any, context func() any) (bool, error) {
	_, ok := lookup(c.variable, data, context)
	return ok == c.want, nil
}

func (c comparison) holds(data any, context func() any) (bool, error) {
	v, ok := lookup(c.variable, data, context)
	if !ok {
		return false, &missingVariable{c.variable.text}
	}
	return c.match(v), nil
}

// missingVariable reports that the variable of a comparison does not exist. Its message is the same as in Step Functions.
type missingVariable struct{ path string }

func (e *missingVariable) Error() string {
	return fmt.Sprintf("Invalid path '%s': The choice state's condition path references an invalid value.", e.path)
}

func lookup(p path, data any, context func() any) (any, bool) {
	if p.context {
		data = context()
	}
	return p.get(data)
}

// comparisonFor returns the match function for an operator that compares a value with a constant. The second result reports whether the
// operator exists. The third reports whether the constant has the type that the operator expects.
func comparisonFor(operator string, constant any) (match func(any) bool, known, ok bool) {
	switch operator {
	case "StringEquals":
		want, ok := constant.(string)
		return func(v any) bool { s, is := v.(string); return is && s == want }, true, ok
	case "StringMatches":
		pattern, ok := constant.(string)
		matches := wildcards(pattern)
		return func(v any) bool { s, is := v.(string); return is && matches.MatchString(s) }, true, ok
	case "IsString":
		want, ok := constant.(bool)
		return func(v any) bool { _, is := v.(string); return is == want }, true, ok
	case "BooleanEquals":
		want, ok := constant.(bool)
		return func(v any) bool { b, is := v.(bool); return is && b == want }, true, ok
	}
	var compare func(a, b float64) bool
	switch operator {
	case "NumericEquals":
		compare = func(a, b float64) bool { return a == b }
	case "NumericLessThan":
		compare = func(a, b float64) bool { return a < b }
	case "NumericGreaterThan":
		compare = func(a, b float64) bool { return a > b }
	case "NumericLessThanEquals":
		compare = func(a, b float64) bool { return a <= b }
	case "NumericGreaterThanEquals":
		compare = func(a, b float64) bool { return a >= b }
	default:
		return nil, false, false
	}
	want, ok := number(constant)
	return func(v any) bool { n, is := number(v); return is && compare(n, want) }, true, ok
}

// wildcards compiles a StringMatches pattern. An asterisk matches any text. A backslash escapes an asterisk or another backslash.
func wildcards(pattern string) *regexp.Regexp {
	expression := strings.NewReplacer(`\\\\`, `\\`, `\\\*`, `\*`, `\*`, `.*`).Replace(regexp.QuoteMeta(pattern))
	return regexp.MustCompile(`(?s)^` + expression + `$`)
}

func number(v any) (float64, bool) {
	n, ok := v.(json.Number)
	if !ok {
		return 0, false
	}
	f, err := n.Float64()
	return f, err == nil
}
