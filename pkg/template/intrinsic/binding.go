package intrinsic

import (
	"encoding/json"
	"fmt"
	"maps"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/template"
)

// bindings maps the identifier (loop variable) of each enclosing Fn::ForEach loop to that loop's current item.
type bindings struct {
	values map[string]string
	// longest is the length of the longest identifier.
	longest int
	// These flags say where in the template the value being expanded is. "resource" is true for a whole resource definition. "properties" is
	// true inside a resource's Properties, which is the only part of a resource that may contain loops.
	resource, properties bool
}

func (b bindings) has(name string) bool {
	_, ok := b.values[name]
	return ok
}

// with returns a copy of the Fn::ForEach loop variables, prepared for one more variable with the given name. The caller sets its value.
func (b bindings) with(name string) bindings {
	out := b
	out.values = make(map[string]string, len(b.values)+1)
	maps.Copy(out.values, b.values)
	out.longest = max(b.longest, len(name))
	return out
}

// below returns the Fn::ForEach loop variables for the value under the given key of an object. If the object is a resource definition, the
// result records whether that key is "Properties".
func (b bindings) below(key string) bindings {
	if b.resource {
		b.resource = false
		b.properties = key == "Properties"
	}
	return b
}

// mentions reports whether a key contains ${identifier} or &{identifier}.
func mentions(key, identifier string) bool {
	return strings.Contains(key, "${"+identifier+"}") || strings.Contains(key, "&{"+identifier+"}")
}

// text substitutes the Fn::ForEach loop variables in s. If the variable X has the value "a-1", ${X} becomes "a-1", and &{X} becomes "a1"
// (only the letters and digits). Substituted text is not scanned again.
func (b bindings) text(s string) string { return b.fill(s, func(v string) string { return v }) }

// length returns the length that s will have once the loop variables are substituted. &{X} keeps only the letters and digits of X's value,
// but it is counted at the value's full length, because the whole value has to be scanned.
func (b bindings) length(s string) int {
	n := len(s)
	for len(b.values) > 0 {
		i := strings.IndexAny(s, "$&")
		if i < 0 {
			break
		}
		s = s[i+1:]
		if name, ok := b.identifierAt(s); ok {
			n += len(b.values[name]) - len("${}") - len(name)
		}
	}
	return n
}

// text substitutes the Fn::ForEach loop variables in s. It first counts the length of the result against the size limit.
func (x *expansion) text(s, path string, b bindings) (string, error) {
	if err := x.grow(b.length(s), path); err != nil {
		return "", err
	}
	return b.text(s), nil
}

// sub substitutes the loop variables in the string of an Fn::Sub. It escapes any "${" in their values, so that Fn::Sub does not mistake it
// for a placeholder.
func (b bindings) sub(s string) string {
	return b.fill(s, func(v string) string { return strings.ReplaceAll(v, "${", "${!") })
}

func (b bindings) fill(s string, escape func(string) string) string {
	if len(b.values) == 0 || !strings.Contains(s, "{") {
		return s
	}
	var out strings.Builder
	for {
		i := strings.IndexAny(s, "$&")
		if i < 0 {
			break
		}
		name, ok := b.identifierAt(s[i+1:])
		if !ok {
			out.WriteString(s[:i+1])
			s = s[i+1:]
			continue
		}
		out.WriteString(s[:i])
		if s[i] == '&' {
			out.WriteString(alphanumeric(b.values[name]))
		} else {
			out.WriteString(escape(b.values[name]))
		}
		s = s[i+len("${}")+len(name):]
	}
	out.WriteString(s)
	return out.String()
}

// identifierAt parses "{identifier}" at the start of s.
func (b bindings) identifierAt(s string) (string, bool) {
	if !strings.HasPrefix(s, "{") {
		return "", false
	}
	s = s[1:min(len(s), b.longest+2)]
	name, _, closed := strings.Cut(s, "}")
	return name, closed && b.has(name)
}

func alphanumeric(s string) string {
	return strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' {
			return r
		}
		return -1
	}, s)
}

// substitute copies a value, and replaces the Fn::ForEach loop variables in its strings, keys and Refs. It also expands the loops inside
// the value.
func (x *expansion) substitute(v any, path string, b bindings) (any, error) {
	if err := x.grow(valueSize+max(0, len(path)-longPath), path); err != nil {
		return nil, err
	}
	switch v := v.(type) {
	case string:
		return x.text(v, path, b)
	case json.Number:
		return v, x.grow(len(v), path)
	case []any:
		out := make([]any, len(v))
		for i, e := range v {
			var err error
			if out[i], err = x.substitute(e, item(path, i), b); err != nil {
				return nil, err
			}
		}
		return out, nil
	case map[string]any:
		if x.objects++; x.objects > maxObjects {
			return nil, x.stop(path, "the loops make the template too large", fmt.Sprintf("they produce more than %d objects", maxObjects),
				"Split the stack, or shorten the collections.")
		}
		if name, arg, ok := template.Intrinsic(v); ok && !isLoop(name) {
			return x.substituteFunction(name, arg, child(path, name), b)
		}
		return x.substituteObject(v, path, b)
	}
	return v, nil
}

func (x *expansion) substituteObject(m map[string]any, path string, b bindings) (any, error) {
	out := expanded{entries: make(map[string]any, len(m))}
	for _, k := range template.Keys(m) {
		here := child(path, k)
		if isLoop(k) {
			if !b.properties {
				return nil, x.misplaced(here)
			}
			if err := x.loop(k, m[k], here, b, &out); err != nil {
				return nil, err
			}
			continue
		}
		key, err := x.text(k, here, b)
		if err != nil {
			return nil, err
		}
		if _, duplicate := out.entries[key]; duplicate {
			return nil, x.collision(here, key)
		}
		v, err := x.substitute(m[k], here, b.below(k))
		if err != nil {
			return nil, err
		}
		out.entries[key] = v
		out.order = append(out.order, key)
	}
	template.KeepOrder(out.entries, m, out.order)
	return out.entries, nil
}

func (x *expansion) substituteFunction(name string, arg any, path string, b bindings) (any, error) {
	if err := x.grow(len(name), path); err != nil {
		return nil, err
	}
	v, err := x.substitute(arg, path, b)
	if err != nil {
		return nil, err
	}
	switch name {
	case "Ref":
		if target, isString := v.(string); isString && b.has(target) {
			return b.values[target], x.grow(len(b.values[target]), path)
		}
	case "Fn::Sub":
		// Substitute the loop variables in the Fn::Sub string again, this time escaping any "${" in their values. Fn::Sub would otherwise
		// mistake it for a placeholder.
		switch body := arg.(type) {
		case string:
			v = b.sub(body)
		case []any:
			if len(body) > 0 {
				if first, isString := body[0].(string); isString {
					v.([]any)[0] = b.sub(first)
				}
			}
		}
	}
	return map[string]any{name: v}, nil
}
