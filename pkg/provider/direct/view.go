package direct

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/schema"
)

// View locates properties and attributes in a service's description of a resource, by paths like "Groups/*/GroupId".
type View struct {
	// Properties are those that are not under their own names. One with the path "" is not read.
	Properties map[string]string
	// Attributes are all that Fn::GetAtt may read, nested ones with dots.
	Attributes map[string]string
	// Renames are for what lies deeper, as From takes them.
	Renames Renames
}

// Of is the resource that a description tells of. Several descriptions count as one, the later before the earlier.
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
	// What only the service sets is no property: some of it changes by the minute.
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
		if head, member, nested := strings.Cut(name, "."); nested && t.Attributes[head] != nil {
			name, value = head, Filled(live.Attributes[head], map[string]any{member: value})
		}
		live.Attributes[name] = value
	}
	return live
}

// Tree is a structure of an SDK as JSON values.
func Tree(structure any) map[string]any {
	var tree map[string]any
	if raw, err := json.Marshal(structure); err != nil || format.Unmarshal(raw, &tree) != nil {
		return nil
	}
	return tree
}

// Dig is the value at a path, nil where there is none. Of a list "*" takes every item and "0" the first.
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
			if e = below(e); head == "0" {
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

// AsksAny reports whether a Read should make the extra API call that some properties need. It should if the template or the state has
// one of them, or if AsksAll. Otherwise the properties are reported as unread, so that drift detection does not take them for unset.
func (c *Call[C]) AsksAny(properties ...string) bool {
	if slices.ContainsFunc(properties, func(name string) bool { return c.Known(name) != nil || c.AsksAll(name) }) {
		return true
	}
	c.Skips(properties...)
	return false
}

// AsksAll reports whether a Read should return a property in full, including list items that the template does not name. That is so
// if the request names the property in AlsoRead, or has no properties at all.
func (c *Call[C]) AsksAll(property string) bool {
	return slices.Contains(c.AlsoRead, property) || len(c.Properties)+len(c.Previous) == 0
}

// Skips reports properties as unread.
func (c *Call[C]) Skips(properties ...string) {
	if c.skipped == nil {
		return
	}
	for _, name := range properties {
		c.skipped[name] = true
	}
}

// Sole is the resource in the answer of a call that lists by its id.
func Sole[T any](list []T, what, id string) (*T, error) {
	if len(list) == 0 {
		return nil, NotFound(what, id)
	}
	return &list[0], nil
}

// FoundAt is what Find answers for a resource with tags that may be there under an id.
func FoundAt[C any](ctx context.Context, c *Call[C], id string, read func(context.Context, *Call[C]) (Live, error)) (Found, error) {
	found, err := LikeAt(ctx, c, id, read)
	return Found{ID: found.ID, Tags: TagsOf(found.Properties[tagProperty(c.Type)])}, err
}

// LikeAt is FoundAt for a resource without the mark, which is known by its properties.
func LikeAt[C any](ctx context.Context, c *Call[C], id string, read func(context.Context, *Call[C]) (Live, error)) (Found, error) {
	at := *c
	at.PhysicalID = id
	live, err := read(ctx, &at)
	if err != nil {
		return Found{}, err
	}
	return Found{ID: id, Properties: live.Properties}, nil
}

// UntilNotFound is the Gone of a resource that has gone when get does not find it.
func UntilNotFound[C, T any](get func(context.Context, *Call[C]) (T, error)) func(context.Context, *Call[C]) (bool, error) {
	return func(ctx context.Context, c *Call[C]) (bool, error) { return false, Err(get(ctx, c)) }
}
