package durable

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

// planRevert plans the revert of each environment. It requests an approval if one puts data at risk or is not exact, unless an admission
// rule's approver decides on that environment's run anyway.
func (t *turn) planRevert(ctx context.Context) error {
	var previews []preview
	for i, r := range t.j.Revert.Returns {
		w, err := t.returnWork(ctx, t.order, r)
		if unlessFailure(err) != nil {
			return err
		}
		if err == nil { // An environment that can't be reverted gets no plan. deployReturn reports its failure later.
			w.Options.Outline = true
			previews = append(previews, preview{
				job: job{key: returnKey(i), work: w.Preview(), preview: true}, step: rollout.Data{Environment: r.Environment}, own: w.Targets,
			})
		}
	}
	if err := t.makePlans(ctx, previews, eventlog.RevertReply); err != nil {
		return err
	}

	reviews := t.order.Revert != nil && t.order.Revert.Review
	asks := false
	var reasons []string
	for _, p := range previews {
		made := t.planOf(p.key)
		if made.Failure != nil || made.Blocked != nil {
			continue
		}

		own, stacks, err := t.reasonsToAsk(ctx, *made)
		if err != nil {
			return err
		}
		if len(own) > 0 && !reviews {
			if err := t.chooseApprover(ctx, p.work, made, own, stacks); err != nil {
				return err
			}
		}
		if reviews || (len(own) > 0 && made.ByRule == nil && made.Blocked == nil) {
			asks = true
			reasons = append(reasons, own...)
		}
	}

	t.j.Revert.Planned = true
	if asks {
		reason := strings.Join(append([]string{"Approve the revert"}, reasons...), ". ") + "."
		t.requestApproval(rollout.Data{Position: []int{}, Reply: eventlog.RevertReply, Reason: reason})
	}
	return nil
}

// reasonsToAsk returns why the revert of an environment needs an approval, and the stacks that those reasons concern. Each reason is a
// sentence without a final period.
func (t *turn) reasonsToAsk(ctx context.Context, made stepPlan) (reasons []string, stacks []addrs.StackRef, _ error) {
	shown, err := t.show(ctx, made)
	if err != nil {
		return nil, nil, err
	}
	t.j.Advised = t.j.Advised.And(shown.Warnings.AdvisedCommands())

	var risks, accepted, others []string
	for _, stack := range made.Stacks {
		family := planrisk.Family(shown.Stacks, stack)
		grave, minor := plancheck.DataAtRiskInRevert(family)
		inexact := inexactIn(family)
		switches := switchesIn(family)

		// The environment must not stay broken for a replacement that has only served the stage which has just failed.
		if t.order.Revert == nil {
			accepted = slices.Concat(accepted, minor, switches)
		} else {
			grave = slices.Concat(grave, minor, switches)
		}

		risks = append(risks, grave...)
		others = append(others, inexact...)
		if len(grave)+len(inexact) > 0 {
			stacks = append(stacks, stack)
		}
	}

	environment := made.Step.Environment
	if len(accepted) > 0 {
		t.warnOnce("in %s, the revert may lose data: %s", environment, strings.Join(accepted, ", "))
	}
	if len(risks) > 0 {
		reasons = []string{"In " + environment + " it may lose data: " + strings.Join(risks, ", ")}
	}
	return append(reasons, collections.Map(others, func(clause string) string { return "In " + environment + ", " + clause })...), stacks, nil
}

func inexactIn(plans []plan.StackView) (clauses []string) {
	for _, l := range planrisk.Losses(plans) {
		if l.Kind == plan.LossInexact {
			clauses = append(clauses, l.Summary)
		}
	}
	return clauses
}

// switchesIn describes the stateful resources that a revert takes out of use, which plancheck.DataAtRiskInRevert leaves out.
func switchesIn(plans []plan.StackView) (clauses []string) {
	for _, v := range plans {
		if v.Revert != nil {
			clauses = append(clauses, v.Revert.Switches...)
		}
	}

	for _, risk := range planrisk.Of(plans).Stateful {
		for _, s := range risk.Switches {
			clauses = append(clauses, fmt.Sprintf("%s/%s switches from %s to %s", risk.Stack, risk.Label(risk.LogicalID), s.FromID, cmp.Or(s.ToID, s.To)))
		}
	}
	return clauses
}

// chooseApprover leaves the approval of a revert to an admission rule, or blocks its plan if nobody could approve it.
func (t *turn) chooseApprover(ctx context.Context, w Work, made *stepPlan, reasons []string, stacks []addrs.StackRef) error {
	w.Command = w.Of
	approver, err := t.Site.LossApprover(ctx, t.order, w, stacks)
	if failed, denied := errors.AsType[*spec.Failure](asFailure(codes.NotAllowed, err)); denied {
		made.Blocked = failed
		return nil
	}
	if err != nil {
		return err
	}

	switch approver {
	case RuleApprover:
		made.ByRule = stacks
	case Nobody:
		made.Blocked = spec.Failf(codes.RevertNotApproved, "the revert needs an approval, and no admission rule lets anybody give it. %s. %s asks for your own consent",
			strings.Join(reasons, ". "), diag.Slipway("revert", w.Environment()))
	case RolloutApprover:
	}
	return nil
}

func (t *turn) awaitRevertApproval(ctx context.Context) error {
	if stop, err := t.Stopped(ctx, t.order.ID); err != nil || stop != nil {
		return cmp.Or[error](err, stop)
	}
	switch d, err := t.decision(ctx); {
	case err != nil:
		return err
	case d.Result == expired:
		return spec.Failf(codes.RevertNotApproved, "nobody has approved the revert within %d seconds", t.order.ApprovalTimeout)
	case d.Result != spec.Approve:
		return spec.Failf(codes.RevertNotApproved, "%s has rejected the revert", approverOf(d))
	}
	return nil
}

// addRevertConsent gives the request of a revert the consent to its plan. The plan had no reason to ask, or somebody has approved it, or
// a rule's approver has yet to do so.
func (t *turn) addRevertConsent(ctx context.Context, made stepPlan, req *request.Request) error {
	shown, err := t.show(ctx, made)
	if err != nil {
		return err
	}

	req.Consented = planrisk.ConsentTo(slices.DeleteFunc(slices.Clone(shown.Stacks), func(v plan.StackView) bool {
		return slices.Contains(made.ByRule, addrs.Outermost(plan.StackOf(v)))
	}))

	// The plans of release 0.12.0 and earlier don't say what is inexact. Their requests for approval did.
	marksInexact := slices.ContainsFunc(shown.Stacks, func(v plan.StackView) bool { return v.Revert != nil })
	for _, s := range req.Stacks {
		if !marksInexact {
			req.Consented = append(req.Consented, plan.Consent{Stack: s.StackRef, PhysicalID: s.Return.Version})
		}
		if s.Approval == nil && slices.Contains(made.ByRule, s.StackRef) {
			return spec.Failf(codes.RevertNotApproved, "the admission policy no longer names an approver for %s, so repeat the revert", s.StackRef)
		}
	}
	return nil
}
