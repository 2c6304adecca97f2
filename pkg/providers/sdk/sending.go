package sdk

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

// Given returns the named properties that the template sets.
func (c *Call[C]) Given(names ...string) map[string]any {
	out := map[string]any{}
	for _, name := range names {
		if c.Has(name) {
			out[name] = c.Properties[name]
		}
	}
	return out
}

// Changes returns those of the named properties that the template sets and that the update changes. It is for API calls that leave omitted
// fields unchanged.
func (c *Call[C]) Changes(names ...string) map[string]any {
	return c.Given(slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !c.Changed(name) })...)
}

// Emptied reports whether a list that had items is now empty or removed from the template.
func (c *Call[C]) Emptied(property string) bool {
	return len(Texts(c.Previous[property])) > 0 && len(Texts(c.Properties[property])) == 0
}

// Members compares a list property with the live list, and returns the items to add and to remove. It never removes items that were added
// outside the template, and leaves the list alone if the property has not changed.
func (c *Call[C]) Members(property string, live []string) (add, drop []string) {
	if !c.Changed(property) {
		return nil, nil
	}

	want := Texts(c.Properties[property])
	gone := Without(Texts(c.Previous[property]), want)
	return Without(want, live), Without(gone, Without(gone, live))
}

// Submit writes values into an SDK input, as Into does, and then makes the API call with that input. For example: Submit(ctx,
// c.Client.CreateThing, &in, c.Given("Size"), nil).
func Submit[In, Out, O any](ctx context.Context, call func(context.Context, *In, ...func(*O)) (*Out, error), in *In, values map[string]any, renames Renames) (*Out, error) {
	if err := Into(values, in, renames); err != nil {
		return nil, err
	}
	return call(ctx, in)
}

// Err drops the first of two results and returns only the error. Wrap an SDK call in it if the response is not needed.
func Err[Out any](_ Out, err error) error { return err }

// Rewrite returns a copy of model with the given function applied to every value at a path such as "Rules/*/Id".
func Rewrite(model map[string]any, path string, change func(any) any) map[string]any {
	out, _ := rewrite(model, strings.Split(path, "/"), change).(map[string]any)
	return out
}

func rewrite(v any, path []string, change func(any) any) any {
	if len(path) == 0 {
		return change(v)
	}
	switch v := v.(type) {
	case map[string]any:
		if inner := v[path[0]]; inner != nil {
			v = maps.Clone(v)
			v[path[0]] = rewrite(inner, path[1:], change)
		}
		return v
	case []any:
		out := make([]any, len(v))
		for i, e := range v {
			out[i] = rewrite(e, path[1:], change)
		}
		return out
	}
	return v
}

// Filled returns a copy of an object, with defaults for its missing fields.
func Filled(object any, defaults map[string]any) map[string]any {
	out := collections.Merge(defaults)
	given, _ := object.(map[string]any)
	for name, v := range given {
		if v != nil {
			out[name] = v
		}
	}
	return out
}

// Because builds the value of Kind.Unhandled, which lists the properties that a provider can't set. Its argument maps each reason to a
// space-separated list of the properties to which that reason applies.
func Because(reasons map[string]string) map[string]string {
	out := map[string]string{}
	for reason, properties := range reasons {
		for _, name := range strings.Fields(properties) {
			out[name] = reason
		}
	}
	return out
}
