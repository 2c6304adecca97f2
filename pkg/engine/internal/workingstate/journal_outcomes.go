package workingstate

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// OutcomeOf returns what the planning of a rollback needs to know about an operation's result.
func OutcomeOf(op runlog.Op) (plan.Outcome, error) {
	if err := runstore.CheckEntries(op); err != nil {
		return plan.Outcome{}, err
	}

	o := plan.Outcome{
		Succeeded: runstore.TookEffect(op) && !runstore.Unchanged(op) && !op.OnlyReverts,
		Touched:   runstore.MayHaveUpdated(op) && !op.OnlyReverts,
		Gone:      op.Status == runlog.OpFailed && !op.Unfinished && op.Action == plan.ActionReplace && op.Stage == retry.StageDeleted,
	}
	was := runstore.Resource(op.Before)
	after := runstore.Resource(op.After)
	o.Entries = [2]*state.Resource{was, after}
	if op.Action != plan.ActionReplace && !op.Role().First {
		return o, nil
	}
	o.Stateful = was != nil && diff.Stateful(was)
	if after != nil {
		o.UpdateReplacePolicy = after.UpdateReplacePolicy
	}
	return o, nil
}

// AsExecuted returns the plan with the actions that were actually taken. A possible replacement may have turned out to be an update.
func AsExecuted(p plan.Plan, ops map[string]runlog.Op) plan.Plan {
	p.Operations = slices.Clone(p.Operations)
	for i, planned := range p.Operations {
		if op, ok := ops[planned.ID]; ok && planned.Kind == plan.KindResource && op.Action != "" {
			p.Operations[i].Action = op.Action
			p.Operations[i].DeleteFirst = (planned.DeleteFirst || op.Stage == retry.StageDeleted) && op.Action == plan.ActionReplace
		}
	}
	return p
}

// IrreversibleWarning returns the warning for a change that a rollback can't revert.
func IrreversibleWarning(i plan.Irreversible) diag.Diagnostic {
	d := diag.Diagnostic{
		Severity: diag.Warning, Code: "rollback_incomplete", LogicalID: i.LogicalID,
		Summary: "the rollback leaves " + i.LogicalID + " as it is now", Detail: i.Reason,
		Next: "Deploy a version that fits what is there.",
	}
	if i.Emptied {
		d.Summary = "the rollback can't bring back the data of " + i.LogicalID
		d.Next = "Restore it from a backup."
	}
	return d
}
