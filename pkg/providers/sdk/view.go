package sdk

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// View locates properties and attributes in a service's Describe response, by paths like "Groups/*/GroupId".
type View struct {
	// Properties maps a CloudFormation property to the path of its value in the response. It is needed only if the response uses a
	// different name. A property with the path "" is not read.
	Properties map[string]string
	// Attributes maps the name of each Fn::GetAtt attribute to the path of its value in the response. A nested attribute has a dotted name,
	// such as "Endpoint.Address".
	Attributes map[string]string
	// Renames has the API's names for nested fields that CloudFormation names differently.
	Renames Renames
}

// Of converts a service's Describe responses to a Live resource. The responses are merged, and later ones take precedence.
func (v View) Of(typeName string, descriptions ...any) Live {
	all := map[string]any{}
	for _, d := range descriptions {
		maps.Copy(all, Tree(d))
	}
	named := maps.Clone(all)
	for name, path := range v.Properties {
		maps.DeleteFunc(named, func(theirs string, _ any) bool { return strings.EqualFold(theirs, name) })
		named[name] = Dig(all, path)
	}
	live := Live{Properties: From(typeName, named, v.Renames), Attributes: map[string]any{}}
	t, ok := schema.Lookup(typeName)
	if !ok {
		return live
	}
	// Read-only values are not reported as properties, because some of them change constantly.
	maps.DeleteFunc(live.Properties, func(name string, _ any) bool { return t.IsReadOnly([]string{name}) })
	for name, path := range v.Attributes {
		value := Dig(all, path)
		switch p := t.Attributes[name]; {
		case p != nil && p.Kind == schema.KindList && value == nil:
			value = []any{}
		case value == nil:
			continue
		case p != nil && p.Kind == schema.KindString:
			value = Text(value)
		}
		if head, field, nested := strings.Cut(name, "."); nested && t.Attributes[head] != nil {
			name = head
			value = Filled(live.Attributes[head], map[string]any{field: value})
		}
		live.Attributes[name] = value
	}
	return live
}

// Tree converts an SDK struct to generic JSON values.
func Tree(structure any) map[string]any {
	var tree map[string]any
	if raw, err := json.Marshal(structure); err != nil || format.Unmarshal(raw, &tree) != nil {
		return nil
	}
	return tree
}

// Dig returns the value at a path, or nil. In a list, "*" selects every item and "0" the first.
func Dig(v any, path string) any {
	head, rest, deeper := strings.Cut(path, "/")
	below := func(e any) any {
		if deeper {
			return Dig(e, rest)
		}
		return e
	}
	switch v := v.(type) {
	case map[string]any:
		return below(v[head])
	case []any:
		var all []any
		for _, e := range v {
			e = below(e)
			if head == "0" {
				return e
			} else if e != nil {
				all = append(all, e)
			}
		}
		if len(all) > 0 {
			return all
		}
	}
	return nil
}

// Asks reports whether a Read should make the extra API call that one property needs. See AsksAny.
func (c *Call[C]) Asks(property string) bool { return c.AsksAny(property) }

// AsksAny reports whether Kind.Read should make the extra API call that reads the given properties. It returns true if the template or the
// stack's state has one of them, or if the caller has asked for one in full (see AsksAll). Otherwise it records the properties as not read,
// so that drift detection does not treat them as unset.
func (c *Call[C]) AsksAny(properties ...string) bool {
	if slices.ContainsFunc(properties, func(name string) bool { return c.Known(name) != nil || c.AsksAll(name) }) {
		return true
	}
	c.Skips(properties...)
	return false
}

// AsksAll reports whether a Read should return a property in full, including list items that are not in the template. It returns true if
// Request.AlsoRead lists the property, or if the request has no properties at all.
func (c *Call[C]) AsksAll(property string) bool {
	return slices.Contains(c.AlsoRead, property) || len(c.Properties)+len(c.Previous) == 0
}

// NeedsTags reports whether Kind.Read has to make the extra API call that reads the tags. Otherwise it records them as not read.
func (c *Call[C]) NeedsTags() bool {
	if c.SkipTags {
		c.Skips(tagProperty(c.Type))
	}
	return !c.SkipTags
}

// Skips records that Kind.Read has not read the given properties, so that drift detection does not treat them as unset.
func (c *Call[C]) Skips(properties ...string) {
	if c.skipped == nil {
		return
	}
	for _, name := range properties {
		c.skipped[name] = true
	}
}

// Sole returns the only item of the response to a List or Describe request that was filtered by ID. If the list is empty, it returns a
// NotFound error that names the resource with "what" and "id".
func Sole[T any](list []T, what, id string) (*T, error) {
	if len(list) == 0 {
		return nil, NotFound(what, id)
	}
	return &list[0], nil
}

// FoundAt implements Kind.Find for a type that has tags. It reads the resource with the given ID, and returns the ID and the tags.
func FoundAt[C any](ctx context.Context, c *Call[C], id string, read func(context.Context, *Call[C]) (Live, error)) (Found, error) {
	found, err := LikeAt(ctx, c, id, read)
	return Found{ID: found.ID, Tags: TagsOf(found.Properties[tagProperty(c.Type)])}, err
}

// LikeAt is like FoundAt, for a type that has no tags. It returns the resource's properties instead, which are compared with the template
// to tell whether this operation created the resource.
func LikeAt[C any](ctx context.Context, c *Call[C], id string, read func(context.Context, *Call[C]) (Live, error)) (Found, error) {
	at := *c
	at.PhysicalID = id
	live, err := read(ctx, &at)
	if err != nil {
		return Found{}, err
	}
	return Found{ID: id, Properties: live.Properties}, nil
}

// UntilNotFound builds a function for Kind.Gone, which checks whether a deletion has finished. The deletion counts as finished once get
// returns a KindNotFound error.
func UntilNotFound[C, T any](get func(context.Context, *Call[C]) (T, error)) func(context.Context, *Call[C]) (bool, error) {
	return func(ctx context.Context, c *Call[C]) (bool, error) { return false, Err(get(ctx, c)) }
}
