package durable

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/announce"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Each deploy and destroy of a step is reviewed before its run is submitted. The review takes the plan that an approver has seen, or else
// makes the step's own plan. It names the data at risk, and requests an approval if a plan that nobody has seen reaches the step's level
// or has a loss (consent.go).
//
// A job with a level is bound to its plan, even if that needed no approval. A job without a level is bound only if an approver has seen it.
// The review is part of the call that runs the jobs. It adds no call to the replay log, and so works with the program of every release.

// namesPerWarning keeps a warning about data at risk within the length of an event.
const namesPerWarning = 8

// review reviews the jobs of the current call, and binds them to their plans. It stores the failure of a job that must not run. While it
// plans or waits for an approval, the error is a *step.
func (t *turn) review(ctx context.Context, jobs []job) error {
	if t.order.Legacy { // Release 0.2.0 had no levels, and its replay log has room for only one job of a call.
		return nil
	}
	unstarted := slices.DeleteFunc(slices.Clone(jobs), func(j job) bool {
		p := t.begun(j.key)
		return p != nil && (p.Run != "" || p.Done)
	})
	err := t.reviewUnstarted(ctx, unstarted)
	if failed, ok := errors.AsType[*spec.Failure](err); ok {
		// The call goes on, because it still has to record the results of the jobs that have started.
		for _, j := range unstarted {
			t.fail(j, failed)
		}
	} else if err != nil {
		return err
	}
	for i, j := range jobs {
		switch p := t.reviewedPlan(j); {
		case p == nil:
		case p.Failure == nil && (j.work.Level != "" || p.Reply != ""):
			jobs[i].approved = new(*p)
		default:
			jobs[i].reviewed = new(*p)
		}
	}
	return nil
}

func (t *turn) reviewUnstarted(ctx context.Context, jobs []job) error {
	if t.summary.Approval != nil {
		return t.awaitStepApproval(ctx)
	}
	if err := t.makeOwnPlans(ctx, jobs); err != nil {
		return err
	}
	environments := map[question][]string{}
	for _, j := range jobs {
		asks, err := t.judge(ctx, j)
		if failed, ok := errors.AsType[*spec.Failure](err); ok {
			t.fail(j, failed)
		} else if err != nil {
			return err
		} else if asks != noQuestion {
			environments[asks] = append(environments[asks], j.work.Environment())
		}
	}
	if len(environments) == 0 {
		return nil
	}
	request := t.currentStep()
	request.Reply = fmt.Sprint(stepReply, len(t.j.Events))
	request.Reason = reasonOf(jobs[0].work, environments)
	request.Resource = "organizations/" + t.order.Organization + "/rollouts/" + t.order.PublicID()
	for _, i := range request.Position {
		request.Resource += fmt.Sprint("/steps/", i)
	}
	// The approval releases all environments that wait for it, so the approver gets all their plans.
	for _, j := range jobs {
		if p := t.reviewedPlan(j); p.Reply == "" && p.Failure == nil {
			p.Reply = request.Reply
		}
	}
	t.requestApproval(request)
	return t.awaitStepApproval(ctx)
}

// question is the reason why a job needs an approval.
type question int

const (
	noQuestion question = iota
	aboutLevel
	aboutLoss
	aboutHold
)

// reasonOf tells the approver why a step waits in each of some environments.
func reasonOf(w Work, environments map[question][]string) string {
	var sentences []string
	if names := environments[aboutLevel]; len(names) > 0 {
		sentences = append(sentences, fmt.Sprintf("The %s in %s reaches the level %s.", w.Command, strings.Join(names, ", "), w.Level))
	}
	if names := environments[aboutLoss]; len(names) > 0 {
		sentences = append(sentences, fmt.Sprintf("The %s in %s would lose data.", w.Command, strings.Join(names, ", ")))
	}
	if names := environments[aboutHold]; len(names) > 0 {
		sentences = append(sentences, fmt.Sprintf("The %s in %s would change a stack that has been reverted.", w.Command, strings.Join(names, ", ")))
	}
	return strings.Join(sentences, " ")
}

// currentStep returns the step in progress. It has an empty position if a driver makes its call outside a step.
func (t *turn) currentStep() rollout.Data {
	return *cmp.Or(t.summary.Step, &rollout.Data{Position: []int{}})
}

// reviewedPlan returns the plan by which a job is judged, or nil if it has not been made yet.
func (t *turn) reviewedPlan(j job) *stepPlan {
	if j.approved != nil {
		return t.planOf(j.approved.Key)
	}
	return t.planOf(t.ownPreview(j).key)
}

// ownPreview returns the job that makes the step's own plan for j. A destroy step makes one call for each stack, but has one plan for all,
// so that it asks before it destroys the first. A driver's step has a plan for each call, because nothing says which calls will follow.
func (t *turn) ownPreview(j job) preview {
	at := t.currentStep()
	at.Environment = j.work.Environment()
	key := "own" + planKey(at.Position, at.Environment)
	w := j.work
	switch at.StepType {
	case spec.DeployType:
	case spec.DestroyType:
		for _, s := range t.order.Steps() {
			if !slices.Equal(s.Position, at.Position) {
				continue
			}
			if all, err := t.order.Services(at.Environment, s.Services); err == nil { // The step has been validated.
				w.Targets = all
			}
		}
	default:
		key += fmt.Sprint("\n", len(t.j.Entries))
	}
	w = w.Preview()
	w.Options.Lenient = w.Level == ""  // Nobody is asked to approve what would be refused.
	w.Options.Outline = mayAsk(j.work) // The plan records its input values for the run that is bound to it.
	return preview{job: job{key: key, work: w, preview: true}, step: at, own: w.Targets, once: true}
}

// mayAsk reports whether a step's own plan can lead to an approval request.
func mayAsk(w Work) bool { return w.Level != "" || w.Command == runlog.CommandDeploy }

// makeOwnPlans plans the jobs that no approval covers, unless they have a plan that still holds.
func (t *turn) makeOwnPlans(ctx context.Context, jobs []job) error {
	var previews []preview
	for _, j := range jobs {
		if j.approved != nil {
			continue
		}
		p := t.ownPreview(j)
		if made := t.planOf(p.key); made != nil {
			outdated, err := t.isOutdated(ctx, j, made)
			if err != nil {
				return err
			}
			if !outdated {
				continue
			}
			t.j.Plans = slices.DeleteFunc(t.j.Plans, func(old stepPlan) bool { return old.Key == p.key })
			t.j.Pending.Jobs = slices.DeleteFunc(t.j.Pending.Jobs, func(old *jobRecord) bool { return old.Key == p.key })
		}
		previews = append(previews, p)
	}
	if len(previews) == 0 {
		return nil
	}
	t.j.Plans = slices.DeleteFunc(t.j.Plans, func(p stepPlan) bool { return slices.Compare(p.Step.Position, t.currentStep().Position) < 0 })
	if err := t.makePlans(ctx, previews, ""); err != nil {
		return err
	}
	return t.makeOwnPlans(ctx, jobs) // A stack may have changed while it was planned.
}

// isOutdated reports whether an older rollout has changed a job's stacks since a plan that no approver has seen. The job is then planned
// and judged again, because a newer rollout waits for an older one instead of failing.
func (t *turn) isOutdated(ctx context.Context, j job, made *stepPlan) (bool, error) {
	if !mayAsk(j.work) || made.Reply != "" || made.Failure != nil {
		return false, nil
	}
	if _, err := t.startingStates(ctx, j); err != nil { // If the rollout is stale, the job fails with any plan.
		return false, unlessFailure(err)
	}
	j.approved = made
	_, err := t.startingStates(ctx, j)
	return err != nil, unlessFailure(err)
}

// judge names the data that a job's plan puts at risk, and says why the job needs an approval, if it does. It judges each plan once. The
// error is a *spec.Failure if the job must not run.
func (t *turn) judge(ctx context.Context, j job) (question, error) {
	p := t.reviewedPlan(j)
	w := j.work
	if p.Failure != nil && w.Level != "" {
		return noQuestion, p.Failure
	}
	if p.Judged {
		return noQuestion, nil
	}
	p.Judged = true
	if p.Failure != nil {
		t.j.Code = "" // The code belongs to the failure of the plan, which does not fail the step.
		t.warn("it is not known whether the %s in %s puts data at risk, because its plan has failed", w.Command, w.Environment())
		return noQuestion, nil
	}
	shown, err := t.show(ctx, *p)
	if err != nil {
		return noQuestion, err
	}
	for clauses := range slices.Chunk(plancheck.DataAtRisk(shown.Stacks), namesPerWarning) {
		t.warn("the %s in %s puts data at risk: %s", w.Command, w.Environment(), strings.Join(clauses, ", "))
	}
	t.listAllowed(w, shown.Stacks)
	if p.Reply != "" {
		return noQuestion, nil
	}

	asks := aboutLevel
	if w.Level == "" || !plancheck.Reaches(w.Level, plancheck.Unallowed(w.Level, shown.Stacks, w.Options.AllowChange)) {
		if asks, err = t.judgeLosses(ctx, w, *p, shown.Stacks); asks == noQuestion {
			return noQuestion, err
		}
	}
	_, err = t.startingStates(ctx, j) // A stale rollout fails without asking.
	return asks, err
}

// awaitStepApproval returns nil once the open approval request of a step has been approved, and a *spec.Failure if it never will be.
func (t *turn) awaitStepApproval(ctx context.Context) error {
	if stop, err := t.Stopped(ctx, t.order.ID); err != nil || stop != nil {
		return cmp.Or[error](err, stop)
	}
	request := *t.summary.Approval
	switch d, err := t.decision(ctx); {
	case err != nil:
		return err
	case d.Result == expired:
		return spec.Failf("approval_unavailable", "nobody has approved the step within %d seconds", t.order.ApprovalTimeout)
	case d.Result != spec.Approve:
		return spec.Failf(announce.ReasonRejected, "%s has rejected the step", approverOf(d))
	default:
		return t.checkConfirmed(ctx, request, d)
	}
}

// fail ends a job without a run.
func (t *turn) fail(j job, why *spec.Failure) {
	t.noteRefusedJob(j, "", why)
	p := t.progress(j.key)
	p.Done = true
	p.Failure = why
}
