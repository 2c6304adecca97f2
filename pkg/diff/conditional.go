package diff

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// conditional handles an update for which only the AWS service can tell, during the deploy, whether a replacement is needed. It decides
// whether such a replacement is allowed. The user must consent as for any other replacement, for example with --force-stateful-recreation.
// Without consent the update is still attempted, because the service may apply it in place.
func (d *differ) conditional(change *Change, was *state.Resource, desired map[string]any) {
	if change.Action != ActionUpdate || d.in.ServiceDecides == nil || anythingMayChange(change.Type) {
		return
	}
	t := d.in.lookup(change.Type)
	i := slices.IndexFunc(change.Changes, func(pc PropertyChange) bool {
		if pc.Replacement != schema.ReplaceMaybe || t == nil || !d.mayDiffer(change.LogicalID, pc) {
			return false
		}
		if t.Replacement(strings.Split(pc.Path, ".")) == schema.ReplaceAlways || t.Provisionable && !t.Updatable {
			return len(pc.NewRefs) > 0
		}
		return d.in.ServiceDecides(change.LogicalID, desired)
	})
	if i < 0 {
		return
	}
	retained := change.UpdateReplacePolicy == "Retain" && !t.DeleteBeforeCreate
	name := collision(t, was.Properties, desired)
	warning := diag.Diagnostic{
		Severity: diag.Warning, LogicalID: change.LogicalID, Path: "Properties." + change.Changes[i].Path,
		Summary: "the update of " + change.LogicalID + " may need a replacement, and would then fail",
	}
	switch {
	case stateful(t, change.Type) && !retained && !d.in.ReplaceStateful:
		warning.Detail = "a replacement would lose its data"
		warning.Next = "To allow it, pass --force-stateful-recreation or set UpdateReplacePolicy: Retain."
	case name != "" && !t.DeleteBeforeCreate && (retained || !d.in.DeleteFirst):
		warning.Detail = "a replacement can't have the same " + name + " as the old resource"
		warning.Next = "To allow it, change " + name + ". Unless the old resource is retained, --replace can delete it first."
	default:
		change.MayReplace = true
		change.Stateful = stateful(t, change.Type)
		change.DeleteFirst = t.DeleteBeforeCreate || name != ""
		return
	}
	d.diags = append(d.diags, warning)
}
