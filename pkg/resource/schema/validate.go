package schema

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// ProblemKind says which rule a value breaks.
type ProblemKind string

// The kinds of validation problem.
const (
	ProblemRequired ProblemKind = "required" // a property that must be given is missing
	ProblemUnknown  ProblemKind = "unknown"  // the type has no such property
	ProblemType     ProblemKind = "type"     // the wrong type, such as a string instead of a list
	ProblemEnum     ProblemKind = "enum"     // not one of the allowed values
	ProblemPattern  ProblemKind = "pattern"  // does not match the pattern
	ProblemRange    ProblemKind = "range"    // too long, too short, too large, too small, too many or few items
	ProblemReadOnly ProblemKind = "readonly" // the template sets a read-only property
)

// Problem is one thing that is wrong with a resource's properties.
type Problem struct {
	// Path leads to the value: property names, list indices, map keys.
	Path []string
	Kind ProblemKind
	// Message says what is expected. It never holds the value, which may be a secret.
	Message string
	// Suggestion is the name that was probably meant, "" when there is none.
	Suggestion string
	// Doubtful is true if AWS may accept the value although the schema forbids it. AWS extends some enumerations over time (runtimes,
	// instance types, regions), and not every service enforces the general rule for the characters of tags.
	Doubtful bool
}

// Options tune Validate.
type Options struct {
	// Lenient converts scalars as CloudFormation does. It accepts "5" and "true" for a number and a boolean, and accepts 5 and true for a
	// string. A single value in place of a list is always rejected, as it is by CloudFormation ("must be of type List of String").
	Lenient bool
	// Opaque reports whether a value is not known yet, such as an intrinsic function or a placeholder. Such a value is accepted
	// anywhere.
	Opaque func(value any) bool
}

// Validate checks properties against the type, and returns the problems ordered by path. The service may still reject properties that pass.
// Rules that involve several properties, such as "exactly one of", are not checked. Values must have the Go types that encoding/json
// produces with UseNumber, but float64 and integers are also accepted.
func Validate(t *Type, properties map[string]any, options Options) []Problem {
	v := &validator{t: t, options: options, patterns: t.patterns}
	if v.patterns == nil {
		v.patterns = &patternCache{}
	}
	v.object(&t.Definition, properties, nil)
	return v.problems
}

type validator struct {
	t        *Type
	options  Options
	patterns *patternCache
	problems []Problem
}

func (v *validator) report(path []string, kind ProblemKind, suggestion, format string, args ...any) {
	v.problems = append(v.problems, Problem{
		Path: slices.Clone(path), Kind: kind, Message: fmt.Sprintf(format, args...), Suggestion: suggestion,
	})
}

// reportEnum reports a value that is not among the allowed ones.
func (v *validator) reportEnum(path []string, allowed []string, suggestion string) {
	v.report(path, ProblemEnum, suggestion, "must be one of %s", list(allowed))
	v.problems[len(v.problems)-1].Doubtful = isOpenEnum(path)
}

// isOpenEnum guesses from a property's name whether AWS often adds to its allowed values, as it does for Runtime and InstanceType.
func isOpenEnum(path []string) bool {
	for _, name := range slices.Backward(path) {
		if _, err := strconv.Atoi(name); err == nil {
			continue
		}
		return slices.ContainsFunc([]string{"Runtime", "InstanceType", "Region", "RegionName", "LanguageCode", "Version", "AmiType"}, func(kind string) bool {
			return strings.HasSuffix(strings.TrimSuffix(name, "s"), kind)
		})
	}
	return false
}

func (v *validator) opaque(value any) bool {
	return v.options.Opaque != nil && v.options.Opaque(value)
}

func (v *validator) object(def *Definition, value map[string]any, path []string) {
	if v.opaque(value) {
		return
	}
	for _, name := range def.Required {
		if given, found := value[name]; !found || given == nil {
			v.report(append(path, name), ProblemRequired, "", "%s is required", name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(value)) {
		at := append(path, name)
		p := def.Properties[name]
		switch {
		case p != nil:
			v.value(p, value[name], at)
		case def.Open || name == "Fn::Transform" || strings.HasPrefix(name, "Fn::ForEach::"):
			// Accept the key. Either the object allows unknown properties, or the key is Fn::Transform or Fn::ForEach, which are not
			// properties.
		case len(path) == 0 && slices.Contains(v.t.ReadOnly, name):
			v.report(at, ProblemReadOnly, "", "%s is set by AWS and can't be given", name)
		default:
			suggestion := v.t.SuggestProperty(def, name)
			v.report(at, ProblemUnknown, suggestion, "%s has no property %s", v.owner(path), name)
		}
	}
}

func (v *validator) owner(path []string) string {
	if len(path) == 0 {
		return v.t.Name
	}
	return v.t.Name + " " + strings.Join(path, "/")
}

func (v *validator) value(p *Property, value any, path []string) {
	// A property that was set to AWS::NoValue is null here. If the property is required, the check for required properties reports it.
	if value == nil || v.opaque(value) {
		return
	}
	switch p.Kind {
	case KindJSON:
	case KindUnion:
		v.union(p, value, path)
	case KindObject:
		object, ok := value.(map[string]any)
		if !ok {
			v.wrongType(path, "an object")
			return
		}
		if def := v.t.Definitions[p.Ref]; def != nil {
			v.object(def, object, path)
		}
	case KindMap:
		object, ok := value.(map[string]any)
		if !ok {
			v.wrongType(path, "an object")
			return
		}
		for _, key := range slices.Sorted(maps.Keys(object)) {
			v.value(p.Elem, object[key], append(path, key))
		}
	case KindList:
		v.list(p, value, path)
	default:
		v.scalar(p, value, path)
	}
}

func (v *validator) list(p *Property, value any, path []string) {
	items, ok := value.([]any)
	if !ok {
		v.wrongType(path, "a list")
		return
	}
	// Skip the length checks if an item's value is not known yet, because that item may resolve to several items or to none.
	if !slices.ContainsFunc(items, v.opaque) {
		if p.MinItems != nil && len(items) < *p.MinItems {
			v.report(path, ProblemRange, "", "needs at least %d items, has %d", *p.MinItems, len(items))
		}
		if p.MaxItems != nil && len(items) > *p.MaxItems {
			v.report(path, ProblemRange, "", "takes at most %d items, has %d", *p.MaxItems, len(items))
		}
	}
	for i, item := range items {
		v.value(p.Elem, item, append(path, strconv.Itoa(i)))
	}
}

// union validates a value that may match any of several schemas. If the value matches none, union reports the problems for the closest
// schema. It prefers a schema with the value's JSON type, and among those the one with the fewest problems.
func (v *validator) union(p *Property, value any, path []string) {
	var best []Problem
	for _, alternative := range p.Alternatives {
		try := &validator{t: v.t, options: v.options, patterns: v.patterns}
		try.value(alternative, value, path)
		if len(try.problems) == 0 {
			return
		}
		mismatch := func(ps []Problem) bool { return ps[0].Kind == ProblemType && len(ps[0].Path) == len(path) }
		if best == nil || mismatch(best) && !mismatch(try.problems) ||
			mismatch(best) == mismatch(try.problems) && len(try.problems) < len(best) {
			best = try.problems
		}
	}
	v.problems = append(v.problems, best...)
}

func (v *validator) wrongType(path []string, want string) {
	v.report(path, ProblemType, "", "must be %s", want)
}

func isScalar(value any) bool {
	switch value.(type) {
	case map[string]any, []any, nil:
		return false
	}
	return true
}

func (v *validator) scalar(p *Property, value any, path []string) {
	if !isScalar(value) {
		v.wrongType(path, "a "+string(p.Kind))
		return
	}
	switch p.Kind {
	case KindString:
		v.text(p, value, path)
	case KindInteger, KindNumber:
		v.number(p, value, path)
	case KindBoolean:
		if _, ok := value.(bool); ok {
			return
		}
		text, ok := value.(string)
		if strings.Contains(text, unresolved) {
			return
		}
		if !v.options.Lenient || !ok || !strings.EqualFold(text, "true") && !strings.EqualFold(text, "false") {
			v.wrongType(path, "true or false")
		}
	}
}

func (v *validator) text(p *Property, value any, path []string) {
	text, ok := value.(string)
	if !ok {
		if !v.options.Lenient {
			v.wrongType(path, "text")
			return
		}
		text = fmt.Sprint(value)
	}
	// A dynamic reference is resolved only during the deploy.
	if strings.Contains(text, "{{resolve:") {
		return
	}
	if len(p.Enum) > 0 && !slices.Contains(p.Enum, text) {
		suggestion := ""
		if found := closest(text, p.Enum, 1); len(found) > 0 {
			suggestion = found[0]
		}
		v.reportEnum(path, p.Enum, suggestion)
		return
	}
	length := utf8.RuneCountInString(text)
	if p.MinLength != nil && length < *p.MinLength {
		v.report(path, ProblemRange, "", "needs at least %d characters, has %d", *p.MinLength, length)
		return
	}
	if p.MaxLength != nil && length > *p.MaxLength {
		v.report(path, ProblemRange, "", "takes at most %d characters, has %d", *p.MaxLength, length)
		return
	}
	if p.Pattern == "" {
		return
	}
	if pattern := v.patterns.compiled(p.Pattern); pattern != nil && !pattern.MatchString(text) {
		if limit := exceededBound(pattern, text); limit > 0 {
			v.report(path, ProblemPattern, "", "takes at most %d characters, has %d, and must match %s", limit, length, p.Pattern)
		} else {
			v.report(path, ProblemPattern, "", "must match %s", p.Pattern)
		}
		v.problems[len(v.problems)-1].Doubtful = len(path) > 1 && v.t.TagProperty != "" && path[0] == strings.Trim(v.t.TagProperty, "/")
	}
}

// upperBound matches the end of a repetition in a pattern, such as {1,64}.
var upperBound = lazy.Regexp(`,([0-9]+)\}`)

// exceededBound returns the length that a pattern allows if a text is too long for it, and otherwise 0. It recognizes the upper bound of a
// repetition, if the pattern matches that much of the text.
func exceededBound(pattern *regexp.Regexp, text string) (limit int) {
	runes := []rune(text)
	for _, m := range upperBound().FindAllStringSubmatch(pattern.String(), -1) {
		bound, err := strconv.Atoi(m[1])
		if err != nil || bound >= len(runes) {
			continue
		}
		// A further valid character would also fail. So the cause is the length, and not the character that follows.
		if bound > 0 && pattern.MatchString(string(runes[:bound])) && !pattern.MatchString(string(runes[:bound])+string(runes[bound-1])) {
			limit = max(limit, bound)
		}
	}
	return limit
}

func (v *validator) number(p *Property, value any, path []string) {
	number, literal, ok := v.parse(value)
	if !ok || p.Kind == KindInteger && number != math.Trunc(number) {
		want := "a number"
		if p.Kind == KindInteger {
			want = "a whole number"
		}
		if literal != unresolved {
			v.wrongType(path, want)
		}
		return
	}
	if len(p.Enum) > 0 && !slices.Contains(p.Enum, literal) && !slices.Contains(p.Enum, strconv.FormatFloat(number, 'f', -1, 64)) {
		v.reportEnum(path, p.Enum, "")
		return
	}
	low := p.Minimum != nil && number < *p.Minimum
	high := p.Maximum != nil && number > *p.Maximum
	bound := func(f *float64) string { return strconv.FormatFloat(*f, 'f', -1, 64) }
	switch {
	case (low || high) && p.Minimum != nil && p.Maximum != nil:
		v.report(path, ProblemRange, "", "must be from %s to %s", bound(p.Minimum), bound(p.Maximum))
	case low:
		v.report(path, ProblemRange, "", "must be at least %s", bound(p.Minimum))
	case high:
		v.report(path, ProblemRange, "", "must be at most %s", bound(p.Maximum))
	}
}

// unresolved is the prefix of a dynamic reference. Such a string may resolve to a number or a boolean.
const unresolved = "{{resolve:"

func (v *validator) parse(value any) (number float64, literal string, ok bool) {
	switch value := value.(type) {
	case json.Number:
		literal = value.String()
	case string:
		if strings.Contains(value, unresolved) {
			return 0, unresolved, false
		}
		if !v.options.Lenient {
			return 0, "", false
		}
		literal = strings.TrimSpace(value)
	case float64, float32, int, int8, int16, int32, int64, uint, uint8, uint16, uint32, uint64:
		literal = fmt.Sprint(value)
	default:
		return 0, "", false
	}
	number, err := strconv.ParseFloat(literal, 64)
	return number, literal, err == nil && !math.IsNaN(number) && !math.IsInf(number, 0)
}

// list joins the allowed values for a message, and truncates a long list.
func list(values []string) string {
	const most = 12
	if len(values) <= most {
		return strings.Join(values, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(values[:most], ", "), len(values)-most)
}
