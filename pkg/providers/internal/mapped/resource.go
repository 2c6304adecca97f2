package mapped

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/aws/jsonapi"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// Resource maps a resource type to its API calls. Lists of properties are space-separated. Paths use the syntax of jsonapi.At.
type Resource struct {
	Type     string
	Identity sdk.Identity
	// Create, Get and Delete are the names of API operations. If Get is empty, the resource is looked up with List.
	Create, Get, Delete string
	// At is the path to the resource's data in the Get response. The same path applies to the Create response, if that response includes the
	// data.
	At string
	// List is the API operation that lists resources. It is needed if the physical ID can't be derived from the properties. Items is the
	// path of the list in that operation's response.
	// Alike names the properties that the provider compares when it searches that list for the result of an earlier create.
	List, Items, Alike string

	// ID is the pattern of the physical ID. See Templates for the placeholders.
	ID string
	// Key has the request fields that identify the resource, and any other fields that are always sent. Each API operation receives only
	// the fields that it accepts. If one of these fields is also a property of the resource, Read includes it in the returned properties.
	Key Templates
	// KeyOf computes further identifying request fields from the physical ID. It is for fields that the placeholders in Key can't express.
	KeyOf      func(id string) Doc
	Attributes Templates
	// Values is for Fn::GetAtt attributes that are not strings. It maps each attribute's name to its path in the result of Describe.
	Values map[string]string

	// Fixed lists the properties that Create sets and that can't be updated.
	Fixed     string
	Renames   sdk.Renames
	Unhandled map[string]string
	// Verbatim lists the properties in which an empty object has a meaning. Read returns them exactly as the API does, including any empty
	// objects.
	Verbatim string
	// Name is the property that holds the resource's name. If the template has no custom name and provider.Named has not generated one,
	// OwnName generates the name.
	Name string
	// Marked names a string property, such as a description, for a type that has no tags. The create adds an ownership mark to that
	// property. The mark is a string that identifies the operation that created the resource.
	Marked string
	Tags   Tagging

	// Sending is an optional callback that edits the input of a create or update request before it is sent. Use it for changes that go
	// beyond renaming fields (see Renames). It receives a deep copy of the input.
	Sending func(ctx context.Context, c *Call, in Doc) error
	// Reading is a hook that runs before the properties and attributes are extracted from the result of Describe. It adjusts that result, or
	// adds the results of other calls.
	Reading func(ctx context.Context, c *Call, described Doc) error
}

// Kind builds the sdk.Kind that provisions the type. Each facet is a group of properties with its own API call. The create request
// includes the Fixed properties, the tags, and the properties of each facet that has Created set.
func (r *Resource) Kind(facets ...Facet) Kind {
	k := Kind{
		Type: r.Type, Identity: r.Identity, CreateOnly: strings.Fields(r.Fixed), Unhandled: r.Unhandled,
		Facets: facets, Read: r.Read, Delete: r.Step(r.Delete, ""),
	}
	k.Create = func(ctx context.Context, c *Call) (string, error) {
		sent := strings.Fields(r.Fixed)
		for _, f := range facets {
			if f.Created {
				sent = append(sent, f.Properties...)
			}
		}
		return r.create(ctx, r.named(c), sent)
	}
	if r.Identity != sdk.ByPut {
		k.Find = r.find
		k.Unmarkable = r.Identity == sdk.ByName && r.Marked == "" && r.Tags.At == ""
	}
	if r.Tags.Add != "" {
		k.Facets = append(k.Facets, r.tagFacet())
	}
	return k
}

// longestMarked is the maximum length of a text property, such as a description, after Slipway has added a string that identifies the
// creating operation (see Resource.Marked). If the template's value does not fit, a separate call sets it after the create (see
// Resource.Whole).
const longestMarked = 255

// Whole is for a property, such as a description, to which the create adds a string that identifies the operation (see Marked). A long
// value does not fit together with that string. Whole returns a Facet (properties with their own API call) that sets the full value after
// the create. update is the Facet that normally updates the property. See also sdk.Whole.
func (r *Resource) Whole(update Facet) Facet {
	return sdk.Whole(r.Marked, longestMarked, update.Put)
}

func (r *Resource) create(ctx context.Context, c *Call, properties []string) (string, error) {
	in := r.Input(c, properties...)
	if tags := c.Tags(); r.Tags.At != "" && tags != nil {
		in[r.Tags.property()] = jsonapi.Tags(tags)
	}
	if r.Marked != "" {
		in[r.Marked] = c.Marked(c.Text(r.Marked), longestMarked)
	}
	out, err := r.send(ctx, c, r.Create, in)
	if err != nil {
		return "", err
	}
	if described, ok := jsonapi.At(out, r.At).(Doc); ok {
		out = described
	}
	if id := fill(r.ID, c, out); id != "" {
		return id, nil
	}
	return "", errors.New("the response to " + r.Create + " does not say what was created")
}

// named returns a copy of c to use for a create. The copy has no physical ID. If the resource has no name yet, the copy gets a generated
// one, with only lowercase letters and digits because all services accept those.
func (r *Resource) named(c *Call) *Call {
	own := *c
	own.PhysicalID = ""
	if r.Name != "" && !c.Has(r.Name) {
		own.Properties = maps.Clone(c.Properties)
		own.Properties[r.Name] = OwnName(c)
	}
	return &own
}

// OwnName returns a name that is unique to this operation.
func OwnName(c *Call) string {
	return strings.ToLower(c.LogicalID[:min(len(c.LogicalID), 38)]) + c.Mark()[:12]
}

// Input returns a deep copy of the given properties, renamed to the API's field names.
func (r *Resource) Input(c *Call, properties ...string) Doc {
	in := Doc{}
	for _, name := range properties {
		in[name] = c.Properties[name]
	}
	return r.Renames.Apply(in)
}

func (r *Resource) send(ctx context.Context, c *Call, operation string, in Doc) (Doc, error) {
	if r.Sending != nil {
		if err := r.Sending(ctx, c, in); err != nil {
			return nil, err
		}
	}
	return r.Ask(ctx, c, operation, in)
}

func (r *Resource) key(c *Call) Doc {
	key := r.Key.fill(c, nil)
	if r.KeyOf != nil && c.PhysicalID != "" {
		maps.Copy(key, r.KeyOf(c.PhysicalID))
	}
	return key
}

func (r *Resource) keyed(c *Call, operation string, in Doc) Doc {
	in = Object(in, "")
	for name, v := range r.key(c) {
		if c.Client.api.Takes(operation, name) {
			Default(in, name, v)
		}
	}
	return in
}

// Ask calls the named API operation for the resource, and returns the response.
func (r *Resource) Ask(ctx context.Context, c *Call, operation string, in Doc) (Doc, error) {
	out, err := c.Client.api.Call(ctx, operation, r.keyed(c, operation, in))
	return out, c.Client.classify(operation, err)
}

// Do is like Ask, but discards the response.
func (r *Resource) Do(ctx context.Context, c *Call, operation string, in Doc) error {
	_, err := r.Ask(ctx, c, operation, in)
	return err
}

// Step returns a function that calls the named API operation with the given space-separated properties of the resource.
func (r *Resource) Step(operation, properties string) Step {
	return func(ctx context.Context, c *Call) error {
		return r.Do(ctx, c, operation, r.Input(c, strings.Fields(properties)...))
	}
}

// Update builds a facet (a group of properties with its own API call). The create request sets these properties. When any of them changes
// later, the given API operation receives all of them.
func (r *Resource) Update(operation, properties string, defaults Doc) Facet {
	names := strings.Fields(properties)
	return Facet{Properties: names, Created: true, Defaults: defaults, Put: func(ctx context.Context, c *Call) error {
		_, err := r.send(ctx, c, operation, r.Input(c, names...))
		return err
	}}
}

// Patch is like Update for an operation that leaves omitted fields unchanged. It sends only the changed properties.
func (r *Resource) Patch(operation, properties string, defaults Doc) Facet {
	f := r.Update(operation, properties, defaults)
	f.Put = func(ctx context.Context, c *Call) error {
		changed := slices.DeleteFunc(strings.Fields(properties), func(name string) bool { return !c.Changed(name) })
		_, err := r.send(ctx, c, operation, r.Input(c, changed...))
		return err
	}
	return f
}

// After builds a facet (a group of properties with its own API call) for properties that the create request does not set. The put step sets
// them after the create.
func After(properties string, put Step) Facet {
	return Facet{Properties: strings.Fields(properties), Put: put}
}

// Setting builds a facet (a property with its own API calls) from two API operations: `put` sets the property, and `remove` removes it. The
// property's value is sent in the request field named `field`. If field is "", the value is the whole request.
func (r *Resource) Setting(property, put, field, remove string) Facet {
	return After(property, func(ctx context.Context, c *Call) error {
		switch {
		case !c.Has(property):
			return Absent(r.Do(ctx, c, remove, nil))
		case field == "":
			return r.Do(ctx, c, put, Object(c.Properties, property))
		}
		return r.Do(ctx, c, put, Doc{field: c.Properties[property]})
	})
}

// Creating reports whether c belongs to a create and not to an update. It is meant for Resource.Sending callbacks, which are called for
// both.
func Creating(c *Call) bool { return c.PhysicalID == "" }
