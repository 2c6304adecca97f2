package planner

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/livemodel"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/ownstack"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// checkCloudControl warns of the parts of a create, an update or a replacement that Cloud Control can't pass to a handler.
func (c routedChange) checkCloudControl() diag.Diagnostics {
	if c.via != provider.RouteCloudControl {
		return nil
	}
	change := c.change
	var diags diag.Diagnostics
	warn := func(path, summary, detail, next string) {
		diags = append(diags, diag.Diagnostic{
			Severity: diag.Warning, Path: "Properties." + path, Summary: summary, Detail: detail,
			Next: next + " --cloudformation " + change.Type + ".",
		})
	}
	before, desired := c.result.Judged(change.LogicalID, workingstate.Entry(c.working.Persisted, change.LogicalID), c.result.Desired[change.LogicalID])
	after := &state.Resource{ResourceType: change.Type, ProvisionedBy: string(provider.RouteCloudControl), Properties: desired}
	updates := change.Action == diff.ActionUpdate && before != nil
	if updates {
		after.ProvisionedBy = before.ProvisionedBy
	}
	for _, option := range c.droppedOptions(after) {
		warn(option.Property, "Cloud Control will not pass "+option.Property+" to a delete of "+change.LogicalID,
			"without it, "+option.Without, "When you delete or replace the resource, pass")
	}
	t, known := c.facts.Types.Lookup(change.Type)
	if !known || !updates {
		return diags
	}
	if kept := livemodel.Kept(t, before.Properties, desired); len(kept) > 0 { // ownstack.Unpatched has passed over these.
		warn(kept[0], change.LogicalID+" keeps its current "+strings.Join(kept, ", "),
			"Cloud Control can't remove a write-only property, although some handlers reset one when another property changes",
			"State the value that you want, or pass")
	}
	refusal := "Cloud Control will probably refuse the update of " + change.LogicalID
	if paths := livemodel.Unsendable(t, desired); len(paths) > 0 && !ownstack.CanBeTemporary(t, before, desired) {
		warn(paths[0], refusal, "the handler requires "+strings.Join(paths, ", ")+", which Cloud Control neither reads nor accepts in an update", "Pass")
	}
	if paths := livemodel.ChangedIdentifier(t, before.Properties, desired); len(paths) > 0 {
		warn(paths[0], refusal, "it identifies the resource by "+strings.Join(paths, ", "), "Give the resource a new logical ID, or pass")
	}
	return diags
}

// redeclaresSecret reports whether each patch of a resource sends a property with a secret, even if that property has not changed.
func (c *comparison) redeclaresSecret(change diff.Change, r *state.Resource) bool {
	rules := resourcetype.HandlersOf(change.Type)
	return slices.ContainsFunc(c.result.Secrets[change.LogicalID], func(m intrinsic.Mark) bool {
		return len(m.Path) > 0 && rules.Redeclares(m.Path[0], r.ObservedProperties[m.Path[0]], c.result.Desired[change.LogicalID])
	})
}

// droppedOptions returns the options of a resource's delete that would not reach the service, because Cloud Control deletes it. The executor
// gives a delete with options to the SDK provider if that knows the resource's physical ID.
func (planner Planner) droppedOptions(r *state.Resource) []resourcetype.DeleteOption {
	options := resourcetype.DeleteOptions(r.ResourceType, r.ResolvedProperties())
	if len(options) == 0 || planner.Providers == nil {
		return nil
	}
	recorded := provider.Route(r.ProvisionedBy)
	if provider.SharesID(r.ResourceType) {
		recorded = provider.RouteSDK
	}
	if _, route, _ := planner.Providers.For(r.ResourceType, recorded, nil); route != provider.RouteCloudControl {
		return nil
	}
	return options
}

// checkDeleteOptions reports the planned deletes that would lack an option. It refuses those that would lose data.
func (c *planning) checkDeleteOptions() diag.Diagnostics {
	o := c.req.Options
	ws := c.working
	// The deployment's plan has checked the deletes of a nested stack. Its own run may also be an automatic rollback, which must go on.
	warnOnly := (destroy | rollback | ownRun | inNested).has(c.at)
	var diags diag.Diagnostics
	for _, change := range c.plan.View.Changes {
		r := deletedBy(change, ws)
		if r == nil || PrefersOwnStack(o, change.LogicalID, r.ResourceType, r) {
			continue
		}
		for _, option := range c.droppedOptions(r) {
			d := diag.Diagnostic{
				Severity: diag.Warning, LogicalID: change.LogicalID, Path: "Properties." + option.Property,
				Summary: fmt.Sprintf("%s (%s) would be deleted without its %s", change.LogicalID, r.ResourceType, option.Property),
				Detail:  "Cloud Control gives a delete only the identifier, so " + option.Without,
				Next:    "Pass --cloudformation " + r.ResourceType + " to delete it with the property.",
			}
			switch {
			case !option.LosesData, warnOnly, option.Snapshot && o.SkipFinalSnapshot, ws.Group.Disposable(stackgroup.KeyOf(r)):
			case option.Snapshot:
				d.Severity = diag.Error
				d.Next += " To delete it without a snapshot, pass --skip-final-snapshot."
			default:
				d.Severity = diag.Error
				d.Next += " If you don't need the property, first deploy the resource without it."
			}
			diags = append(diags, d)
		}
	}
	return diags
}

// deletedBy returns the resource that a change deletes or may replace. It returns nil if there is none, and for the remnant of a failed
// create, which has never been in use.
func deletedBy(change diff.Change, ws *workingstate.State) *state.Resource {
	mayReplace := change.MayReplace && change.UpdateReplacePolicy != "Retain"
	if change.Retain || change.Action != diff.ActionDelete && change.Action != diff.ActionReplace && !mayReplace {
		return nil
	}
	if change.Leftover == "" {
		return workingstate.Entry(ws.Persisted, change.LogicalID)
	}
	if displaced := workingstate.Entry(ws.Record, change.LogicalID); displaced != nil && displaced.PhysicalID == change.Leftover {
		return displaced
	}
	_, orphans, _ := workingstate.OrphansOfDestroy(addrs.StackRef{}, ws, true)
	for _, old := range slices.Concat(ws.Cleanup, orphans) {
		if old.LogicalID == change.LogicalID && old.Resource.PhysicalID == change.Leftover && !old.Remnant {
			return old.Resource
		}
	}
	return nil
}
