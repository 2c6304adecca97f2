package durable

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// The planner refuses a deploy that loses data without consent. A step therefore asks about a loss whatever its level, and passes the
// approval to its run as consent to the losses of the plan that the approver has seen.

// Approver says who can agree to a loss in a step.
type Approver int

const (
	// Nobody may approve the rollout, so the step is refused.
	Nobody Approver = iota
	// RolloutApprover decides on a request of the rollout.
	RolloutApprover
	// RuleApprover is named by an admission rule. The step's run waits for that approval, so the rollout does not ask.
	RuleApprover
)

// judgeLosses says whether a step has to ask about the losses of a plan that nobody has seen. The error is a *spec.Failure if nobody could
// answer.
func (t *turn) judgeLosses(ctx context.Context, w Work, p stepPlan, plans []plan.StackView) (question, error) {
	losses := planrisk.Unconsented(plans)
	if len(losses) == 0 || p.Blocked != nil { // The run reports why it is refused, and no approval would change that.
		return noQuestion, nil
	}

	why := planrisk.Refusal(losses)[0]
	asks := aboutLoss
	would := "would lose data"
	if why.Code == codes.RevertHeld {
		asks = aboutHold
		would = "would change a reverted stack"
	}

	stacks := collections.Map(losses, func(l planrisk.StackLoss) addrs.StackRef {
		l.Stack.Name = state.OutermostStack(l.Stack.Name)
		return l.Stack
	})
	switch approver, err := t.Site.LossApprover(ctx, t.order, w, slices.Compact(stacks)); {
	case err != nil:
		return noQuestion, asFailure(codes.NotAllowed, err)
	case approver == RuleApprover:
		return noQuestion, nil
	case approver == RolloutApprover:
		return asks, nil
	}

	advice, _ := stepAdvice(why.NextText())
	failed := spec.Failf(codes.DataLoss, "the deploy in %s %s, and no admission rule lets anybody approve the rollout: %s. %s %s",
		w.Environment(), would, why.Detail, inPlace(advice, p.Stacks, p.Roles, t.Runs.Plane), spec.StartNew)
	t.noteRefusal(refusal{Command: w.Command, Audit: t.auditOfWork(w), Why: whyRefused(failed)})
	t.j.Code = codes.NeedsNewRollout
	return noQuestion, failed
}

// addConsent gives a job's request the consent that it has, and the stores that its step creates.
func (t *turn) addConsent(ctx context.Context, j job, req *request.Request) error {
	p := cmp.Or(j.approved, j.reviewed)
	if p == nil || j.work.Command != runlog.CommandDeploy {
		return nil
	}
	if j.work.Returning {
		return t.addRevertConsent(ctx, *p, req)
	}

	agreed := p.Reply != "" || !p.MarksLosses
	continues := t.progress(j.key).Continues
	if !agreed && !continues {
		return nil
	}

	shown, err := t.show(ctx, *p)
	if agreed {
		req.Consented = planrisk.ConsentTo(shown.Stacks)
	}
	if continues {
		req.CreatedBefore = planrisk.CreatedBefore(shown.Stacks)
	}
	return err
}

// planInEvents returns the plan of a step whose prune release 0.11.0 has postponed, or nil. That release kept only an approved plan.
func (t *turn) planInEvents(ctx context.Context, p pendingPrune, targets []spec.Target) (*stepPlan, error) {
	for _, e := range slices.Backward(t.j.Events) {
		inStage := len(e.Data.Position) > 0 && e.Data.Position[0] == p.Stage
		if e.Type != eventlog.Planned || !inStage || e.Data.Environment != p.Environment || e.Run == "" {
			continue
		}

		h, err := t.header(ctx, e.Run)
		if err != nil || h.Result != runlog.ResultSucceeded {
			return nil, err
		}
		return &stepPlan{Step: e.Data, Run: e.Run, Stacks: stackRefsOf(targets)}, nil
	}
	return nil, nil
}

// consentFlags matches the end of the advice of planrisk.Refusal.
var consentFlags = lazy.Regexp("deploy with `--(?:allow-change|force-stateful-recreation)[^`]*`")

// consentOption rewrites a match of consentFlags for a step.
func consentOption(match string) string {
	values := strings.Split(strings.TrimSuffix(match, "`"), "--allow-change ")[1:]
	if len(values) == 0 {
		return "set the step's option forceStatefulRecreation"
	}

	quoted := collections.Map(values, func(value string) string { return strconv.Quote(strings.Trim(value, "' ")) })
	return "set the step's option `" + allowChangeOption + ": [" + strings.Join(quoted, ", ") + "]`"
}
