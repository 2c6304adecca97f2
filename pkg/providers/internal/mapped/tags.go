package mapped

import (
	"cmp"
	"context"
	"maps"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/aws/jsonapi"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// Tagging describes how a type's tags are read and written. The zero value is for a type without tags.
type Tagging struct {
	// Property is the template's tag property. The default is "Tags".
	Property string
	// Get is the API operation that reads the tags, and At is the path of the tags in its response. If Get is empty, At is a path in the
	// result of Describe.
	Get, At string
	// Listed is true if each item in the response of the Resource.List operation includes the resource's tags.
	Listed bool
	// Add and Remove are the API operations that add and remove tags. If they are empty, the resource type must supply its own code (a
	// Facet) to update its tags.
	Add, Remove string
}

func (t Tagging) property() string { return cmp.Or(t.Property, "Tags") }

func (r *Resource) tagFacet() Facet {
	return sdk.Tags(r.Tags.property(),
		func(ctx context.Context, c *Call, tags map[string]string) error {
			return r.Do(ctx, c, r.Tags.Add, Doc{"Tags": jsonapi.Tags(tags)})
		},
		func(ctx context.Context, c *Call, keys []string) error {
			return r.Do(ctx, c, r.Tags.Remove, Doc{"TagKeys": keys})
		})
}

// TagsOf returns a resource's tags, without the tags that AWS adds. The result includes Slipway's ownership tag, which identifies the
// operation that created the resource. It is nil if the type has no tags.
func (r *Resource) TagsOf(ctx context.Context, c *Call, described Doc) (tags jsonapi.Tags, err error) {
	if r.Tags.At == "" {
		return nil, nil
	}
	if r.Tags.Get != "" {
		described, err = r.Ask(ctx, c, r.Tags.Get, nil)
	}
	tags = sdk.TagsOf(Object(described, r.Tags.At))
	for _, tag := range List(described, r.Tags.At) {
		tags[Text(tag, "Key")] = Text(tag, "Value")
	}
	maps.DeleteFunc(tags, func(k, _ string) bool { return strings.HasPrefix(k, "aws:") })
	return tags, err
}

// tagModel converts tags to a list or a map, as the type's schema requires.
func (r *Resource) tagModel(c *Call, tags map[string]string) any {
	if c.Schema().Properties[r.Tags.property()].Kind == schema.KindList {
		return sdk.TagModel(tags)
	}
	model := Doc{}
	for k, v := range tags {
		model[k] = v
	}
	return model
}
