package sdk

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

const (
	// markKey is the key of the ownership tag, which identifies the operation that created a resource. Reads omit this tag.
	markKey = "slipway:operation"
	// maxTags is how many tags a resource can have.
	// https://docs.aws.amazon.com/tag-editor/latest/userguide/best-practices-and-strats.html
	maxTags = 50
	// awsPrefix is the prefix of the tag keys that are reserved for AWS.
	awsPrefix = "aws:"
)

// MarkKey is the key of the tag that identifies the operation that created a resource. The tag's value is Call.Mark. Kind.Find looks for
// the tag after the response to a create was lost.
const MarkKey = markKey

// Mark returns the operation's ownership mark, which is a hash of the operation's ID and the logical ID. A provider stores it on a new
// resource, usually in a tag, to recognize the resource after a lost response. The mark is the same for all attempts of one operation, and
// differs between operations.
func (c *Call[C]) Mark() string {
	sum := sha256.Sum256([]byte(c.operation() + "\x00" + c.LogicalID))
	return hex.EncodeToString(sum[:16])
}

// Tags returns the tags for the create call: the template's tags, and a tag that identifies this operation (MarkKey). It omits that tag if
// the tag limit is reached or the caller may not set tags. It returns nil if there are no tags.
func (c *Call[C]) Tags() map[string]string {
	tags := TagsOf(c.Properties[tagProperty(c.Type)])
	if len(tags) < maxTags && !c.unmarked {
		tags[markKey] = c.Mark()
	}
	if len(tags) == 0 {
		return nil
	}
	return tags
}

func tagProperty(typeName string) string {
	if t, ok := schema.Lookup(typeName); ok && t.TagProperty != "" {
		return t.TagProperty
	}
	return "Tags"
}

// Tags builds the step that updates a type's tags. The function "set" adds or overwrites tags, and "drop" removes tags. Both receive only
// the tags that changed. If the type's create call does not accept tags, set Created to false in the result.
func Tags[C any](property string, set func(ctx context.Context, c *Call[C], tags map[string]string) error, drop func(ctx context.Context, c *Call[C], keys []string) error) Facet[C] {
	return Facet[C]{
		Properties: []string{property}, Created: true,
		Put: func(ctx context.Context, c *Call[C]) error {
			add, gone := tagDiff(TagsOf(c.Previous[property]), TagsOf(c.Properties[property]))
			if len(gone) > 0 {
				if err := drop(ctx, c, gone); err != nil {
					return err
				}
			}
			if len(add) > 0 {
				return set(ctx, c, add)
			}
			return nil
		},
	}
}

// tagDiff returns the tags to set and the sorted keys to remove. It ignores AWS's reserved tags.
func tagDiff(before, after map[string]string) (add map[string]string, gone []string) {
	add = map[string]string{}
	for k, v := range after {
		if was, ok := before[k]; (!ok || was != v) && !strings.HasPrefix(k, awsPrefix) {
			add[k] = v
		}
	}
	for k := range before {
		if _, ok := after[k]; !ok && !strings.HasPrefix(k, awsPrefix) {
			gone = append(gone, k)
		}
	}
	slices.Sort(gone)
	return add, gone
}

// TagsOf parses a tag property, which is either a list of Key and Value pairs or a map. It also accepts a JSON string.
func TagsOf(v any) map[string]string {
	tags := map[string]string{}
	switch v := Parsed(v).(type) {
	case map[string]any:
		for k, value := range v {
			tags[k] = Text(value)
		}
	case []any:
		for _, item := range v {
			if tag, ok := item.(map[string]any); ok {
				tags[Text(tag["Key"])] = Text(tag["Value"])
			}
		}
	}
	return tags
}

// TagList converts tags to a list of the SDK's tag type, sorted by key: TagList(c.Tags(), func(k, v *string) types.Tag { … }).
// It is nil when there are none.
func TagList[T any](tags map[string]string, tag func(k, v *string) T) []T {
	if len(tags) == 0 {
		return nil
	}
	list := make([]T, 0, len(tags))
	for _, k := range slices.Sorted(maps.Keys(tags)) {
		v := tags[k]
		list = append(list, tag(&k, &v))
	}
	return list
}

// TagMap converts a list of the SDK's tag type to a map.
func TagMap[T any](list []T, pair func(T) (k, v *string)) map[string]string {
	tags := map[string]string{}
	for _, t := range list {
		if k, v := pair(t); k != nil {
			tags[*k] = ""
			if v != nil {
				tags[*k] = *v
			}
		}
	}
	return tags
}

// TagModel converts tags to CloudFormation's list of Key and Value, for Read. It returns nil if there are no tags.
func TagModel(tags map[string]string) any {
	if len(tags) == 0 {
		return nil
	}
	list := make([]any, 0, len(tags))
	for _, k := range slices.Sorted(maps.Keys(tags)) {
		list = append(list, map[string]any{"Key": k, "Value": tags[k]})
	}
	return list
}

// withoutMark hides two kinds of tag from a resource's properties: the tag that identifies its create operation, and AWS's own tags.
func withoutMark(typeName string, model map[string]any) map[string]any {
	property := tagProperty(typeName)
	hidden := func(k string) bool { return k == markKey || strings.HasPrefix(k, awsPrefix) }
	left := 0
	switch tags := model[property].(type) {
	case []any:
		shown := slices.DeleteFunc(slices.Clone(tags), func(item any) bool {
			tag, ok := item.(map[string]any)
			return ok && hidden(Text(tag["Key"]))
		})
		model[property] = shown
		left = len(shown)
	case map[string]any:
		shown := maps.Clone(tags)
		maps.DeleteFunc(shown, func(k string, _ any) bool { return hidden(k) })
		model[property] = shown
		left = len(shown)
	case nil:
	default:
		return model
	}
	if left == 0 {
		delete(model, property)
	}
	return model
}
