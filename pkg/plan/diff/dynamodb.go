package diff

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// tableUpdate checks the update of a DynamoDB table. It records the indexes that must be rebuilt, and rejects changing the TTL attribute
// while TTL is enabled. It does nothing for other resource types.
func (d *differ) tableUpdate(c *Change, old, desired map[string]any) {
	if !resourcetype.Of(c.Type).HasIndexesAndTTL {
		return
	}
	c.RebuiltIndexes = rebuiltIndexes(old, desired)
	if was, is := ttlAttribute(old), ttlAttribute(desired); was != "" && is != "" && was != is {
		d.diags = append(d.diags, diag.Diagnostic{
			Severity: diag.Error, Code: "invalid_update", LogicalID: c.LogicalID, Path: "Properties.TimeToLiveSpecification.AttributeName",
			Summary: "the TTL attribute of " + c.LogicalID + " can't be changed while the TTL is enabled",
			Detail:  "DynamoDB has to disable the TTL first, and then rejects further changes to it for up to an hour",
			Next:    "Deploy with the TTL disabled, wait an hour, and then enable it with the new attribute.",
		})
	}
}

// RebuiltIndexes returns Change.RebuiltIndexes for the update of a resource from one entry to another. Either may be nil.
func RebuiltIndexes(from, to *state.Resource) []string {
	if from == nil || to == nil || !resourcetype.Of(to.ResourceType).HasIndexesAndTTL {
		return nil
	}
	return rebuiltIndexes(from.ResolvedProperties(), to.ResolvedProperties())
}

// ttlAttribute returns the attribute of an enabled TTL, or "" if the TTL is disabled or not known yet.
func ttlAttribute(properties map[string]any) string {
	spec, _ := properties["TimeToLiveSpecification"].(map[string]any)
	if enabled, _ := jsonvalue.FormatScalar(spec["Enabled"]); enabled != "true" {
		return ""
	}
	name, _ := jsonvalue.FormatScalar(spec["AttributeName"])
	return name
}

// rebuiltIndexes lists the global secondary indexes whose keys or projection change while the name stays the same. DynamoDB can't make
// either change in place. A key or a projection that is not known yet counts as changed.
func rebuiltIndexes(old, desired map[string]any) []string {
	var rebuilt []string
	was := indexLayouts(old)
	for name, layout := range indexLayouts(desired) {
		if before, existed := was[name]; existed && !slices.Equal(before, layout) {
			rebuilt = append(rebuilt, name)
		}
	}
	slices.Sort(rebuilt)
	return rebuilt
}

// indexLayouts returns the keys and the projection of each global secondary index by its name, in a form that can be compared.
func indexLayouts(properties map[string]any) map[string][]string {
	layouts := map[string][]string{}
	indexes, _ := properties["GlobalSecondaryIndexes"].([]any)
	for _, item := range indexes {
		index, _ := item.(map[string]any)
		name, known := jsonvalue.FormatScalar(index["IndexName"])
		if !known {
			continue
		}
		projection, _ := index["Projection"].(map[string]any)
		attributes, _ := projection["NonKeyAttributes"].([]any)
		layout := texts(attributes...)
		slices.Sort(layout)
		layout = append(layout, texts(projection["ProjectionType"])...)
		keys, _ := index["KeySchema"].([]any)
		for _, item := range keys {
			key, _ := item.(map[string]any)
			layout = append(layout, texts(key["KeyType"], key["AttributeName"])...)
		}
		layouts[name] = layout
	}
	return layouts
}

// texts returns scalars as text, and "" for any other value.
func texts(values ...any) []string {
	out := make([]string, len(values))
	for i, v := range values {
		out[i], _ = jsonvalue.FormatScalar(v)
	}
	return out
}
