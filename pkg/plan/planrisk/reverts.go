package planrisk

import "github.com/slipway-cdk/slipway/pkg/resource/resourcetype"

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
