package planner

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state/customresource"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// checkResponseRegion warns if the deploy calls a handler in a VPC that has to respond to another region. The planner does not know the
// routes of the handler's subnets, so it does not refuse.
func (c *comparison) checkResponseRegion(ctx context.Context) (diag.Diagnostics, error) {
	responses := c.Facts.Lookups.Responses
	at := slices.IndexFunc(c.result.Changes, c.callsHandlerInVPC)
	if responses == nil || at < 0 {
		return nil, nil
	}
	if d := responses.CheckRegion(ctx); d != nil {
		d.LogicalID = c.result.Changes[at].LogicalID
		return diag.Diagnostics{*d}, nil
	}
	return nil, nil
}

// callsHandlerInVPC reports whether a change sends a request to a function of the same template that has a VpcConfig.
func (c *comparison) callsHandlerInVPC(change diff.Change) bool {
	sends := slices.Contains([]diff.Action{diff.ActionCreate, diff.ActionUpdate, diff.ActionReplace}, change.Action)
	return sends && provider.IsCustom(change.Type) && slices.ContainsFunc(c.deps[change.LogicalID], func(ref template.Reference) bool {
		handler := c.template.Resources[ref.Target]
		return strings.HasPrefix(ref.Path, "Properties."+customresource.ServiceToken+".") && handler != nil &&
			resourcetype.Of(handler.Type).IsFunction && handler.Properties["VpcConfig"] != nil
	})
}
