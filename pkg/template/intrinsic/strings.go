package intrinsic

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/budget"
)

// arguments checks that arg is a list whose length is between atLeast and atMost, and returns the list.
func (e *evaluation) arguments(arg any, path string, atLeast, atMost int, shape string) ([]any, bool) {
	list, ok := arg.([]any)
	if !ok || len(list) < atLeast || len(list) > atMost {
		e.fail(path, "wrong arguments", "it takes "+shape)
		return nil, false
	}
	return list, true
}

// join evaluates Fn::Join; items that are AWS::NoValue are dropped
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/intrinsic-function-reference-join.html).
func (e *evaluation) join(arg any, path string) any {
	list, ok := e.arguments(arg, path, 2, 2, "a delimiter and a list of strings")
	if !ok {
		return failed{}
	}
	delimiter := e.value(list[0], item(path, 0))
	between := e.size.Bytes
	values := e.value(list[1], item(path, 1))
	items, isList := values.([]any)
	length := e.size.Bytes + between*max(0, len(items)-1)
	if b, stop := blocked(delimiter, values); stop {
		return atLeast(length, b)
	}
	sep, ok := jsonvalue.FormatScalar(delimiter)
	if !ok {
		return e.fail(item(path, 0), "the delimiter is not a string", "found "+kindOf(delimiter))
	}
	if !isList {
		return e.failOn(values, item(path, 1), "Fn::Join joins a list", "found "+kindOf(values), sep)
	}
	texts := make([]string, len(items))
	for i, v := range items {
		if texts[i], ok = jsonvalue.FormatScalar(v); !ok {
			return e.fail(item(item(path, 1), i), "an item to join is not a string", "found "+kindOf(v))
		}
	}
	if !e.withinLimit(budget.Text(length), path) {
		return failed{}
	}
	return strings.Join(texts, sep)
}

// split evaluates Fn::Split
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/intrinsic-function-reference-split.html).
func (e *evaluation) split(arg any, path string) any {
	list, ok := e.arguments(arg, path, 2, 2, "a delimiter and a string")
	if !ok {
		return failed{}
	}
	delimiter := e.value(list[0], item(path, 0))
	source := e.value(list[1], item(path, 1))
	if b, stop := blocked(delimiter, source); stop {
		return b
	}
	sep, ok := delimiter.(string)
	if !ok || sep == "" {
		return e.fail(item(path, 0), "the delimiter is not a string of at least one character", "found "+kindOf(delimiter))
	}
	s, ok := jsonvalue.FormatScalar(source)
	if !ok {
		return e.fail(item(path, 1), "Fn::Split splits a string", "found "+kindOf(source))
	}
	cuts := strings.Count(s, sep)
	if !e.withinLimit(budget.Size{Bytes: len(s) - cuts*len(sep), Values: cuts + 2}, path) {
		return failed{}
	}
	parts := strings.Split(s, sep)
	return collections.AnyList(parts)
}

// selectItem evaluates Fn::Select. Items that are not chosen may be unknown
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/intrinsic-function-reference-select.html).
func (e *evaluation) selectItem(arg any, path string) any {
	list, ok := e.arguments(arg, path, 2, 2, "an index and a list")
	if !ok {
		return failed{}
	}
	index := e.value(list[0], item(path, 0))
	values := e.value(list[1], item(path, 1))
	if b, stop := blocked(index); stop {
		if _, bad := b.(failed); bad {
			return b
		}
		both, _ := blocked(index, values)
		return both
	}
	s, ok := jsonvalue.FormatScalar(index)
	n, err := strconv.Atoi(s)
	if !ok || err != nil {
		return e.failOn(index, item(path, 0), "the index is not a whole number", "found "+kindOf(index), values)
	}
	items, ok := values.([]any)
	if !ok {
		switch values.(type) {
		case Unknown, failed:
			return values
		}
		return e.failOn(values, item(path, 1), "Fn::Select selects from a list", "found "+kindOf(values), s)
	}
	if n < 0 || n >= len(items) {
		const summary = "the index is out of range"
		detail := fmt.Sprintf("index %d, and the list has %d items", n, len(items))
		if _, written := list[1].([]any); written || n < 0 {
			return e.fail(path, summary, detail)
		}
		return e.failOn(items, path, summary, detail, s)
	}
	if items[n] == nil {
		return e.failf(path, "the selected item is null", "index %d", n)
	}
	return items[n]
}

// base64 evaluates Fn::Base64, which encodes the UTF-8 bytes of the string
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/intrinsic-function-reference-base64.html).
func (e *evaluation) base64(arg any, path string) any {
	v := e.value(arg, path)
	length := base64.StdEncoding.EncodedLen(e.size.Bytes)
	if b, stop := blocked(v); stop {
		return atLeast(length, b)
	}
	s, ok := jsonvalue.FormatScalar(v)
	if !ok {
		return e.fail(path, "Fn::Base64 encodes a string", "found "+kindOf(v))
	}
	if !e.withinLimit(budget.Text(length), path) {
		return failed{}
	}
	return base64.StdEncoding.EncodeToString([]byte(s))
}

// length evaluates Fn::Length. The list's items may be unknown
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/intrinsic-function-reference-length.html).
func (e *evaluation) length(arg any, path string) any {
	switch v := e.value(arg, path).(type) {
	case []any:
		return json.Number(strconv.Itoa(len(v)))
	case Unknown, failed:
		return v
	default:
		return e.failOn(v, path, "Fn::Length counts a list", "found "+kindOf(v))
	}
}

// toJSONString evaluates Fn::ToJsonString. The JSON is compact and keeps the template's key order. In a value that comes from a resource,
// the keys are sorted. A Number parameter becomes a string
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/intrinsic-function-reference-ToJsonString.html).
func (e *evaluation) toJSONString(arg any, path string) any {
	inside := e.document
	e.document = true
	v := e.value(arg, path)
	e.document = inside
	// Estimate the length of the JSON without its punctuation. The size limit already charges a fixed amount for each value
	// (budget.PerValue), which is more than the punctuation needs.
	length := e.size.Bytes + escapes(v)
	if b, stop := blocked(v); stop {
		return atLeast(length, b)
	}
	switch v.(type) {
	case map[string]any, []any:
	default:
		return e.failOn(v, path, "Fn::ToJsonString takes an object or a list", "found "+kindOf(v))
	}
	if !e.withinLimit(budget.Text(length), path) {
		return failed{}
	}
	text, err := template.EncodeValue(v)
	if err != nil {
		return e.fail(path, "the value has no JSON form", "")
	}
	return text
}
