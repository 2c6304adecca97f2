package planner

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/provider"
)

// planCustomResources marks the updates of custom resources as possible replacements, because a handler may return a new physical ID
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/crpg-ref-requesttypes-update.html).
func (c *comparison) planCustomResources(context.Context) error {
	for i, change := range c.result.Changes {
		if change.Action == diff.ActionUpdate && provider.IsCustom(change.Type) {
			c.result.Changes[i].MayReplace = true
		}
	}
	return nil
}
