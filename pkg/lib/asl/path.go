package asl

import (
	"fmt"
	"strings"

	"github.com/theory/jsonpath"
	"github.com/theory/jsonpath/spec"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

// path is a reference path, which is a JSONPath that identifies exactly one node: $ or $$ followed by field names and array indexes
// (https://states-language.net/spec.html#ref-paths). The loader rejects wildcards, slices, filters, unions, descendants, negative indexes
// and functions, so a path matches at most one value.
type path struct {
	text string
	// context is true if the path starts at the context object ($$) instead of the state's data.
	context bool
	steps   []step
}

// step is one segment of a JSONPath. It is a field name, or an array index if isIndex is set. For example, $.a[0] has two steps.
type step struct {
	name    string
	index   int
	isIndex bool
}

// parsePath reads a reference path. Field names and quoting follow the grammar of RFC 9535.
func parsePath(text string) (path, error) {
	p := path{text: text}
	query := text
	if strings.HasPrefix(text, "$$") {
		p.context = true
		query = text[1:]
	}
	if !strings.HasPrefix(query, "$") {
		return path{}, fmt.Errorf("%q is not a path: a path starts with $ or $$", text)
	}
	parsed, err := jsonpath.Parse(query)
	if err != nil {
		return path{}, fmt.Errorf("%q is not a path: %w", text, err)
	}
	for _, segment := range parsed.Query().Segments() {
		selectors := segment.Selectors()
		if segment.IsDescendant() || len(selectors) != 1 {
			return path{}, fmt.Errorf("path %q can select several values: use a reference path", text)
		}
		switch s := selectors[0].(type) {
		case spec.Name:
			p.steps = append(p.steps, step{name: string(s)})
		case spec.Index:
			if s < 0 {
				return path{}, fmt.Errorf("path %q counts from the end of an array: use a reference path", text)
			}
			p.steps = append(p.steps, step{index: int(s), isIndex: true})
		default:
			return path{}, fmt.Errorf("path %q can select several values: use a reference path", text)
		}
	}
	return p, nil
}

// get returns the value at the path, and whether it exists. An explicit null counts as existing.
func (p path) get(v any) (any, bool) {
	for _, s := range p.steps {
		if s.isIndex {
			list, ok := v.([]any)
			if !ok || s.index >= len(list) {
				return nil, false
			}
			v = list[s.index]
			continue
		}
		object, ok := v.(map[string]any)
		if !ok {
			return nil, false
		}
		if v, ok = object[s.name]; !ok {
			return nil, false
		}
	}
	return v, true
}

// missing returns Step Functions' error message for a path that matches nothing in v.
func (p path) missing(v any) string {
	for i, s := range p.steps {
		found, ok := path{steps: p.steps[i : i+1]}.get(v)
		if !ok && !s.isIndex && i < len(p.steps)-1 {
			return "Missing property in path " + normalized(p.steps[:i+1])
		}
		v = found
	}
	return "No results for path: " + normalized(p.steps)
}

// normalized formats the steps of a path in bracket notation, such as $['a'][0].
func normalized(steps []step) string {
	var b strings.Builder
	b.WriteByte('$')
	for _, s := range steps {
		if s.isIndex {
			fmt.Fprintf(&b, "[%d]", s.index)
		} else {
			fmt.Fprintf(&b, "['%s']", s.name)
		}
	}
	return b.String()
}

// conflict is the error for a value that can't be written at a JSONPath, because the path leads through something other than an object. For
// example, $.a.b can't be set if $.a is a number.
type conflict struct {
	path, step string
	in         any
}

func (c *conflict) Error() string {
	input, err := encode(c.in)
	if err != nil {
		input = err.Error()
	}
	if _, list := c.in.([]any); list {
		return fmt.Sprintf("Unable to apply step \"%s\" to input %s", c.step, input)
	}
	return fmt.Sprintf("Unable to apply ReferencePath %s to input %s", c.path, input)
}

// set returns a copy of v that has the given value at the path. It creates missing intermediate objects. It returns a *conflict if an
// intermediate value is not an object, or if the path has an array index. The loader rejects indexes in paths that are written to.
func (p path) set(v, value any) (any, error) { return p.setAt(v, p.steps, value) }

func (p path) setAt(v any, steps []step, value any) (any, error) {
	if len(steps) == 0 {
		return value, nil
	}
	object, ok := v.(map[string]any)
	if !ok || steps[0].isIndex {
		return nil, &conflict{p.text, steps[0].name, v}
	}
	below, there := object[steps[0].name]
	if !there {
		below = map[string]any{}
	}
	below, err := p.setAt(below, steps[1:], value)
	if err != nil {
		return nil, err
	}
	return collections.Merge(object, map[string]any{steps[0].name: below}), nil
}
