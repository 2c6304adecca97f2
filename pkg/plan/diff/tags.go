package diff

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// WithStackTags returns a resource's properties with the stack's tags added. CloudFormation likewise propagates stack tags to every type
// that supports tags (https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/aws-properties-resource-tags.html). The
// resource's own tags take precedence. The returned properties are used for the diff, sent to AWS and stored in the state. The input map
// is never modified, and is returned as is if there is nothing to add.
//
//   - The tags use the type's format: a list of keys and values, a map, or an Auto Scaling group's tag list. An Auto Scaling group always
//     propagates the stack tags to its instances. In a list, the stack tags follow the resource's own tags, sorted by key.
//   - If the resource's tags are not known yet, nothing is added. Call WithStackTags again once they are resolved.
//   - Unlike in CloudFormation, a type whose tags can't be updated in place gets no stack tags, so a stack tag never causes a replacement.
//   - Keys that AWS reserves are left out. CheckStackTags reports them as errors.
func WithStackTags(t *schema.Type, properties map[string]any, tags map[string]string) map[string]any {
	if len(tags) == 0 || t == nil || t.TagProperty == "" || t.Properties[t.TagProperty] == nil ||
		t.Replacement([]string{t.TagProperty}) != schema.ReplaceNever || t.Provisionable && !t.Updatable {
		return properties
	}
	merged, changed := mergedTags(t, properties[t.TagProperty], tags)
	if !changed {
		return properties
	}
	out := maps.Clone(properties)
	if out == nil {
		out = map[string]any{}
	}
	out[t.TagProperty] = merged
	return out
}

// mergedTags merges the stack's tags into a resource's own tags. The second result is false if there was nothing to add.
func mergedTags(t *schema.Type, own any, tags map[string]string) (merged any, changed bool) {
	property := t.Properties[t.TagProperty]
	list, isList := own.([]any)
	table, isMap := own.(map[string]any)
	switch {
	case own == nil:
		isList = property.Of(schema.KindList) != nil
		isMap = !isList && (property.Of(schema.KindMap) != nil || property.Of(schema.KindJSON) != nil)
	case intrinsic.IsIntrinsic(own):
		return nil, false
	}
	switch {
	case isMap:
		table = maps.Clone(table)
		if table == nil {
			table = map[string]any{}
		}
		for key, value := range tags {
			if _, there := table[key]; !there && !reserved(key) {
				table[key] = value
				changed = true
			}
		}
		return table, changed
	case isList:
		keyName, valueName := tagFields(t, list)
		given := map[string]bool{}
		for _, item := range list {
			if m, ok := item.(map[string]any); ok {
				if key, ok := jsonvalue.FormatScalar(m[keyName]); ok {
					given[key] = true
				}
			}
		}
		list = slices.Clone(list)
		for _, key := range slices.Sorted(maps.Keys(tags)) {
			if given[key] || reserved(key) {
				continue
			}
			tag := map[string]any{keyName: key, valueName: tags[key]}
			if t.At([]string{t.TagProperty, "*", "PropagateAtLaunch"}) != nil {
				tag["PropagateAtLaunch"] = true
			}
			list = append(list, tag)
			changed = true
		}
		return list, changed
	}
	return nil, false
}

// tagFields returns the names of a tag's key and value fields. It takes them from the resource's own tags, or else from the schema.
func tagFields(t *schema.Type, own []any) (key, value string) {
	for _, pair := range [][2]string{{"Key", "Value"}, {"TagKey", "TagValue"}, {"key", "value"}} {
		for _, item := range own {
			if m, ok := item.(map[string]any); ok && m[pair[0]] != nil {
				return pair[0], pair[1]
			}
		}
	}
	if t.At([]string{t.TagProperty, "*", "Key"}) == nil && t.At([]string{t.TagProperty, "*", "TagKey"}) != nil {
		return "TagKey", "TagValue"
	}
	return "Key", "Value"
}

// reserved reports whether a tag key has the reserved prefix "aws:", ignoring case.
func reserved(key string) bool { return len(key) >= 4 && strings.EqualFold(key[:4], "aws:") }

// CheckStackTags reports the stack tags that AWS would reject
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/APIReference/API_Tag.html).
func CheckStackTags(tags map[string]string) diag.Diagnostics {
	var diags diag.Diagnostics
	refuse := func(summary, next string) {
		diags = append(diags, diag.Diagnostic{Severity: diag.Error, Code: "invalid_tags", Path: "Tags", Summary: summary, Next: next})
	}
	const most, longestKey, longestValue = 50, 128, 256
	if len(tags) > most {
		refuse(fmt.Sprintf("the stack has %d tags, and %d are allowed", len(tags), most), "Remove some of the stack's tags.")
	}
	for _, key := range slices.Sorted(maps.Keys(tags)) {
		switch {
		case reserved(key):
			refuse("the stack tag "+key+" has the prefix aws:, which AWS reserves", "Rename the tag.")
		case key == "" || utf8.RuneCountInString(key) > longestKey:
			refuse(fmt.Sprintf("a stack tag's key needs 1 to %d characters, %.20q has %d", longestKey, key, utf8.RuneCountInString(key)), "Rename the tag.")
		case utf8.RuneCountInString(tags[key]) > longestValue:
			refuse(fmt.Sprintf("the value of the stack tag %s has more than %d characters", key, longestValue), "Shorten the value.")
		}
	}
	return diags
}
