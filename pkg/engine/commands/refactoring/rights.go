package refactoring

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// checkRights refuses the moves of a deploy that the admission policy does not allow. Unlike FindDue, it also sees the resources that
// follow the due moves.
func (r *refactoring) checkRights(ctx context.Context) error {
	rights := r.session.Request.Moves
	// These are the sources of the moves that only a rule for deploy allows.
	sources := map[*task.Stack][]string{}
	for _, m := range r.moves {
		if denied := rights.Denial(outermostOf(m.from), outermostOf(m.to)); denied != nil {
			return diag.Diagnostics{*denied}
		}
		if rights.RightsFor(outermostOf(m.from)).Denied != nil {
			sources[m.from.stack] = append(sources[m.from.stack], m.from.id)
		}
	}
	for _, st := range r.stacks {
		if len(sources[st]) == 0 {
			continue
		}
		if why := r.whyUndeletable(ctx, st, sources[st]); why != "" {
			denied := *rights.RightsFor(outermostOf(location{stack: st})).Denied
			denied.Detail += "; a rule for deploy is not enough, because " + why
			return diag.Diagnostics{denied}
		}
	}
	return nil
}

// whyUndeletable says which plan policy of the control plane would refuse a deploy that deletes some resources of a stack, or returns "".
// A move could otherwise take a resource to an address that the policy does not protect.
func (r *refactoring) whyUndeletable(ctx context.Context, st *task.Stack, ids []string) string {
	entries := st.Working.Persisted.Resources
	view := plan.StackView{Command: string(runlog.CommandDeploy), Stack: st.Name, Account: st.Account, Region: st.Region}
	for _, id := range ids {
		removal := planrisk.Removal(entries, id)
		removal.DeletionPolicy = diff.DeletionPolicy(entries[id])
		removal.UpdateReplacePolicy = entries[id].UpdateReplacePolicy
		view.Changes = append(view.Changes, removal)
	}
	judge := r.session.Planner.Judge
	for _, p := range r.session.Request.Moves.Policies {
		if judge == nil {
			return "the plan policy " + p.Name + " can't be evaluated here"
		}
		violations := judge(ctx, []plan.Policy{p}, view, nil)
		if len(violations) == 0 {
			continue
		}
		what := "the resources that move"
		if id := violations[0].LogicalID; id != "" {
			what = location{st, id}.String()
		}
		return "the plan policy " + p.Name + " would refuse the delete of " + what
	}
	return ""
}
