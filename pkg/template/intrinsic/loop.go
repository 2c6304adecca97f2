package intrinsic

import (
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// loop is one Fn::ForEach::Name: [identifier, collection, body]
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/intrinsic-function-reference-foreach.html).
type loop struct {
	identifier string
	items      []string
	body       map[string]any
}

var identifierName = lazy.Regexp(`^[A-Za-z0-9]+$`)

// entries expands the Fn::ForEach loops that are direct keys of the object at path. The other keys keep the given order. Each loop is
// replaced in place by the entries that it generates, ordered by collection item and then by key.
func (x *expansion) entries(m map[string]any, order []string, path string, b bindings) (expanded, error) {
	out := expanded{entries: make(map[string]any, len(m)), resources: path == "Resources"}
	for _, key := range order {
		here := child(path, key)
		if isLoop(key) {
			if err := x.loop(key, m[key], here, b, &out); err != nil {
				return out, err
			}
			continue
		}
		if _, duplicate := out.entries[key]; duplicate {
			return out, x.collision(here, key)
		}
		out.entries[key] = m[key]
		out.order = append(out.order, key)
	}
	return out, nil
}

func (x *expansion) collision(path, key string) error {
	return x.stop(path, "a loop produces "+key+" twice", "or the template already has it",
		"Make the keys different: each holds the loop's identifier, and collections hold each item once.")
}

func (x *expansion) misplaced(path string) error {
	return x.stop(path, "Fn::ForEach can't be used here", "loops are allowed in Resources, Outputs, Conditions and in properties", "")
}

// loop expands one loop, including its nested loops, and adds the output to the object "into".
func (x *expansion) loop(key string, v any, path string, b bindings, into *expanded) error {
	if err := x.checkName(key, path, b); err != nil {
		return err
	}
	// Count every Fn::ForEach loop toward the size limit, even one that iterates over an empty list.
	if err := x.grow(2*valueSize, path); err != nil {
		return err
	}
	l, err := x.readLoop(v, path, b)
	if err != nil {
		return err
	}
	inner := b.with(l.identifier)
	for _, value := range l.items {
		inner.values[l.identifier] = value
		if err := x.grow(len(value), path); err != nil {
			return err
		}
		for _, k := range template.Keys(l.body) {
			here := child(path, k)
			if isLoop(k) {
				if err := x.loop(k, l.body[k], here, inner, into); err != nil {
					return err
				}
				continue
			}
			if !mentions(k, l.identifier) {
				return x.stop(here, "the loop's key does not hold its identifier", "${"+l.identifier+"} or &{"+l.identifier+"} makes the keys different", "")
			}
			name, err := x.text(k, here, inner)
			if err != nil {
				return err
			}
			if _, duplicate := into.entries[name]; duplicate {
				return x.collision(here, name)
			}
			body, err := x.substitute(l.body[k], here, inner)
			if err != nil {
				return err
			}
			into.entries[name] = body
			into.order = append(into.order, name)
			if into.resources && len(into.order) > limits.Resources {
				return x.stop(here, "the template has too many resources", fmt.Sprintf("its loops produce more than the limit of %d", limits.Resources),
					"Split the stack, or shorten the collections.")
			}
		}
	}
	return nil
}

// checkName checks that a loop's name is valid and differs from every other loop, parameter and resource.
func (x *expansion) checkName(key, path string, b bindings) error {
	name := strings.TrimPrefix(key, template.LoopPrefix)
	resources, _ := x.source.Document["Resources"].(map[string]any)
	_, isResource := resources[name]
	switch where := x.loops[name]; {
	case !identifierName().MatchString(name):
		return x.stop(path, "the loop's name is not alphanumeric", "letters A-Z, a-z and digits are allowed", "")
	case x.source.Parameters[name] != nil || isResource:
		return x.stop(path, "the loop's name is also that of a parameter or a resource", "", "Rename the loop.")
	case where != "" && where != path:
		return x.stop(path, "the loop's name is not unique in the template", "another loop of that name is at "+where, "Rename one of the two.")
	case len(b.values) >= MaxLoopDepth:
		return x.stop(path, fmt.Sprintf("loops nest deeper than %d levels", MaxLoopDepth), "", "")
	}
	x.loops[name] = path
	return nil
}

// readLoop validates the three arguments of an Fn::ForEach (loop variable, list and body), and evaluates the list.
func (x *expansion) readLoop(v any, path string, b bindings) (loop, error) {
	var l loop
	list, ok := v.([]any)
	if !ok || len(list) != 3 {
		return l, x.stop(path, "Fn::ForEach takes an identifier, a collection and an object", "found "+kindOf(v), "")
	}
	l.identifier, ok = list[0].(string)
	switch {
	case !ok || !identifierName().MatchString(l.identifier):
		return l, x.stop(item(path, 0), "the loop's identifier is not an alphanumeric name", "found "+kindOf(list[0]), "")
	case x.source.Parameters[l.identifier] != nil:
		return l, x.stop(item(path, 0), "the loop's identifier is also the name of a parameter", "", "Rename the identifier "+l.identifier+".")
	case b.has(l.identifier):
		return l, x.stop(item(path, 0), "the loop's identifier is that of a loop around it", "", "Rename one of the two: "+l.identifier+".")
	}
	if l.body, ok = list[2].(map[string]any); !ok || len(l.body) == 0 {
		return l, x.stop(item(path, 2), "the loop's body is not an object with a key for each item", "found "+kindOf(list[2]), "")
	}
	var err error
	l.items, err = x.collection(list[1], item(path, 1), b)
	return l, err
}

// collection evaluates a loop's collection, which is a list or a function that returns one.
func (x *expansion) collection(v any, path string, b bindings) ([]string, error) {
	v, err := x.substitute(v, path, b)
	if err != nil {
		return nil, err
	}
	v, ok := x.evaluate(v, path)
	if !ok {
		return nil, errStopped
	}
	list, ok := v.([]any)
	if !ok {
		return nil, x.stop(path, "the loop's collection is not a list", "found "+kindOf(v), "")
	}
	items := make([]string, len(list))
	for i, e := range list {
		s, ok := jsonvalue.FormatScalar(e)
		switch {
		case !ok:
			return nil, x.stop(item(path, i), "an item of the loop's collection is not a string", "found "+kindOf(e), "")
		case strings.Contains(s, dynamicOpen):
			return nil, x.stop(item(path, i), "an item of the loop's collection is a dynamic reference", "it is not read before the resources are written", "")
		}
		items[i] = s
	}
	return items, x.grow(8*len(items), path)
}

// propertyLoops expands the Fn::ForEach loops inside v, which must not itself be inside a loop. It returns an error if it finds a loop
// outside a resource's Properties.
func (x *expansion) propertyLoops(v any, path string, b bindings) (any, error) {
	switch v := v.(type) {
	case map[string]any:
		keys := template.Keys(v)
		for _, k := range keys {
			if isLoop(k) && !b.properties {
				return nil, x.misplaced(child(path, k))
			}
		}
		out, err := x.entries(v, keys, path, b)
		if err != nil {
			return nil, err
		}
		for k, e := range out.entries {
			if _, inSource := v[k]; !inSource {
				continue // A loop generated this entry, so it is already expanded.
			}
			if out.entries[k], err = x.propertyLoops(e, child(path, k), b.below(k)); err != nil {
				return nil, err
			}
		}
		template.KeepOrder(out.entries, v, out.order)
		return out.entries, nil
	case []any:
		out := make([]any, len(v))
		for i, e := range v {
			var err error
			if out[i], err = x.propertyLoops(e, item(path, i), b); err != nil {
				return nil, err
			}
		}
		return out, nil
	}
	return v, nil
}
