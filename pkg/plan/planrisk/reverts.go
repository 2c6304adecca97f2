package planrisk

import (
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/allowchange"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// HoldsUpRevert reports whether the revert of a rollout's failed stage waits for an approval because of a risk. It does not wait for an
// instance, a log group or a SuccessorRisk, nor to return a retention, a lifecycle rule, a literal secret or a handler's properties to their
// values from before that stage.
func HoldsUpRevert(r DataRisk) bool {
	deletesStore := r.Deletes && !resourcetype.HoldsLogs(r.Type)
	deletesOther := DeleteRisk(r.Change) != "" && !resourcetype.IsInstance(r.Type)
	if deletesStore || deletesOther || LosesAddress(r.Change) {
		return true
	}
	return r.Predecessor != "" || len(r.RebuiltIndexes)+len(r.DeletesOutside) > 0 || !r.LosesOnlyContent()
}

// Held returns the loss of a deploy that changes a stack which a revert holds.
func Held(stack, revert string) plan.Loss {
	return plan.Loss{
		Kind: plan.LossHeld, PhysicalID: revert, AllowChange: allowchange.Revert + "=" + revert,
		Summary: "stack " + stack + " was reverted by run " + revert + ", and this deploy may bring the reverted change back",
	}
}

// Inexact returns the loss for one way in which the revert of a stack to a version is not exact.
func Inexact(stack, version, clause string) plan.Loss {
	return plan.Loss{Kind: plan.LossInexact, PhysicalID: version, AllowChange: allowchange.Inexact + "=" + stack, Summary: clause}
}

// OfRevert reports whether a loss is a hold or an inexact revert, and so need not lose any data.
func OfRevert(l plan.Loss) bool { return l.Kind == plan.LossHeld || l.Kind == plan.LossInexact }
