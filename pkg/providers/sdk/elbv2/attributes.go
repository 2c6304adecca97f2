package elbv2

import (
	"context"
	"maps"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// attributes builds the update step for a list of load balancing attributes. The function "put" receives the list in values["Attributes"].
// An attribute that is removed from the template keeps its value, as in CloudFormation.
func attributes(property string, put func(ctx context.Context, c *call, values map[string]any) error) facet {
	return facet{Properties: []string{property}, Put: func(ctx context.Context, c *call) error {
		want := sdk.TagsOf(c.Properties[property])
		if c.Undoing {
			revertAttributes(c, property, want)
		}
		if len(want) == 0 {
			return nil
		}
		return put(ctx, c, map[string]any{"Attributes": sdk.TagModel(want)})
	}}
}

// revertAttributes is used in a rollback. It resets each attribute that the failed deploy added to its default.
func revertAttributes(c *call, property string, want map[string]string) {
	for key := range sdk.TagsOf(c.Previous[property]) {
		// A target group rejects an empty value, so a target group attribute without a default is left unchanged.
		defaultValue := resourcetype.AttributeDefault(c.Type, c.Properties, key)
		if _, stays := want[key]; !stays && (defaultValue != "" || property != "TargetGroupAttributes") {
			want[key] = defaultValue
		}
	}
	// The number of secondary IP addresses per subnet can't be decreased, so a rollback leaves that attribute as it is.
	const secondaryIPs = "secondary_ips.auto_assigned.per_subnet"
	if want[secondaryIPs] != sdk.TagsOf(c.Previous[property])[secondaryIPs] {
		c.Irreversible(property)
	}
	delete(want, secondaryIPs)
}

// readAttributes copies attributes from a response into the live properties. It includes an attribute only if the template sets it or its
// value is not the default.
func readAttributes(c *call, live sdk.Live, property string, response any) {
	all := sdk.TagsOf(sdk.Tree(response)["Attributes"])
	given := sdk.TagsOf(c.Known(property))
	maps.DeleteFunc(all, func(key, value string) bool {
		_, stated := given[key]
		return !stated && value == resourcetype.AttributeDefault(c.Type, live.Properties, key)
	})
	if len(all) > 0 {
		live.Properties[property] = sdk.TagModel(all)
	}
}
