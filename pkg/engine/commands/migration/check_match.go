package migration

import (
	"encoding/base64"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/commands/imports"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// reading is a value that an unknown attribute must have had, to judge by one of its readers. ref has the form "LogicalID.Attribute".
type reading struct {
	ref   string
	value any
}

// solver compares the expressions of a template with the values that CloudFormation has made of them, and solves them for the attributes
// that are unknown. It returns nothing where several solutions fit.
type solver struct {
	resolver   *intrinsic.Resolver
	conditions map[string]bool
	// lossy is true if the template still has "?" for the characters outside ASCII.
	lossy bool
}

// match returns what a deployed value shows of the unknown attributes in its expression. fits is false if the known parts disagree.
func (m solver) match(expression, deployed any) (found []reading, fits bool) {
	expression = intrinsic.Origins{Conditions: m.conditions}.Branch(expression)
	value, err := m.resolver.Resolve(expression, "")
	switch {
	case err != nil:
		return nil, false
	case intrinsic.HasUnknown(value) == nil:
		return nil, agrees(value, deployed)
	case intrinsic.IsIntrinsic(expression):
		return m.matchFunction(expression, deployed)
	}
	if items, isList := expression.([]any); isList {
		return m.matchItems(items, jsonvalue.Items(deployed))
	}
	declared, _ := expression.(map[string]any)
	fields, isObject := imports.AsDocument(deployed).(map[string]any)
	fits = isObject
	for _, key := range template.Keys(declared) {
		more, ok := m.match(declared[key], fields[key])
		found = append(found, more...)
		fits = fits && ok
	}
	return found, fits
}

// matchItems pairs the items of a list by their content, because AWS may return them in another order.
func (m solver) matchItems(declared, deployed []any) (found []reading, fits bool) {
	declared = slices.DeleteFunc(slices.Clone(declared), intrinsic.Origins{Conditions: m.conditions}.Vanishes)
	sameLength := len(declared) == len(deployed)
	var open []any
	for _, item := range declared {
		value, err := m.resolver.Resolve(item, "")
		if err != nil || intrinsic.HasUnknown(value) != nil {
			open = append(open, item)
		} else if at := slices.IndexFunc(deployed, func(v any) bool { return agrees(value, v) }); at >= 0 {
			deployed = slices.Delete(slices.Clone(deployed), at, at+1)
		}
	}
	taken := map[int]bool{}
	for _, item := range open {
		var candidates []int
		for i, v := range deployed {
			if _, ok := m.match(item, v); ok {
				candidates = append(candidates, i)
			}
		}
		if len(candidates) == 0 {
			return nil, false
		}
		// A function has no fields that tell its value from an item that somebody has added.
		if len(candidates) > 1 || (intrinsic.IsIntrinsic(item) && !sameLength) {
			continue
		}
		if taken[candidates[0]] {
			return nil, true
		}
		taken[candidates[0]] = true
		more, _ := m.match(item, deployed[candidates[0]])
		found = append(found, more...)
	}
	return found, true
}

// agrees reports whether a deployed value has all that a known one has, apart from the fields that AWS does not return.
func agrees(known, deployed any) bool {
	switch known := known.(type) {
	case map[string]any:
		fields, isObject := imports.AsDocument(deployed).(map[string]any)
		return deployed == nil || (isObject && !slices.ContainsFunc(template.Keys(known), func(key string) bool { return !agrees(known[key], fields[key]) }))
	case []any:
		return deployed == nil || !slices.ContainsFunc(known, func(item any) bool {
			return !slices.ContainsFunc(jsonvalue.Items(deployed), func(v any) bool { return agrees(item, v) })
		})
	}
	want, _ := jsonvalue.FormatScalar(known)
	have, _ := jsonvalue.FormatScalar(deployed)
	return deployed == nil || strings.EqualFold(want, have)
}

// matchFunction solves an Fn::GetAtt, or an Fn::Sub or Fn::Join with one unknown attribute, which may be inside an Fn::Base64. Any other
// function may have dropped a part of the attribute.
func (m solver) matchFunction(expression, deployed any) (found []reading, fits bool) {
	text, isScalar := jsonvalue.FormatScalar(deployed)
	if name, inner, _ := template.Intrinsic(expression); name == "Fn::Base64" {
		decoded, err := base64.StdEncoding.DecodeString(text)
		if err != nil {
			return nil, false
		}
		return m.match(inner, string(decoded))
	}
	t := textPattern{known: []string{""}}
	if !m.addParts(&t, expression) {
		return nil, true
	}
	if list, isList := deployed.([]any); isList && slices.Equal(t.known, []string{"", ""}) {
		var items []any
		for _, item := range list {
			if text, _ := jsonvalue.FormatScalar(item); isValue(text) {
				items = append(items, text)
			}
		}
		if len(items) == 0 || len(items) < len(list) {
			return nil, true
		}
		return []reading{{t.ref, items}}, true
	}
	value, fits := t.solve(text)
	if !fits && m.lossy {
		value, fits = t.solve(withQuestionMarks(text)[0])
	}
	if !isScalar || !fits || !isValue(value) {
		return nil, isScalar && fits
	}
	return []reading{{t.ref, value}}, true
}

// isValue is false for the asterisks with which CloudFormation and the services hide a secret, and for what a read has made up.
func isValue(text string) bool {
	return strings.Trim(text, "*") != "" && !strings.Contains(text, secret.Mask) && !strings.Contains(strings.ToLower(text), unknownMarker)
}

// textPattern is a text in which one unknown attribute stands between known parts.
type textPattern struct {
	ref   string
	known []string
}

// addParts appends an expression to a pattern. It returns false if the result would have a second unknown, or one inside another function.
func (m solver) addParts(t *textPattern, expression any) bool {
	expression = intrinsic.Origins{Conditions: m.conditions}.Branch(expression)
	value, err := m.resolver.Resolve(expression, "")
	if err != nil {
		return false
	}
	refs := intrinsic.HasUnknown(value)
	if refs == nil {
		text, isScalar := jsonvalue.FormatScalar(value)
		t.known[len(t.known)-1] += text
		return isScalar
	}
	call, _ := expression.(map[string]any)
	if call["Fn::GetAtt"] != nil {
		first := t.ref
		t.ref = refs[0]
		t.known = append(t.known, "")
		return len(refs) == 1 && (first == "" || first == t.ref)
	}
	separator, operands := template.TextParts(call)
	operands = slices.DeleteFunc(slices.Clone(operands), intrinsic.Origins{Conditions: m.conditions}.Vanishes)
	for i, operand := range operands {
		if i > 0 {
			t.known[len(t.known)-1] += separator
		}
		if !m.addParts(t, operand) {
			return false
		}
	}
	return len(operands) > 0
}

// solve returns the value with which the pattern gives a text. The value has the same length at each of its places.
func (t textPattern) solve(text string) (value string, ok bool) {
	rest := len(text) - len(strings.Join(t.known, ""))
	if rest < 0 || len(t.known) < 2 {
		return "", false
	}
	value = text[len(t.known[0]):][:rest/(len(t.known)-1)]
	return value, strings.Join(t.known, value) == text
}
