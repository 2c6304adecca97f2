package mapped

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/jsonapi"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// Describe fetches the resource and returns it as the API describes it. It returns KindNotFound if the resource does not exist.
func (r *Resource) Describe(ctx context.Context, c *Call) (described Doc, err error) {
	if r.Get != "" {
		described, err = r.Ask(ctx, c, r.Get, nil)
		described = Object(described, r.At)
	} else {
		var items []Doc
		items, err = r.Listed(ctx, c)
		if i := slices.IndexFunc(items, func(item Doc) bool { return fill(r.ID, c, item) == c.PhysicalID }); i >= 0 {
			described = items[i]
		}
	}
	if err == nil && len(described) == 0 {
		err = sdk.NotFound(r.Type, c.PhysicalID)
	}
	return described, err
}

// Listed calls the List operation and returns all its items.
func (r *Resource) Listed(ctx context.Context, c *Call) (items []Doc, err error) {
	all, err := c.Client.api.All(ctx, r.List, r.keyed(c, r.List, nil), r.Items)
	for _, item := range all {
		items = append(items, Object(item, ""))
	}
	return items, c.Client.classify(r.List, err)
}

// Gone implements Kind.Gone by waiting until Describe returns KindNotFound.
func (r *Resource) Gone(ctx context.Context, c *Call) (bool, error) {
	_, err := r.Describe(ctx, c)
	return false, err
}

// Read implements Kind.Read.
func (r *Resource) Read(ctx context.Context, c *Call) (sdk.Live, error) {
	described, err := r.Describe(ctx, c)
	if err != nil {
		return sdk.Live{}, err
	}
	tags, err := r.TagsOf(ctx, c, described)
	if err == nil && r.Reading != nil {
		err = r.Reading(ctx, c, described)
	}
	if err != nil {
		return sdk.Live{}, err
	}
	properties := sdk.From(r.Type, described, r.Renames)
	for name, v := range sdk.From(r.Type, r.key(c), r.Renames) {
		Default(properties, name, v)
	}
	for name := range strings.FieldsSeq(r.Verbatim) {
		if v := jsonapi.At(described, name); len(List(v, ""))+len(Object(v, "")) > 0 {
			properties[name] = v
		}
	}
	if tags != nil {
		properties[r.Tags.property()] = r.tagModel(c, tags)
	}
	if r.Marked != "" {
		if properties[r.Marked] = sdk.Unmarked(Text(properties, r.Marked)); properties[r.Marked] == "" {
			delete(properties, r.Marked)
		}
	}
	attributes := r.Attributes.fill(c, described)
	for name, path := range r.Values {
		if v := jsonapi.At(described, path); v != nil {
			attributes[name] = v
		}
	}
	return sdk.Live{Properties: properties, Attributes: attributes}, nil
}

// Wanted reports whether a Read should make the extra API call that fetches the given space-separated properties. It returns true if the
// template or the state has any of those properties, or if the request has no properties at all.
func Wanted(c *Call, properties string) bool {
	return c.AsksAny(strings.Fields(properties)...)
}

// Also reads a property that needs an extra API call. It calls the operation, takes the value at `path` in the response, and stores that
// value in described[property]. It skips the call if Wanted reports that the property is not needed.
func (r *Resource) Also(ctx context.Context, c *Call, described Doc, property, operation, path string) error {
	if !Wanted(c, property) {
		return nil
	}
	out, err := r.Ask(ctx, c, operation, nil)
	described[property] = jsonapi.At(out, path)
	return Absent(err)
}

// find implements Kind.Find.
func (r *Resource) find(ctx context.Context, c *Call) (sdk.Found, error) {
	c = r.named(c)
	if r.List == "" {
		return r.examine(ctx, *c, nil)
	}
	items, err := r.Listed(ctx, c)
	for _, item := range items {
		if slices.ContainsFunc(strings.Fields(r.Alike), func(name string) bool { return Text(item, cmp.Or(r.Renames[name], name)) != c.Text(name) }) {
			continue
		}
		found, err := r.examine(ctx, *c, item)
		if Absent(err) != nil || err == nil && (r.Identity == sdk.ByName || found.Tags[sdk.MarkKey] == c.Mark()) {
			return found, err
		}
	}
	// The response to an earlier create request was lost, and the service may still be processing it. Wait for that resource to appear. A
	// second create could result in a duplicate, because a service that generates IDs may accept the same name twice.
	if err == nil && r.Identity == sdk.ByName && c.Doubt && c.Since("doubt") < 30*time.Second {
		return sdk.Found{}, sdk.ErrWait
	}
	c.Note("doubt", "")
	return sdk.Found{}, err
}

// examine reads an existing resource's ID, and its tags or properties. The caller uses them to decide whether this operation created the
// resource. item is the resource's entry in the List response. If item is nil, the resource is looked up by the requested name.
func (r *Resource) examine(ctx context.Context, c Call, item Doc) (found sdk.Found, err error) {
	c.PhysicalID = fill(r.ID, &c, item)
	switch {
	case r.Marked != "":
		found.Tags = sdk.MarkOf(Text(item, r.Marked))
	case r.Tags.At == "":
		var live sdk.Live
		live, err = r.Read(ctx, &c)
		found.Properties = live.Properties
	default:
		if !r.Tags.Listed {
			item, err = r.Describe(ctx, &c)
		}
		if err == nil {
			found.Tags, err = r.TagsOf(ctx, &c, item)
		}
	}
	if err == nil {
		found.ID = c.PhysicalID
	}
	return found, err
}
