package scheduler

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// checkPossibleLosses refuses a write that would cause a loss which was only possible in the plan, and which nobody has agreed to. op is
// planned with its final action, and resolved are its properties in the form that is compared with the entry before.
func (s *StackTurn) checkPossibleLosses(planned, op plan.Operation, before *state.Resource, resolved map[string]any) error {
	if before == nil || op.Action == plan.ActionRecord {
		return nil
	}
	refuse := func(loss plan.Loss) error {
		return intrinsic.InResource(planrisk.RefusalAtWrite(planrisk.StackLoss{Stack: s.Header.Stack, Loss: loss}), op.LogicalID)
	}

	replaces := op.Action == plan.ActionReplace
	for _, loss := range s.File.PossibleLosses {
		if loss.LogicalID != op.LogicalID {
			continue
		}
		overwrites := loss.Kind == plan.LossOverwritten && len(diff.UnstatedLossesOfWrite(op.Type, before.Properties, resolved)) > 0
		if replaces || overwrites {
			return refuse(loss)
		}
	}

	// Without --force-stateful-recreation, the plan has only warned of a replacement that would delete data.
	if replaces && planned.Action == plan.ActionUpdate && diff.Stateful(before) && !s.Request.Options.ForceStatefulRecreation {
		return refuse(plan.Loss{Kind: plan.LossReplaced, Summary: s.File.Display.Label(op.LogicalID) + " may be replaced"})
	}
	return nil
}

// reportLoss adds the refusal of a write to the run's result, because the operation's error lacks its advice.
func (s *StackTurn) reportLoss(refusal diag.Diagnostic) {
	if !slices.ContainsFunc(s.Header.Diagnostics, refusal.Equal) {
		s.Header.Diagnostics = append(s.Header.Diagnostics, refusal)
	}
}
