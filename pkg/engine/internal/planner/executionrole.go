package planner

import (
	"cmp"

	"github.com/slipway-cdk/slipway/pkg/aws/cdktrust"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// warnOfExecutionRole warns of a resource that grants something to the CDK's execution role, such as the administration of a data lake, a
// key or a cluster. An app does that so that its deploys may go on to use the resource.
func (c *comparison) warnOfExecutionRole() (diags diag.Diagnostics) {
	for _, change := range c.result.Changes {
		if change.Action == diff.ActionDelete || resourcetype.MayPassRoles(change.Type) || resourcetype.IsStack(change.Type) {
			continue
		}
		for _, pc := range change.Changes {
			role := cmp.Or(cdktrust.RoleIn(pc.New), cdktrust.RoleIn(pc.Draft))
			if role == "" {
				continue
			}
			diags = append(diags, diag.Diagnostic{
				Severity: diag.Warning, LogicalID: change.LogicalID, Path: "Properties." + pc.Path,
				Summary: change.LogicalID + " names the CDK's execution role, which Slipway does not use",
				Detail:  "what it grants to " + role + " does not apply to this deploy, so a request that needs it is denied",
				Next:    "Name the role that Slipway deploys with as well: the stack's execution role, or your own identity if the stack has none.",
			})
			break
		}
	}
	return diags
}
