package planner

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Resources are deleted after those that use them. A delete that fails on deletion protection therefore leaves the data without its app.

const failsLate = "its delete fails after the resources that use it are gone"

// checkDeletionProtection refuses a destroy if AWS reports deletion protection on a resource that it would delete. The state is not
// evidence enough, because the protection can be changed by hand, and often stays on when it is removed from the template.
func (c *planning) checkDeletionProtection(ctx context.Context) (diags diag.Diagnostics, _ error) {
	if c.working.Group.Preview || LiftsProtection(c.req) { // The destroy turns the protection off.
		return nil, nil
	}
	// The plan run has just checked all stacks, and each stack's own run checks again under its lock.
	if c.at.pass == deploymentPass && trustsPlanRun(c.req) {
		return nil, nil
	}
	for _, read := range c.readProtection(ctx) {
		diags = append(diags, c.judgeProtection(read)...)
	}
	return diags, ctx.Err()
}

// readProtection reads the resources that a destroy deletes, and that can have deletion protection.
func (c *planning) readProtection(ctx context.Context) (reads []*liveRead) {
	for i, change := range c.plan.View.Changes {
		if r := c.destroyedBy(change); r != nil {
			if settings := protectionSettings(r); len(settings) > 0 {
				reads = append(reads, &liveRead{change: i, resource: r, properties: settings, skipTags: true})
			}
		}
	}
	c.readLive(ctx, reads)
	return reads
}

// LiftsProtection reports whether a run turns off the deletion protection of the resources that it deletes.
func LiftsProtection(req request.Request) bool {
	return req.Options.RemoveDeletionProtection && situationOf(req).command == runlog.CommandDestroy
}

// markUnprotected sets diff.Change.Unprotects. Where a read does not show the setting, the state decides, as it does for the delete.
func (c *planning) markUnprotected(ctx context.Context) {
	if !LiftsProtection(c.req) {
		return
	}

	for _, read := range c.readProtection(ctx) {
		if !provider.IsNotFound(read.err) {
			settings := collections.Merge(read.resource.ResolvedProperties(), read.found.Properties)
			c.plan.View.Changes[read.change].Unprotects = protectedBy(read.properties, settings)
		}
	}
}

// destroyedBy returns the resource that a change of a destroy deletes, or nil. That may be the remnant of a failed create.
func (c *planning) destroyedBy(change diff.Change) *state.Resource {
	for _, old := range c.pending {
		if old.Remnant && !change.Retain && old.LogicalID == change.LogicalID && old.Resource.PhysicalID == change.Leftover {
			return old.Resource
		}
	}
	return deletedBy(change, c.working)
}

// protectionSettings returns the properties that can protect a resource from deletion.
func protectionSettings(r *state.Resource) []string {
	t, known := schema.Lookup(r.ResourceType)
	cluster := resourcetype.Of(r.ResourceType).ClusterProperty
	// The protection of a cluster does not cover its instances
	// (https://docs.aws.amazon.com/AmazonRDS/latest/APIReference/API_CreateDBInstance.html, DeletionProtection).
	inCluster := cluster != "" && r.Properties[cluster] != nil
	if provider.IsCustom(r.ResourceType) || inCluster {
		return nil
	}
	names := slices.Collect(maps.Keys(r.Properties))
	if known {
		names = slices.AppendSeq(names, maps.Keys(t.Properties))
	}
	names = slices.DeleteFunc(names, func(name string) bool { return !resourcetype.MayProtect(r.ResourceType, name) })
	slices.Sort(names)
	return slices.Compact(names)
}

// judgeProtection returns the diagnostic for one resource, if it is protected or may be.
func (c *planning) judgeProtection(read *liveRead) diag.Diagnostics {
	change := c.plan.View.Changes[read.change]
	id := change.LogicalID
	r := read.resource
	if provider.IsNotFound(read.err) {
		return nil
	}
	if name := protectedBy(read.properties, read.found.Properties); read.err == nil && name != "" {
		d := diag.Diagnostic{
			Severity: diag.Error, LogicalID: id, Path: "Properties." + name, Summary: id + " (" + r.ResourceType + ") has deletion protection",
			Detail: "the delete of " + r.PhysicalID + " would fail after the resources that use it are gone",
		}.WithNext(c.adviseOnProtection(change, r))
		// A deploy or a rollback that removes a nested stack is not a destroy. The nested stack's own run can't tell, and comes after changes.
		if c.at.nested && (c.at.pass == ownRunPass || situationOf(c.req).command != runlog.CommandDestroy) {
			d.Severity = diag.Warning
		}
		return diag.Diagnostics{d}
	}
	if read.err != nil && !provider.IsUnsupported(read.err) {
		d := diag.Diagnostic{
			Severity: diag.Warning, Code: "deletion_protection_unchecked", LogicalID: id, Summary: "it is not known whether " + id + " has deletion protection",
			Detail: read.err.Error(), Next: "The destroy goes on without this check. If the protection is on, " + failsLate + ".",
		}
		if protectedBy(read.properties, r.ResolvedProperties()) != "" {
			d.Summary = id + " was deployed with deletion protection, and it is not known whether that is still on"
		}
		if provider.KindOf(read.err) == provider.KindAccessDenied {
			d.Next = "Allow that read to the role that deploys. " + d.Next
		}
		return diag.Diagnostics{d}
	}
	unreadable := func(name string) bool {
		t, known := schema.Lookup(r.ResourceType)
		return read.err != nil || slices.Contains(read.found.Unread, name) || known && slices.Contains(t.WriteOnly, name)
	}
	if name := protectedBy(read.properties, r.ResolvedProperties()); name != "" && unreadable(name) {
		return diag.Diagnostics{deployedWithProtection(id, name)}
	}
	return nil
}

// protectedBy returns the first of the settings whose value blocks a delete, or "".
func protectedBy(settings []string, properties map[string]any) string {
	for _, name := range settings {
		if resourcetype.BlocksDelete(properties[name]) {
			return name
		}
	}
	return ""
}

// adviseOnProtection says how to turn a resource's protection off, and how to retain the resource.
func (c *planning) adviseOnProtection(change diff.Change, r *state.Resource) diag.Text {
	inAWS := "Turn the protection off in AWS. "
	inApp := "Turn the protection off in the app and deploy it, or turn it off in AWS. "
	if situationOf(c.req).command == runlog.CommandDestroy {
		const lift = "--remove-deletion-protection lets the destroy do that. "
		inAWS += lift
		inApp += lift
	}

	const withoutOption = "To retain the resource, pass --delete-retained=false."
	unused := change.Leftover != ""
	switch {
	case c.req.Options.DeleteRetained && !unused && diff.Retained(r.DeletionPolicy):
		return diag.Say(inApp, withoutOption)
	case unused:
		return diag.Say(inAWS, "To retain the resource, run ", addrs.RemoveCommand(c.stack.StackRef, change.Leftover), ".")
	case c.req.Options.DeleteRetained:
		return diag.Say(inApp, "To retain the resource, deploy it with RemovalPolicy.RETAIN, and pass --delete-retained=false.")
	}
	return diag.Say(inApp, "To retain the resource, deploy it with RemovalPolicy.RETAIN.")
}

// warnOfDeletionProtection names the resources that a deploy deletes, and that were deployed with deletion protection.
func (c *planning) warnOfDeletionProtection() (diags diag.Diagnostics) {
	ws := c.working
	deleted := c.certainDeletes()
	for _, id := range slices.Sorted(maps.Keys(ws.Record.Resources)) {
		r := ws.Record.Resources[id]
		sent := r.ResolvedProperties()
		for _, name := range slices.Sorted(maps.Keys(sent)) {
			if _, on := resourcetype.Unprotected(sent[name]); on && deleted[id] && !ws.Group.Preview && resourcetype.MayProtect(r.ResourceType, name) {
				diags = append(diags, deployedWithProtection(id, name))
			}
		}
	}
	return diags
}

func deployedWithProtection(id, property string) diag.Diagnostic {
	return diag.Diagnostic{
		Severity: diag.Warning, LogicalID: id, Path: "Properties." + property, Summary: id + " was deployed with deletion protection",
		Detail: failsLate, Next: "Deploy it without the protection first.",
	}
}

// certainDeletes returns the logical IDs of the resources in use that the plan is certain to delete.
func (c *planning) certainDeletes() map[string]bool {
	deleted := map[string]bool{}
	for _, change := range c.plan.View.Changes {
		removes := change.Action == diff.ActionDelete || change.Action == diff.ActionReplace
		if removes && change.Leftover == "" && !change.Speculative {
			deleted[change.LogicalID] = !change.Retain
		}
	}
	return deleted
}
