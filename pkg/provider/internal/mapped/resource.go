package mapped

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/aws/jsonapi"
	"github.com/slipway-cdk/slipway/pkg/provider/direct"
)

// Resource is the mapping of a type. Lists of properties have spaces between them; paths are jsonapi.At's.
type Resource struct {
	Type     string
	Identity direct.Identity
	// Create, Get and Delete are operations. Without Get the resource is looked up in List.
	Create, Get, Delete string
	// At is the path of the description in Get's answer, and in Create's where that has it.
	At string
	// List is the operation that lists resources, at Items of its answer. It is needed where ID does not follow from the properties.
	// Alike are the properties by which an item may be what a create has made.
	List, Items, Alike string

	// ID is the template of the physical id.
	ID string
	// Key has what names the resource, and whatever else its calls always get: each takes the members that it has. Those that are
	// properties are read back from here.
	Key Templates
	// KeyOf adds to Key what no template can say.
	KeyOf      func(id string) Doc
	Attributes Templates
	// Values are the attributes that are no texts, with their paths in the description.
	Values map[string]string

	// Fixed are the properties that Create sets and nothing changes.
	Fixed     string
	Renames   direct.Renames
	Unhandled map[string]string
	// Verbatim are the properties that are read as the service writes them, because an empty object in them means something.
	Verbatim string
	// Name is the property that gets a name of the operation's own where the template gives none, and provider.Named neither.
	Name string
	// Marked is the text that carries the mark of a type without tags.
	Marked string
	Tags   Tagging

	// Sending changes the input of Create and of an Update where renames are not enough. It has a deep copy.
	Sending func(ctx context.Context, c *Call, in Doc) error
	// Reading changes the description before the properties and attributes are taken from it, and adds what other calls tell.
	Reading func(ctx context.Context, c *Call, described Doc) error
}

// Kind returns the type's kind. Create sends what is Fixed, the properties of the facets that are Created, and the tags.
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
	if r.Identity != direct.ByPut {
		k.Find = r.find
		k.Unmarkable = r.Identity == direct.ByName && r.Marked == "" && r.Tags.At == ""
	}
	if r.Tags.Add != "" {
		k.Facets = append(k.Facets, r.tagFacet())
	}
	return k
}

// longestMarked is how long a text may be with the mark. A longer one is put by Whole.
const longestMarked = 255

// Whole is direct.Whole for the Marked text; update is the facet that changes it.
func (r *Resource) Whole(update Facet) Facet {
	return direct.Whole(r.Marked, longestMarked, update.Put)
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

// named is the call of a create: without an id, and with a name. Lower-case letters and digits are what all services take.
func (r *Resource) named(c *Call) *Call {
	own := *c
	own.PhysicalID = ""
	if r.Name != "" && !c.Has(r.Name) {
		own.Properties = maps.Clone(c.Properties)
		own.Properties[r.Name] = OwnName(c)
	}
	return &own
}

// OwnName is a name that only this operation gives.
func OwnName(c *Call) string {
	return strings.ToLower(c.LogicalID[:min(len(c.LogicalID), 38)]) + c.Mark()[:12]
}

// Input is a deep copy of some properties, under the service's names.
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

// Ask calls an operation on the resource.
func (r *Resource) Ask(ctx context.Context, c *Call, operation string, in Doc) (Doc, error) {
	out, err := c.Client.api.Call(ctx, operation, r.keyed(c, operation, in))
	return out, c.Client.refused(operation, err)
}

// Do is Ask where the answer tells nothing.
func (r *Resource) Do(ctx context.Context, c *Call, operation string, in Doc) error {
	_, err := r.Ask(ctx, c, operation, in)
	return err
}

// Step calls an operation with some properties.
func (r *Resource) Step(operation, properties string) Step {
	return func(ctx context.Context, c *Call) error {
		return r.Do(ctx, c, operation, r.Input(c, strings.Fields(properties)...))
	}
}

// Update is the facet of properties that Create sets, and one operation changes all at once.
func (r *Resource) Update(operation, properties string, defaults Doc) Facet {
	names := strings.Fields(properties)
	return Facet{Properties: names, Created: true, Defaults: defaults, Put: func(ctx context.Context, c *Call) error {
		_, err := r.send(ctx, c, operation, r.Input(c, names...))
		return err
	}}
}

// Patch is Update for an operation that leaves alone what it is not sent. It sends only the properties that have changed.
func (r *Resource) Patch(operation, properties string, defaults Doc) Facet {
	f := r.Update(operation, properties, defaults)
	f.Put = func(ctx context.Context, c *Call) error {
		changed := slices.DeleteFunc(strings.Fields(properties), func(name string) bool { return !c.Changed(name) })
		_, err := r.send(ctx, c, operation, r.Input(c, changed...))
		return err
	}
	return f
}

// After is the facet of properties that Create does not set.
func After(properties string, put Step) Facet {
	return Facet{Properties: strings.Fields(properties), Put: put}
}

// Setting is the facet of a property with one operation to put it and one to take it away. The property is sent as a member, or, without
// one, is the input itself.
func (r *Resource) Setting(property, put, member, remove string) Facet {
	return After(property, func(ctx context.Context, c *Call) error {
		switch {
		case !c.Has(property):
			return Absent(r.Do(ctx, c, remove, nil))
		case member == "":
			return r.Do(ctx, c, put, Object(c.Properties, property))
		}
		return r.Do(ctx, c, put, Doc{member: c.Properties[property]})
	})
}

// Creating reports whether Sending is asked about the input of Create.
func Creating(c *Call) bool { return c.PhysicalID == "" }
