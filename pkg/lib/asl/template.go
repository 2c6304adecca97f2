package asl

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// template is a payload template (https://states-language.net/spec.html#payload-template): a JSON value in which a field whose name ends in
// ".$" is replaced by the value at its path.
type template struct {
	// fill evaluates the template. Its arguments are the state's data and a function that returns the context object.
	fill func(data any, context func() any) (any, error)
	// paths lists the JSONPaths that the template reads. They are the values of its fields whose names end in ".$".
	paths []path
}

// missingError reports that a path in a template matched nothing in the state's data or in the context object.
type missingError struct {
	path, field string
	in          any
}

func (e *missingError) Error() string {
	input, err := encode(e.in)
	if err != nil {
		input = err.Error()
	}
	return fmt.Sprintf("The JSONPath '%s' specified for the field '%s' could not be found in the input '%s'", e.path, e.field, input)
}

// parseTemplate reads a payload template. Intrinsic functions are refused.
func parseTemplate(v any) (*template, error) {
	switch v := v.(type) {
	case map[string]any:
		return parseObjectTemplate(v)
	case []any:
		return parseListTemplate(v)
	}
	return &template{fill: func(any, func() any) (any, error) { return v, nil }}, nil
}

func parseObjectTemplate(object map[string]any) (*template, error) {
	t := &template{}
	type entry struct {
		name string
		fill func(any, func() any) (any, error)
	}
	entries := make([]entry, 0, len(object))
	for _, key := range slices.Sorted(maps.Keys(object)) {
		name, isPath := strings.CutSuffix(key, ".$")
		if !isPath {
			inner, err := parseTemplate(object[key])
			if err != nil {
				return nil, err
			}
			t.paths = append(t.paths, inner.paths...)
			entries = append(entries, entry{key, inner.fill})
			continue
		}
		if _, twice := object[name]; twice {
			return nil, fmt.Errorf("%q and %q exclude each other", name, key)
		}
		text, ok := object[key].(string)
		if !ok {
			return nil, fmt.Errorf("%q must be a path", key)
		}
		if strings.HasPrefix(text, "States.") {
			return nil, fmt.Errorf("%q calls an intrinsic function: %s is not supported", key, strings.SplitN(text, "(", 2)[0])
		}
		p, err := parsePath(text)
		if err != nil {
			return nil, fmt.Errorf("%q: %w", key, err)
		}
		t.paths = append(t.paths, p)
		entries = append(entries, entry{name, func(data any, context func() any) (any, error) {
			if p.context {
				data = context()
			}
			v, ok := p.get(data)
			if !ok {
				return nil, &missingError{p.text, key, data}
			}
			return v, nil
		}})
	}
	t.fill = func(data any, context func() any) (any, error) {
		filled := make(map[string]any, len(entries))
		for _, m := range entries {
			v, err := m.fill(data, context)
			if err != nil {
				return nil, err
			}
			filled[m.name] = v
		}
		return filled, nil
	}
	return t, nil
}

func parseListTemplate(list []any) (*template, error) {
	t := &template{}
	items := make([]*template, len(list))
	for i, v := range list {
		inner, err := parseTemplate(v)
		if err != nil {
			return nil, err
		}
		items[i] = inner
		t.paths = append(t.paths, inner.paths...)
	}
	t.fill = func(data any, context func() any) (any, error) {
		filled := make([]any, len(items))
		for i, item := range items {
			v, err := item.fill(data, context)
			if err != nil {
				return nil, err
			}
			filled[i] = v
		}
		return filled, nil
	}
	return t, nil
}
