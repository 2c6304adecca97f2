package planner

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/customresource"
)

// checkCustomResources refuses the changes of a custom resource's identity, as CloudFormation does. A replacement would send a Delete for
// something that stays in the template, and the CDK's handlers then empty a bucket, for example. It also refuses a new custom
// resource whose handler would delete a resource of the stack.
func (c *comparison) checkCustomResources() (diags diag.Diagnostics) {
	for _, change := range c.result.Changes {
		was := workingstate.Entry(c.working.Persisted, change.LogicalID)
		switch {
		case leavesManagingType(change):
			if !change.Retain {
				diags = append(diags, refuseTypeChange(change)...)
			}
		case resourcetype.Of(change.Type).FreesName && adds(change):
			diags = append(diags, c.checkFreedName(change.LogicalID)...)
		case change.Action != diff.ActionUpdate || !provider.IsCustom(change.Type) || !c.changesHandler(change, was):
		case !c.req.Options.AllowHandlerChange && !customresource.HasMoved(was):
			diags = append(diags, RefuseHandlerChange(change.LogicalID, was, change.Type)...)
		}
	}
	return diags
}

// checkFreedName refuses a custom resource whose Create would delete a deployed resource that stays in the stack. Nothing would recreate it.
func (c *comparison) checkFreedName(freeing string) (diags diag.Diagnostics) {
	for _, id := range c.template.Order {
		was := workingstate.Entry(c.working.Persisted, id)
		if was == nil || !resourcetype.DeletesAtCreate(c.result.Desired[freeing], was.ResourceType, was.Properties) {
			continue
		}

		leaves := slices.ContainsFunc(c.result.Changes, func(change diff.Change) bool {
			return change.LogicalID == id && (change.Action == diff.ActionDelete || change.Action == diff.ActionReplace)
		})
		if !leaves {
			diags = append(diags, diag.Diagnostic{
				Severity: diag.Error, Code: "name_freed", LogicalID: id,
				Summary: "deleteExisting would delete " + id + ", which this stack has already deployed",
				Detail:  "the handler of " + freeing + " deletes the record with that name, and the deploy would not create it again",
				Next:    "Remove deleteExisting from the record in the app.",
			})
		}
	}
	return diags
}

// leavesManagingType reports whether a custom resource or a nested stack becomes another kind of resource.
func leavesManagingType(change diff.Change) bool {
	return provider.IsCustom(change.OldType) || resourcetype.IsStack(change.OldType)
}

// markCustomUpdates marks the updates of custom resources that keep their handler as possible replacements, because a handler may return a
// new physical ID (https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/crpg-ref-requesttypes-update.html).
func (c *comparison) markCustomUpdates(context.Context) error {
	for i, change := range c.result.Changes {
		updates := change.Action == diff.ActionUpdate && provider.IsCustom(change.Type) && !leavesManagingType(change)
		if updates && !c.changesHandler(change, workingstate.Entry(c.working.Persisted, change.LogicalID)) {
			c.result.Changes[i].Revise(diff.HandlerDecides)
		}
	}
	return nil
}

// changesHandler reports whether the update of a custom resource is certain to change its handler. The scheduler checks the other updates
// when their values are known.
func (c *comparison) changesHandler(change diff.Change, was *state.Resource) bool {
	if !customresource.HandlerChanges(was, change.Type, c.result.Desired[change.LogicalID]) {
		return false
	}
	return was.ResourceType != change.Type || slices.ContainsFunc(change.Changes, func(pc diff.PropertyChange) bool {
		return pc.Path == customresource.ServiceToken && c.certain(pc)
	})
}

// certain reports whether a property is certain to get another value. A replacement that deletes first keeps its name, and so its ARN.
func (c *comparison) certain(pc diff.PropertyChange) bool {
	if pc.Cause == "" {
		return true
	}
	return slices.ContainsFunc(c.result.Changes, func(cause diff.Change) bool {
		if cause.LogicalID != pc.Cause || cause.Action != diff.ActionReplace || cause.DeleteFirst {
			return false
		}
		return slices.ContainsFunc(cause.Changes, func(reason diff.PropertyChange) bool {
			return reason.Replacement == schema.ReplaceAlways && c.certain(reason)
		})
	})
}

// RefuseHandlerChange returns the refusal for a custom resource that would get another ServiceToken or type name.
func RefuseHandlerChange(id string, was *state.Resource, typeName string) diag.Diagnostics {
	d := diag.Diagnostic{
		Severity: diag.Error, Code: "handler_change", LogicalID: id, Path: "Properties." + customresource.ServiceToken,
		Summary: "the custom resource " + id + " would get another handler",
		Detail:  "the handler may not recognize the existing resource, so this needs --allow-handler-change",
		Next:    "Revert the change, or pass that flag. The new handler then gets an Update, and no handler gets a Delete.",
	}
	if was.ResourceType != typeName {
		d.Path = "Type"
		d.Summary = "the type of the custom resource " + id + " would change from " + was.ResourceType + " to " + typeName
	}
	return diag.Diagnostics{d}
}

// refuseTypeChange returns the refusal for a custom resource or a nested stack that becomes another kind of resource. The consent for
// stateful resources does not cover what their deletion removes.
func refuseTypeChange(change diff.Change) diag.Diagnostics {
	return diag.Diagnostics{{
		Severity: diag.Error, LogicalID: change.LogicalID, Path: "Type",
		Summary: "the type of " + change.LogicalID + " can't change from " + change.OldType + " to " + change.Type,
		Detail:  "the old resource would be deleted with everything that it manages",
		Next:    "To keep the old resource, set UpdateReplacePolicy: Retain. To delete it, give the new resource another logical ID.",
	}}
}
