package plan

import (
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// PolicyDelay is how long a run waits after an IAM policy change before it runs code that needs the policy, such as a custom resource's
// handler. IAM is eventually consistent, so the code could be denied access at first. Slipway can't simply retry, because such code fails
// with its own error message, which hides the cause. AWS documents no upper bound, so this is the usual delay plus a margin.
// https://docs.aws.amazon.com/IAM/latest/UserGuide/troubleshoot.html#troubleshoot_general_eventual-consistency
const PolicyDelay = 10 * time.Second

// RunsCode reports whether the operation invokes a custom resource's handler, or switches a running workload to new code.
func (op Operation) RunsCode() bool {
	switch {
	case op.Phase == PhaseCleanup, op.Action != ActionCreate && op.Action != ActionUpdate && op.Action != ActionReplace:
		return false
	case resourcetype.IsCustom(op.Type):
		return true
	}
	return op.Action == ActionUpdate && resourcetype.Of(op.Type).UpdateSwitchesCode
}

// HoldsPolicy reports whether the operation works on an IAM role or an IAM policy. Changing either can give a role new permissions.
func (op Operation) HoldsPolicy() bool {
	access := resourcetype.Of(op.Type).Access
	return access.IsRole || access.RolesIn != ""
}
