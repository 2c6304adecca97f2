package planner

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/allowchange"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// No deploy deletes or abandons data unless somebody has agreed to that change. Package planrisk says what a loss is. This file marks the
// losses in the plans of a deployment, and refuses it before its first change. losses_run.go judges what only a stack's own run can find.

// markLosses sets StackView.Losses in the plans of a deploy.
func (d *deployment) markLosses() {
	if d.at.command != runlog.CommandDeploy || !d.readsLive {
		return
	}

	finder := lossFinder{req: d.req, plans: withNested(d.plans), renames: sync.OnceValue(d.probableRenames)}
	for i, s := range d.req.Stacks {
		for _, p := range withNested(d.plans[i : i+1]) {
			finder.mark(p)
		}
		d.adviseOnStack(s, d.plans[i])
		d.markInexact(s, d.plans[i])
	}
	for _, p := range finder.plans {
		p.markAllowed(d.req)
	}
}

// adviseOnStack completes the losses that concern a whole stack.
func (d *deployment) adviseOnStack(s request.Stack, p *Stack) {
	for i := range p.View.Losses {
		switch loss := &p.View.Losses[i]; loss.Kind {
		case plan.LossCopy:
			loss.ConstructPath = s.DisplayName
			loss.SetInstead(diag.Slipway("migrate").On(withConsumers(d.req, s.StackRef)...))
		case plan.LossNewStack:
			loss.ConstructPath = s.DisplayName
			loss.SetInstead(diag.Slipway("refactor").Flags("--write").Option("--additional-stack-name", p.View.Predecessor))
		}
	}
}

// markAllowed marks the losses for which the request has consent, or which an earlier deploy had consent for and has left undone.
func (p *Stack) markAllowed(req request.Request) {
	if len(p.View.Losses) == 0 {
		return
	}

	rules := allowchange.Valid(req.Options.AllowChange)
	for i, loss := range p.View.Losses {
		l := planrisk.StackLoss{Stack: p.ref(), Loss: loss}
		_, hasValue := l.AllowedBy(rules)
		leftUndone := loss.Kind == plan.LossDeleted && slices.ContainsFunc(p.consentedEarlier, func(d state.ConsentedDelete) bool {
			return d.LogicalID == loss.LogicalID && d.PhysicalID == loss.PhysicalID
		})
		agreed := l.CoveredBy(req.Consented) || l.CoveredBy(req.Accepted)
		forced := req.Options.ForceStatefulRecreation && loss.Kind != plan.LossHeld
		p.View.Losses[i].Allowed = forced || hasValue || leftUndone || agreed
	}
}

func viewsOf(plans []*Stack) []plan.StackView {
	return collections.Map(plans, func(p *Stack) plan.StackView { return p.View })
}

// checkLosses refuses a deploy that has a loss without consent. A plan run only shows the loss, so that its caller can ask.
func (d *deployment) checkLosses(ctx context.Context) (diag.Diagnostics, error) {
	if d.req.Command != runlog.CommandDeploy || !d.readsLive {
		return nil, nil
	}

	var refused []planrisk.StackLoss
	for i, s := range d.req.Stacks {
		family := viewsOf(withNested(d.plans[i : i+1]))
		own := d.req
		own.Stacks = []request.Stack{s}
		losses, approvedIn, err := d.withoutStoredConsent(ctx, own, planrisk.Unconsented(family))
		if err != nil {
			return nil, err
		}

		awaitsApprover := len(losses) > 0 && approvedIn == "" && s.Approval != nil && approval.IsDue(*s.Approval, family)
		if !awaitsApprover {
			refused = append(refused, losses...)
		}
	}
	return planrisk.Refusal(refused), nil
}

// withoutStoredConsent returns the losses of a request's only stack for which no stored plan is consent. The plan that an admission rule's
// approver has approved is consent, and approvedIn is the run that has it. So is the plan of a run that release 0.11.0 has begun.
func (planner Planner) withoutStoredConsent(
	ctx context.Context, req request.Request, losses []planrisk.StackLoss,
) (_ []planrisk.StackLoss, approvedIn string, err error) {
	if len(losses) == 0 {
		return nil, "", nil
	}

	if req.Stacks[0].Approval != nil {
		if approvedIn, err = planner.approvalOf(ctx, req); err != nil {
			return nil, "", err
		}
	}

	var stored runstore.PlanViews
	err = runstore.Get(ctx, planner.Objects, runstore.ViewsKey(cmp.Or(approvedIn, req.PlanRun, req.ShownIn, req.VaultRun())), &stored)
	if err != nil && !runstore.IsAbsent(err) {
		return nil, "", err
	}

	// This release marks every plan that has a loss, so an unmarked one with a loss is older.
	agreed := slices.DeleteFunc(stored.Views, func(v plan.StackView) bool { return approvedIn == "" && v.Losses != nil })
	consents := planrisk.ConsentTo(agreed)
	return slices.DeleteFunc(losses, func(l planrisk.StackLoss) bool { return l.CoveredBy(consents) }), approvedIn, nil
}

// acceptedIn returns request.Planned.Accepted for the runs of a deployment's stacks. Each gets all of it, because a stack may switch away
// from the store of another one.
func acceptedIn(plans []*Stack) (consents []plan.Consent) {
	for _, p := range withNested(plans) {
		for _, loss := range p.View.Losses {
			if loss.Allowed || !loss.Possible {
				consents = append(consents, plan.Consent{Stack: p.ref(), LogicalID: loss.LogicalID, PhysicalID: loss.PhysicalID})
			}
		}
		for _, c := range p.View.Changes {
			// The evidence for an exemption is gone once the resource has been replaced, and its cleanup may be another run.
			if c.Stateful && c.StatefulExempt && !c.Retain && !resourcetype.IsStack(c.Type) {
				consents = append(consents, plan.Consent{Stack: p.ref(), LogicalID: c.LogicalID, PhysicalID: p.physicalID(c)})
			}
		}
	}
	return consents
}

// uncomparedIn returns request.Planned.Uncompared for the run of a stack.
func uncomparedIn(family []*Stack) (names []string) {
	for _, p := range withNested(family) {
		if p.isUndecided() {
			names = append(names, p.View.Stack)
		}
	}
	return names
}
