package planner

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// newType is a resource type that a stack does not have yet, and that Cloud Control will create.
type newType struct {
	// change is the first one that creates such a resource.
	change diff.Change
	// lacking waits for the response of the region's registry.
	lacking func() (bool, error)
}

// startTypeChecks starts the lookups of a stack's new types. The embedded schemas don't say which regions have a type.
func (c *comparison) startTypeChecks(ctx context.Context) {
	registry := c.Facts.Lookups.RegionalTypes
	if registry == nil || !c.checksAccount() || c.stack.Restore.Reverts() {
		return
	}

	seen := map[string]bool{}
	for name := range c.facts.Types { // The registry has returned their schemas.
		seen[name] = true
	}
	if c.working.Persisted != nil {
		for _, r := range c.working.Persisted.Resources {
			seen[r.ResourceType] = true
		}
	}

	for _, change := range c.result.Changes {
		creates := change.Action == diff.ActionCreate || change.Action == diff.ActionReplace
		if !creates || seen[change.Type] || resourcetype.IsBuiltIn(change.Type) {
			continue
		}
		route, err := c.route(c.req.Options, c.facts.Types, c.working.Persisted, change.LogicalID, change.Type, c.result.Desired[change.LogicalID])
		if err != nil || route != provider.RouteCloudControl { // checkRoute reports the error.
			continue
		}

		seen[change.Type] = true
		k := kind{c.stack.Account, c.stack.Region, change.Type}
		lacking := startLookup(c.names, c.names.types, k, func() (bool, error) { return registry.LacksType(ctx, k.account, k.region, k.typeName) })
		c.plan.newTypes = append(c.plan.newTypes, newType{change: change, lacking: lacking})
	}
}

// checkNewTypes refuses a type that the region lacks, as CloudFormation does. It warns once if the lookup is denied, and ignores any other
// error, because the create will show whether the type exists.
func (c *planning) checkNewTypes() (diags diag.Diagnostics) {
	p := c.plan
	for _, t := range p.newTypes {
		id := t.change.LogicalID
		lacking, err := t.lacking()
		switch {
		case lacking:
			diags = append(diags, diag.Diagnostic{
				Severity: diag.Error, LogicalID: id, Path: "Type", Origin: p.file.Display.Origins[id],
				Summary: t.change.Type + " is not available in " + p.View.Region, Detail: "the region's CloudFormation registry does not have this type",
				Next: "Remove the resources of this type, or deploy the stack to a region that has it.",
			})
		case awscall.Denied(err) && !c.preflight.typesDenied:
			c.preflight.typesDenied = true
			diags = append(diags, diag.Diagnostic{
				Severity: diag.Warning, Code: "type_unchecked", LogicalID: id, Path: "Type", Origin: p.file.Display.Origins[id],
				Summary: "it is not known whether " + t.change.Type + " is available in " + p.View.Region, Detail: err.Error(),
				Next: "Allow cloudformation:DescribeType to the role that deploys. The deploy goes on without this check.",
			})
		}
	}
	return diags.InStack(p.View.Stack)
}
