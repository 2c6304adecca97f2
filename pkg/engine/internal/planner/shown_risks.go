package planner

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
)

// checkRisksShown refuses a deployment whose plans have a risk that its plan run did not show. Each stack's own run checks that again.
func (d *deployment) checkRisksShown(ctx context.Context) (diag.Diagnostics, error) {
	if d.req.PlanRun == "" || d.req.Unreviewed {
		return nil, nil
	}

	var risky []int
	for i, s := range d.req.Stacks {
		family := collections.Map(withNested(d.plans[i:i+1]), func(p *Stack) plan.StackView { return p.View })
		risks := planrisk.Of(family)
		// An approver is about to see these plans. The run of a rollout's stack names the value that has changed.
		checkedLater := s.ExpectedState != nil || (s.Approval != nil && approval.IsDue(*s.Approval, family))
		if !checkedLater && (risks.MayBroaden() || risks.MayLoseData()) {
			risky = append(risky, i)
		}
	}
	if len(risky) == 0 {
		return nil, nil
	}

	views, err := d.Cache.Documents.Views(ctx, d.Objects, d.req.PlanRun)
	if err != nil && !runstore.IsAbsent(err) {
		return nil, err
	}
	for _, i := range risky {
		s := d.req.Stacks[i]
		if views.Bindings[runstore.StackID(s.StackRef)] != d.plans[i].Binding {
			continue // The stack's run refuses that.
		}
		for _, p := range withNested(d.plans[i : i+1]) {
			shown := plancheck.Approval{Stacks: []plancheck.Stack{views.Stack(p.ref())}}
			if found := plancheck.Beyond(shown, []plancheck.Stack{{Ref: p.ref(), View: p.View}}, plancheck.Replanned); len(found) > 0 {
				s.StackRef = p.ref()
				return inAccount(s, p.reportUnshownRisk(d.req, s, found[0])), nil
			}
		}
	}
	return nil, nil
}

// reportUnshownRisk refuses a risk that the shown plan lacked. It only warns if nobody has reviewed that plan.
func (p *Stack) reportUnshownRisk(req request.Request, s request.Stack, d plancheck.Difference) diag.Diagnostics {
	found := notShown(req, s, d.LogicalID, "the run has a risk that was not in the plan", d.LogicalID+" "+d.Risk)
	if p.origins != nil {
		found = p.origins.locate(found)
	}
	if req.Unreviewed {
		found[0].Severity = diag.Warning
		found[0].Code = "risk_not_shown"
		found[0] = found[0].WithNext()
	}
	return found
}

// markNewSwitches marks the switches of a stack's own run, if it has values that were not shown. It reads the states of the deployment's
// other stacks only for a value that has changed unexpectedly.
func (planner Planner) markNewSwitches(ctx context.Context, req request.Request, p *Stack, shown plan.StackView) error {
	found, unforeseen := plancheck.NewValues(shown, p.View)
	if !found {
		return nil
	}

	var others []request.Stack
	if unforeseen {
		var err error
		if others, err = planner.Exports.DeployedTogether(ctx, req); err != nil {
			return err
		}
	}

	before := slices.Clone(p.View.Changes)
	if err := planner.markSwitches(ctx, newReferences(req.Stacks, []*Stack{p}), others...); err != nil {
		return err
	}
	for i, c := range before { // The search does not know the live values.
		live := slices.DeleteFunc(slices.Clone(c.Switches), func(s diff.Switch) bool { return !s.ChangedOutside })
		p.View.Changes[i].Switches = withLiveSwitches(p.View.Changes[i].Switches, live)
	}
	return nil
}
