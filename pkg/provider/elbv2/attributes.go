package elbv2

import (
	"context"
	"maps"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/provider/direct"
)

// attributes builds the facet for a list of load balancing attributes. put gets them in values["Attributes"]. A removed attribute keeps its
// value, as in CloudFormation.
func attributes(property string, put func(ctx context.Context, c *call, values map[string]any) error) facet {
	return facet{Properties: []string{property}, Put: func(ctx context.Context, c *call) error {
		want := direct.TagsOf(c.Properties[property])
		if c.Undoing {
			revertAttributes(c, property, want)
		}
		if len(want) == 0 {
			return nil
		}
		return put(ctx, c, map[string]any{"Attributes": direct.TagModel(want)})
	}}
}

// revertAttributes completes the attributes of a rollback: those that the failed deploy has added get their defaults.
func revertAttributes(c *call, property string, want map[string]string) {
	for key := range direct.TagsOf(c.Previous[property]) {
		// A target group rejects an empty value, so an attribute without a default keeps its value there.
		defaultValue := resourcetype.AttributeDefault(c.Type, c.Properties, key)
		if _, stays := want[key]; !stays && (defaultValue != "" || property != "TargetGroupAttributes") {
			want[key] = defaultValue
		}
	}
	delete(want, "secondary_ips.auto_assigned.per_subnet") // It can't be decreased.
}

// readAttributes copies the attributes from a response that the template sets or that differ from their defaults.
func readAttributes(c *call, live direct.Live, property string, response any) {
	all := direct.TagsOf(direct.Tree(response)["Attributes"])
	given := direct.TagsOf(c.Known(property))
	maps.DeleteFunc(all, func(key, value string) bool {
		_, stated := given[key]
		return !stated && value == resourcetype.AttributeDefault(c.Type, live.Properties, key)
	})
	if len(all) > 0 {
		live.Properties[property] = direct.TagModel(all)
	}
}
