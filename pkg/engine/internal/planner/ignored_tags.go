package planner

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/template"
)

const (
	codeInvalidMetadata = "invalid_metadata"
	// metadataPrefix begins the keys of a template's Metadata that are meant for Slipway.
	metadataPrefix = "slipway:"
	// ignoreTagsKey is the only such key. It lists the tags that drift checks skip.
	ignoreTagsKey = metadataPrefix + "ignoreTags"
	// ignoreTagsExample shows a valid list.
	ignoreTagsExample = `["LastScanned", "scanner:*"]`
)

// IgnoredTagsChange is a change of the list of tags that drift checks skip. A deploy saves To once it has succeeded. If that was the deploy
// of a nested stack, its parent may still roll it back to From.
type IgnoredTagsChange struct {
	From []string `json:"from,omitempty"`
	To   []string `json:"to,omitempty"`
}

// planIgnoredTags notes in the plan file whether the template has another list than the sidecar. No operation depends on that.
func (c *comparison) planIgnoredTags(context.Context) error {
	patterns, _ := ignoredTagsOf(c.template) // checkMetadata reports the problems.
	if saved := c.working.IgnoredTags(); !slices.Equal(saved, patterns) {
		c.plan.file.IgnoredTags = &IgnoredTagsChange{From: saved, To: patterns}
	}
	return nil
}

// checkMetadata refuses Metadata that is meant for Slipway, but would have no effect.
func (c *comparison) checkMetadata() diag.Diagnostics {
	_, diags := ignoredTagsOf(c.template)

	for _, key := range slices.Sorted(maps.Keys(c.template.Metadata)) {
		if key != ignoreTagsKey && strings.HasPrefix(strings.ToLower(key), metadataPrefix) {
			diags = append(diags, diag.Diagnostic{
				Severity: diag.Error, Path: "Metadata." + key, Summary: "the stack's Metadata has the unknown key " + key,
				Detail: "the only key that Slipway knows is " + ignoreTagsKey, Next: "Correct the key, or remove it.",
			})
		}
	}

	for _, id := range c.template.Order {
		if _, found := c.template.Resources[id].Metadata[ignoreTagsKey]; found {
			diags = append(diags, diag.Diagnostic{
				Severity: diag.Error, LogicalID: id, Path: "Metadata." + ignoreTagsKey, Summary: ignoreTagsKey + " can't be set for a single resource",
				Next: "Move it to the Metadata of the stack.",
			})
		}
	}
	return diags
}

// ignoredTagsOf returns the sorted patterns of a template's list, and the list's problems.
func ignoredTagsOf(t *template.Template) (patterns []string, diags diag.Diagnostics) {
	value, found := t.Metadata[ignoreTagsKey]
	if !found {
		return nil, nil
	}
	refuse := func(detail string) {
		diags = append(diags, diag.Diagnostic{
			Severity: diag.Error, Code: codeInvalidMetadata, Path: "Metadata." + ignoreTagsKey,
			Summary: ignoreTagsKey + " is not a list of tag keys", Detail: detail,
			Next: "Write the keys as plain strings, as in " + ignoreTagsExample + ".",
		})
	}

	items, isList := value.([]any)
	if !isList {
		refuse("found " + jsonvalue.Kind(value))
	}
	for i, item := range items {
		switch pattern, isText := item.(string); {
		case !isText:
			refuse(fmt.Sprintf("item %d is %s", i+1, jsonvalue.Kind(item)))
		case pattern == "":
			refuse(fmt.Sprintf("item %d is empty", i+1))
		default:
			patterns = append(patterns, pattern)
		}
	}
	return collections.SortUnique(patterns), diags
}
