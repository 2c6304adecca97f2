package durable

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	rule "github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// auditOf returns the audit record of a step on some stacks, for which no request was built.
func (t *turn) auditOf(stacks []addrs.StackRef) *runlog.Audit {
	origin := t.order.Origin
	a := &runlog.Audit{Rollout: t.order.ID, Assembly: origin.Assembly, Commit: origin.Commit, SourceURL: origin.SourceURL}
	a.Subject = audit.Subject(origin.Commit, origin.Subject)
	a.Message = origin.Message
	a.Uploader = origin.Uploader()
	a.Name, a.Principal = t.identify(t.order.Caller)
	if a.Principal != "" {
		a.PrincipalARN = origin.CallerARN
	}

	for _, s := range fewEnough(stacks) {
		a.Stacks = append(a.Stacks, runlog.AuditedStack{StackRef: s})
	}
	return a
}

func (t *turn) auditOfWork(w Work) *runlog.Audit {
	a := t.auditOf(stackRefsOf(w.Targets))
	a.Commit = w.Commit
	a.Subject = audit.Subject(w.Commit, w.Subject)
	a.Message = w.Message
	a.Options = audit.OptionNames(w.Options)
	a.AllowChange = audit.AllowChange(w.Options)
	if a.Revert = t.auditOfRevert(w); a.Revert != nil {
		a.Assembly = "" // A revert deploys another rollout's assembly.
	}
	return a
}

// fewEnough returns as many stacks as a record can name.
func fewEnough(stacks []addrs.StackRef) []addrs.StackRef {
	return stacks[:min(len(stacks), audit.MaxStacks)]
}

// identify returns the name and the principal of a caller or an approver. Without a control plane, nobody has verified a principal.
func (t *turn) identify(who string) (name, principal string) {
	if t.order.Origin.Upload == "" {
		return who, ""
	}
	return spec.SplitCaller(who)
}

// reviewOf returns the decision of an ApprovalDecided event as a review of some stacks. It reads the stored decision, in which a control
// plane has set the approver.
func (t *turn) reviewOf(ctx context.Context, decided eventlog.Event, stacks []addrs.StackRef) (runlog.Review, error) {
	d, _, err := read[spec.Decision](ctx, t.Engine, decisionKey(t.order.ID, decided.Data.Reply))
	if err != nil {
		return runlog.Review{}, err
	}
	if d == nil {
		return runlog.Review{}, fmt.Errorf("the decision on the request %s of rollout %s is missing", decided.Data.Reply, t.order.ID)
	}

	review := runlog.Review{
		Approved: d.Result == spec.Approve, PrincipalARN: d.PrincipalARN, Rollout: t.order.ID, At: decided.Time,
		Comment: texts.Clip(state.Printable(d.Comment), rule.MaxComment), Stacks: fewEnough(stacks),
	}
	review.Name, review.Principal = t.identify(d.Name)
	return review, nil
}

// approverOf names the author of a decision, by the identity that a control plane has proven if there is one.
func approverOf(d *spec.Decision) string { return cmp.Or(audit.NameOf(d.ID, d.PrincipalARN), d.Name) }

// approvalsOf returns the rollout's approvals that have released a job. They are only for the run's audit record. An admission rule counts
// the reviews in the run's own approval request.
func (t *turn) approvalsOf(ctx context.Context, j job) ([]runlog.Review, error) {
	own, err := t.approvalsWhere(ctx, j, func(request rollout.Data) bool { return t.releases(request, j) })
	if err != nil {
		return nil, err
	}
	earlier, err := t.approvalsBeforeRetry(ctx, j)
	return slices.Concat(earlier, own), err
}

// approvalsWhere returns the rollout's approvals of some requests, as reviews of a job's stacks.
func (t *turn) approvalsWhere(ctx context.Context, j job, counts func(request rollout.Data) bool) (reviews []runlog.Review, _ error) {
	requests := map[string]int{}
	for _, e := range t.j.Events {
		if e.Type == rollout.ApprovalRequested {
			requests[e.Data.Reply]++
		}
	}

	for _, e := range t.j.Events {
		approved := e.Type == eventlog.ApprovalDecided && e.Result == spec.Approve
		// A driver chooses the IDs of its requests. If it repeats one, the approver has not seen the later plans.
		if !approved || requests[e.Data.Reply] != 1 || !counts(e.Data) {
			continue
		}
		review, err := t.reviewOf(ctx, e, stackRefsOf(j.work.Targets))
		if err != nil {
			return nil, err
		}
		reviews = append(reviews, review)
	}
	return reviews, nil
}

// approvalsBeforeRetry returns the approvals that a retry's job relies on, and that only the failed rollouts have received. A retry
// repeats only the last of several approval steps in a row.
func (t *turn) approvalsBeforeRetry(ctx context.Context, j job) (reviews []runlog.Review, _ error) {
	if j.approved == nil || j.work.Returning {
		return nil, nil
	}

	later := slices.Clone(t.j.Events)
	skipped := func(request rollout.Data) bool {
		repeated := slices.ContainsFunc(later, func(e eventlog.Event) bool {
			return e.Type == rollout.ApprovalRequested && isOfStep(e.Data) && slices.Equal(e.Data.Position, request.Position)
		})
		return isOfStep(request) && !repeated && guards(t.order, request.Position, j.approved.Step.Position)
	}
	for retry := t.order.Retry; retry != nil; {
		order, err := t.readOrder(ctx, retry.Of)
		if err != nil || order == nil { // The failed rollout may have expired.
			return reviews, err
		}
		log, _, err := t.loadLog(ctx, order.ID)
		if err != nil {
			return nil, err
		}

		found, err := (&turn{Engine: t.Engine, order: order, j: log}).approvalsWhere(ctx, j, skipped)
		if err != nil {
			return nil, err
		}
		reviews = slices.Concat(found, reviews)
		later = append(later, log.Events...)
		retry = order.Retry
	}
	return reviews, nil
}

// isOfStep reports whether an approval step of the flow has made a request, and neither a policy, a deploy step nor a revert.
func isOfStep(request rollout.Data) bool {
	return request.DecisionID == "" && request.Reply != eventlog.RevertReply && !strings.HasPrefix(request.Reply, stepReply)
}

// guards reports whether a step is among the first deploy and destroy steps after an approval step. Those end at the next approval step
// that follows one of them, so several approvals in a row guard the same steps.
func guards(o *spec.Order, approval, step []int) bool {
	begun := false
	for _, s := range o.Steps() {
		switch {
		case slices.Compare(s.Position, approval) <= 0:
		case s.Type == spec.ApprovalType && begun:
			return false
		case s.Type == spec.DeployType || s.Type == spec.DestroyType:
			if slices.Equal(s.Position, step) {
				return true
			}
			begun = true
		}
	}
	return false
}

// releases reports whether a job has waited for an approval request. An approval step or a policy also releases a step whose plan has been
// replaced since. A step's own request and that of a revert release only the plans that they show.
func (t *turn) releases(request rollout.Data, j job) bool {
	switch {
	case j.approved == nil:
		return false
	case j.approved.Reply == request.Reply:
		return true
	case j.work.Returning || request.Reply == eventlog.RevertReply || strings.HasPrefix(request.Reply, stepReply):
		return false
	case isOfStep(request):
		return guards(t.order, request.Position, j.approved.Step.Position)
	}

	return slices.ContainsFunc(t.order.ReleasedBy(request), func(s spec.Step) bool {
		changesStacks := s.Type == spec.DeployType || s.Type == spec.DestroyType
		return changesStacks && slices.Equal(s.Position, j.approved.Step.Position)
	})
}

// rejectionOf returns the record of a rejected request, which names the stacks of the request's plans. A request without a plan concerns
// all of the rollout's stacks.
func (t *turn) rejectionOf(ctx context.Context, decided eventlog.Event) (refusal, error) {
	plans := slices.DeleteFunc(slices.Clone(t.j.Plans), func(p stepPlan) bool { return p.Reply != decided.Data.Reply })
	r := refusal{Command: runlog.CommandDestroy}
	var stacks []addrs.StackRef
	for _, p := range plans {
		stacks = append(stacks, slices.DeleteFunc(slices.Clone(p.Stacks), func(s addrs.StackRef) bool { return slices.Contains(stacks, s) })...)
		if p.Step.StepType != spec.DestroyType {
			r.Command = runlog.CommandDeploy
		}
	}
	if len(plans) == 0 {
		r.Command = audit.RolloutStep
		stacks = stackRefsOf(t.order.Targets())
	}

	r.Audit = t.auditOf(stacks)
	if len(plans) > 0 && plans[0].Version != "" {
		r.Audit.Revert = t.auditOfRevert(Work{Returning: true, Version: plans[0].Version})
		r.Audit.Assembly = ""
		r.Audit.Commit = ""
		r.Audit.Subject = ""
	}

	review, err := t.reviewOf(ctx, decided, stacks)
	r.Audit.Reviews = []runlog.Review{review}
	r.Why = diag.Diagnostic{
		Severity: diag.Error, Code: codes.Rejected, Summary: "the rollout's step was rejected by " + cmp.Or(audit.Reviewer(review), review.Name),
		Detail: review.Comment,
	}
	return r, err
}
