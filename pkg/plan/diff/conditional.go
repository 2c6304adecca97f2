package diff

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// MayNeedReplacement reports whether an update among the result's changes may turn out to need a replacement. Change.MayReplace is true if
// the deploy is also allowed to make that replacement.
func (r Result) MayNeedReplacement(c Change) bool {
	return r.differ != nil && r.differ.mayForceReplacement(c) >= 0
}

// mayForceReplacement returns the index of the first changed property for which only the deploy can tell whether it replaces the resource,
// or -1. Either a create-only property may get another value, or the AWS service decides whether it can make the change in place.
func (d *differ) mayForceReplacement(c Change) int {
	if c.Action != ActionUpdate || d.in.ServiceDecides == nil || anythingMayChange(c.Type) {
		return -1
	}
	edit := d.editOf(c)
	return slices.IndexFunc(c.Changes, func(pc PropertyChange) bool {
		if !d.mayDiffer(c.LogicalID, pc) {
			return false
		}
		if outcome := edit.Outcome(pc.Property()); outcome != 0 {
			return outcome.MayReplace()
		}
		if pc.Replacement != schema.ReplaceMaybe {
			return false
		}

		t := UnderUpdatePolicy(d.in.lookup(c.Type), d.in.Template.Resources[c.LogicalID], d.resolver)
		if t == nil {
			return false
		}
		path := strings.Split(pc.Path, ".")
		stated, _ := specialCaseReplacement(t, path, edit.Before, edit.After)
		if moreSevere(stated, t.Replacement(path)) == schema.ReplaceAlways || t.Provisionable && !t.Updatable {
			return len(pc.NewRefs) > 0
		}
		return d.in.ServiceDecides(c.LogicalID, edit.After)
	})
}

// editOf describes an update for package resourcetype. A policy that can't be resolved is left out, and the plan reports the error.
func (d *differ) editOf(c Change) resourcetype.Edit {
	edit := resourcetype.Edit{Type: c.Type}
	edit.Before, edit.After = d.judged(c.LogicalID, d.in.recorded(c.LogicalID))
	if resourcetype.HasShards(c.Type) {
		edit.UpdatePolicy, _ = d.resolver.Resolve(d.in.Template.Resources[c.LogicalID].UpdatePolicy, "UpdatePolicy")
	}
	return edit
}

// conditional handles an update that may turn out to need a replacement. It reports whether such a replacement is allowed. The user must
// consent as for any other replacement, for example with --force-stateful-recreation. Without consent the update is still attempted,
// because the service may apply it in place.
func (d *differ) conditional(change *Change, was *state.Resource) bool {
	i := d.mayForceReplacement(*change)
	if i < 0 {
		return false
	}

	t := d.in.lookup(change.Type)
	retained := change.UpdateReplacePolicy == "Retain" && !t.DeleteBeforeCreate
	inCluster := resourcetype.ClusterOf(was.ResourceType, was.ResolvedProperties()) != ""
	name := d.collision(t, change.LogicalID, was)
	old, desired := d.judged(change.LogicalID, was)

	warning := diag.Diagnostic{
		Severity: diag.Warning, Code: "replacement_name_conflict", LogicalID: change.LogicalID, Path: "Properties." + change.Changes[i].Path,
		Summary: "the update of " + change.LogicalID + " may need a replacement, and would then fail",
	}
	switch {
	case stateful(t, change.Type) && !inCluster && !retained && !d.in.ReplaceStateful:
		warning.Code = codes.DataLoss
		warning.Detail = "a replacement would lose its " + resourcetype.Content(change.Type)
		warning.Next = "To allow it, pass --force-stateful-recreation or set UpdateReplacePolicy: Retain."
	case name != "" && !t.DeleteBeforeCreate && (retained || !d.in.DeleteFirst):
		warning.Detail = "a replacement can't have the same " + name + " as the old resource"
		warning.Next = "To allow it, change " + name + ". Unless the old resource is retained, --replace can delete it first."
	default:
		change.Changes[i].Replacement = schema.ReplaceMaybe // The schema may not know that.
		change.Stateful = stateful(t, change.Type)
		change.DeleteFirst = t.DeleteBeforeCreate || name != "" || (!retained && excludes(change.Type, old, desired))
		return true
	}
	d.diags = append(d.diags, warning)
	return false
}
