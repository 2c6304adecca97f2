package planner

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/aws/cfn"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/ownstack"
)

// PrefersOwnStack reports whether a resource is deployed in a CloudFormation stack of its own even if it has another route. The options can
// choose that, and a resource that has such a stack passes the route on to its replacement. before may be nil.
func PrefersOwnStack(o request.Options, logicalID, typeName string, before *state.Resource) bool {
	inherited := ownstack.Of(before) != nil && before.ResourceType == typeName
	required := before == nil && resourcetype.HandlersOf(typeName).NeedsStack
	return o.RecreateVia[logicalID] == "" && (inherited || required || o.CloudFormation.Match(typeName) && ownstack.Eligible(typeName))
}

// checkOwnStack says that a create, an update or a replacement takes the last resort, and refuses one that can't.
func (c routedChange) checkOwnStack() diag.Diagnostics {
	if c.via != provider.RouteCloudFormation {
		return nil
	}
	change := c.change
	before := workingstate.Entry(c.working.Persisted, change.LogicalID)
	note := diag.Diagnostic{
		Severity: diag.Warning, Summary: change.LogicalID + " is deployed in a CloudFormation stack of its own",
		Detail: "neither an SDK provider nor Cloud Control supports it",
	}
	var exact bool
	switch {
	case ownstack.Of(before) != nil:
		note.Detail = "it was deployed in that way before"
	case c.req.Options.CloudFormation.Match(change.Type):
		note.Detail = "that route is chosen for " + change.Type
	case resourcetype.HandlersOf(change.Type).NeedsStack:
		note.Detail = "Cloud Control can't manage it as the template says"
	case c.reshards(change):
		note.Detail = "only CloudFormation follows the UpdatePolicy " + resourcetype.OnlineResharding
	case len(c.unpatched(change)) > 0:
		exact = true
		note.Detail = "Cloud Control would not apply the change of " + strings.Join(c.unpatched(change), ", ")
	case resourcetype.Unpatchable(change.Type, c.result.Desired[change.LogicalID]):
		if change.Action != diff.ActionUpdate {
			return nil // Cloud Control can create the replacement.
		}
		exact = true
		note.Detail = "Cloud Control would reject the update, or change other settings too"
	}
	diags := diag.Diagnostics{note}
	t, _ := c.facts.Types.Lookup(change.Type)
	judged, desired := c.result.Judged(change.LogicalID, before, c.result.Desired[change.LogicalID])
	if exact && ownstack.CanBeTemporary(t, judged, desired) {
		diags[0].Summary = "CloudFormation updates " + change.LogicalID + " in a temporary stack"
	} else if change.Action == diff.ActionUpdate {
		diags = append(diags, c.checkImport(c.facts.Types, change.LogicalID, before)...)
	}
	// The rest of the template needs some room too.
	const limit = ownstack.MaxTemplate - 2_000
	if text, err := format.Marshal(diff.Redact(c.result.Desired[change.LogicalID], false)); err == nil && len(text) > limit {
		diags = append(diags, diag.Diagnostic{
			Severity: diag.Error, Path: "Properties", Summary: "the properties are too large for a CloudFormation stack of their own",
			Detail: fmt.Sprintf("they have %d bytes, and the limit is %d", len(text), limit), Next: "Move the large values to an asset.",
		})
	}
	return diags
}

// unpatched returns the paths for which an update leaves Cloud Control for a stack of its own.
func (c *comparison) unpatched(change diff.Change) []string {
	id := change.LogicalID
	if change.Action != diff.ActionUpdate || c.Providers == nil {
		return nil
	}
	if route, _ := c.route(c.req.Options, c.facts.Types, c.working.Persisted, id, change.Type, c.result.Desired[id]); route != provider.RouteCloudControl {
		return nil
	}

	t, _ := c.facts.Types.Lookup(change.Type)
	before, desired := c.result.Judged(id, workingstate.Entry(c.working.Persisted, id), c.result.Desired[id])
	return ownstack.Unpatched(t, before, desired)
}

// checkImport says that an existing resource is imported into a stack of its own, and refuses one that CloudFormation can't import.
func (planner Planner) checkImport(types schema.Registered, id string, r *state.Resource) diag.Diagnostics {
	if r == nil || ownstack.Of(r) != nil {
		return nil
	}
	t, _ := types.Lookup(r.ResourceType)
	switch {
	case ownstack.ImportIdentifier(t, r) != nil:
		return diag.Diagnostics{{Severity: diag.Warning, LogicalID: id, Summary: r.PhysicalID + " is first imported into a CloudFormation stack of its own"}}
	case planner.onlySimulated(r.ResourceType):
		return nil
	}
	return diag.Diagnostics{{
		Severity: diag.Error, LogicalID: id, Summary: "CloudFormation can't import " + r.PhysicalID,
		Detail: r.ResourceType + " has no handlers, or the state lacks a part of its identifier",
		Next:   "Leave the type out of --cloudformation, or give the resource a new logical ID, which creates a new one and deletes this one.",
	}}
}

// checkOwnStackRemovals checks the imports that a plan's deletes need, and names the stacks that stay with retained resources.
func (c *planning) checkOwnStackRemovals() diag.Diagnostics {
	p := c.plan
	var diags diag.Diagnostics
	for _, change := range p.View.Changes {
		r := workingstate.Entry(p.current, change.LogicalID)
		if change.Leftover != "" {
			i := slices.IndexFunc(c.pending, func(old state.OldHalf) bool { return old.Resource.PhysicalID == change.Leftover })
			if i < 0 {
				continue
			}
			r = c.pending[i].Resource
		}
		if r == nil || change.Action != diff.ActionDelete && change.Action != diff.ActionReplace {
			continue
		}
		switch mark := ownstack.Of(r); {
		case change.Retain && mark != nil && mark.StackID != "":
			diags = append(diags, diag.Diagnostic{
				Severity: diag.Warning, LogicalID: change.LogicalID, Summary: r.PhysicalID + " stays in the CloudFormation stack " + cfn.Name(mark.StackID),
				Next: "You can delete that stack afterwards, which keeps the resource.",
			})
		case !change.Retain && PrefersOwnStack(c.req.Options, change.LogicalID, r.ResourceType, r):
			diags = append(diags, c.checkImport(p.file.Facts.Types, change.LogicalID, r)...)
		}
	}
	return diags
}

// withMissingOutputs adds the resources whose own stack must be updated, because the template reads another of their attributes.
func (c *comparison) withMissingOutputs(again map[string]bool) map[string]bool {
	wanted := sync.OnceValue(func() map[string][]string { return wantedAttributes(c.template, c.deps) })
	for id := range c.template.Resources {
		if r := workingstate.Entry(c.working.Persisted, id); ownstack.Of(r) != nil {
			t, _ := c.facts.Types.Lookup(r.ResourceType)
			again[id] = ownstack.LacksAttributes(t, r, wanted()[id])
		}
	}
	return again
}

// entryAsWritten returns a resource's entry for the check of which secrets its change needs. Only Cloud Control can leave out unchanged
// properties, so an entry that leaves that route counts as one of an SDK provider. So does one with a secret in a property that each patch
// takes from the template.
func (c *comparison) entryAsWritten(change diff.Change) *state.Resource {
	r := workingstate.Entry(c.working.Persisted, change.LogicalID)
	leaves := resourcetype.LeavesCloudControl(change.Type) || resourcetype.Unpatchable(change.Type, c.result.Desired[change.LogicalID]) ||
		c.reshards(change) || len(c.unpatched(change)) > 0
	if r == nil || !PrefersOwnStack(c.req.Options, change.LogicalID, change.Type, r) && !leaves && !c.redeclaresSecret(change, r) {
		return r
	}
	whole := *r
	whole.ProvisionedBy = string(provider.RouteSDK)
	return &whole
}
