package durable

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	rule "github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/revert"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/announce"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// planConcurrency is the maximum number of plans that are computed concurrently for an approval request.
const planConcurrency = 10

func planKey(position []int, environment string) string { return fmt.Sprint(position, environment) }

// planOf returns the plan with the given key, or nil if there is none.
func (t *turn) planOf(key string) *stepPlan {
	if i := slices.IndexFunc(t.j.Plans, func(p stepPlan) bool { return p.Key == key }); i >= 0 {
		return &t.j.Plans[i]
	}
	return nil
}

// preview is a job that computes a plan for approvers. The field "own" lists the stacks that the approvers review. The job may plan
// additional stacks, because the reviewed stacks may import values from them.
type preview struct {
	job
	step rollout.Data
	own  []spec.Target
	// once is true if the plan is not repeated to tell its errors from its warnings, unless somebody would be asked about its losses.
	once bool
}

// approvedPlan returns the approved plan that w, a part of the current step, must follow. It returns nil if no approval covers the step.
//
// If the step could not be planned when the approval was requested, approvedPlan plans it now. No approver has seen the new plan, so
// approvedPlan fails if the plan deletes or replaces anything.
func (t *turn) approvedPlan(ctx context.Context, w Work) (*stepPlan, error) {
	key := planKey(t.summary.Step.Position, w.Environment())
	if p := t.planOf(key); p == nil || p.Reply != "" && p.Failure == nil {
		return p, nil
	} else if p.Reply != "" {
		w.Targets = slices.DeleteFunc(t.order.Targets(), func(target spec.Target) bool {
			return target.Environment != p.Step.Environment || !slices.Contains(p.Stacks, target.Place)
		})
		if err := t.makePlans(ctx, []preview{{job: job{key: key, work: w.Preview(), preview: true}, step: p.Step, own: w.Targets}}, ""); err != nil {
			return nil, err
		}
	}
	p := t.planOf(key)
	if p.Failure != nil {
		return nil, p.Failure
	}
	shown, err := t.show(ctx, *p)
	if err == nil && planrisk.Of(shown.Stacks).MayDestroy() {
		return nil, t.freshness().stale(false, "the changes in %s were not known at the approval, and they delete or replace resources", w.Environment())
	}
	return p, err
}

// planCoveredSteps plans the deploy and destroy steps that an approval request covers. While planning is in progress, the error is a *step for
// the state machine. If a deploy or destroy is certain to fail, the error is a *spec.Failure.
func (t *turn) planCoveredSteps(ctx context.Context, request rollout.Data) error {
	var previews []preview
	earlier := map[string][]spec.Target{}
	moves := map[string][]revert.Move{}
	released := t.order.ReleasedBy(request)
	for _, s := range released {
		command, changes := map[string]runlog.Command{spec.DeployType: runlog.CommandDeploy, spec.DestroyType: runlog.CommandDestroy}[s.Type]
		for _, environment := range s.Environments {
			own, err := t.order.Services(environment, s.Services)
			if !changes || err != nil {
				// Skip a step that changes no stack, or is invalid. A policy can request an approval before the steps are validated, and
				// that validation reports the error later.
				continue
			}
			// A stack may import a value from a stack that an earlier step will deploy, but has not deployed yet. This step's plan
			// therefore also includes the stacks of the earlier steps in the same environment.
			key := string(command) + "/" + environment
			earlier[key] = append(earlier[key], slices.DeleteFunc(slices.Clone(own), func(t spec.Target) bool { return has(earlier[key], t.Place) })...)
			if w, err := newWork(t.order, command, slices.Clone(earlier[key]), s.Options); err == nil {
				moves[key] = append(moves[key], w.Moves...)
				w.Moves = slices.Clone(moves[key])
				// Make the plan record its operations and its input values, so that the later deploy fails if one of those values has changed.
				w.Options.Outline = true
				previews = append(previews, preview{
					job:  job{key: planKey(s.Position, environment), work: w.Preview(), preview: true},
					step: rollout.Data{Position: s.Position, Stage: s.Stage, StepType: s.Type, Environment: environment}, own: own,
				})
			}
		}
	}
	if err := t.makePlans(ctx, previews, request.Reply); err != nil {
		return err
	}
	for _, p := range previews {
		if err := t.checkNotBlocked(ctx, released, p); err != nil {
			return err
		}
	}
	t.j.Plans = slices.DeleteFunc(t.j.Plans, func(p stepPlan) bool { return slices.Compare(p.Step.Position, request.Position) < 0 })
	return nil
}

// checkNotBlocked returns a *spec.Failure if the plan of a step shows that the step is certain to be rejected. That is not certain if an
// earlier step could remove the cause first. The parameter "released" lists the steps that wait for the same approval.
func (t *turn) checkNotBlocked(ctx context.Context, released []spec.Step, p preview) error {
	made := t.planOf(p.key)
	if made.Blocked == nil {
		return nil
	}
	before := slices.DeleteFunc(slices.Clone(released), func(s spec.Step) bool { return slices.Compare(s.Position, p.step.Position) >= 0 })
	if t.order.MayPrepare(before, p.own) {
		shown, err := t.show(ctx, *made)
		replacesData := slices.ContainsFunc(shown.Stacks, func(v plan.StackView) bool { return len(diff.StatefulReplacements(v.Changes)) > 0 })
		deployedBefore := slices.ContainsFunc(before, func(s spec.Step) bool { return slices.ContainsFunc(p.own, s.Covers) })
		if err != nil || !replacesData || deployedBefore || p.work.Options.ForceStatefulRecreation {
			return err
		}
	}
	return spec.Failf("plan_refused", "no approval was requested, because the %s in %s would fail: %s", p.work.Of, p.step.Environment, made.Blocked)
}

// strictJobs returns jobs that find out whether the warnings in the plans for approvers are really errors. Those plans are computed with
// Options.Lenient, which turns blocking errors into warnings. For each plan that has warnings, a job repeats the plan without that option.
// The job fails if the real run would be rejected.
func (t *turn) strictJobs(ctx context.Context, previews []preview) ([]job, error) {
	var jobs []job
	for _, p := range previews {
		done := t.progress(p.key)
		if done.Failure != nil || !p.work.Options.Lenient {
			continue
		}
		if p.once {
			views, err := t.Runs.PlanViews(ctx, done.Run)
			if err != nil {
				return nil, err
			}
			if len(planrisk.Unconsented(views)) == 0 {
				continue
			}
		}
		h, err := t.header(ctx, done.Run)
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(h.Diagnostics, func(d diag.Diagnostic) bool { return d.Code != codes.RevertDiffers }) {
			strict := p.job
			strict.key = strictKey(p.key)
			strict.work.Options.Lenient = false
			if p.work.Returning {
				views, err := t.Runs.PlanViews(ctx, done.Run)
				if err != nil {
					return nil, err
				}
				strict.work.Options.ForceStatefulRecreation = planrisk.NeedsForce(views)
			}
			jobs = append(jobs, strict)
		}
	}
	return jobs, nil
}

func strictKey(key string) string { return key + "\nstrict" }

// refusalOf returns the error with which a job of strictJobs was refused, or nil. An interrupted run says nothing about the plan.
func (t *turn) refusalOf(ctx context.Context, strict *jobRecord) (*spec.Failure, error) {
	if strict == nil || strict.Failure == nil {
		return nil, nil
	}
	if strict.Run != "" {
		if h, err := t.header(ctx, strict.Run); err != nil || h.Epoch > 0 {
			return nil, err
		}
	}
	return strict.Failure, nil
}

// makePlans computes the plans for an approval request, and adds them to the replay log. A failed plan is added with its failure, so the
// approver sees that the changes are unknown. Such a failure is normal if the changes depend on an earlier step that has not run yet.
func (t *turn) makePlans(ctx context.Context, previews []preview, reply string) error {
	var jobs []job
	for _, p := range previews {
		jobs = append(jobs, p.job)
	}
	limit := planConcurrency
	if t.order.Legacy {
		// Release 0.2.0 started this rollout. Its state machine may still be executing the rollout, and can run only one job at a time.
		limit = 1
	}
	if err := t.runJobs(ctx, jobs, limit); err != nil {
		return err
	}
	strict, err := t.strictJobs(ctx, previews)
	if err != nil {
		return err
	}
	if err := t.runJobs(ctx, strict, limit); err != nil {
		return err
	}
	if stop, err := t.Stopped(ctx, t.order.ID); err != nil || stop != nil {
		return cmp.Or[error](err, stop)
	}
	for _, p := range previews {
		done := t.progress(p.key)
		made := stepPlan{Key: p.key, Reply: reply, Step: p.step, Run: done.Run, Failure: done.Failure, States: done.States, MarksLosses: true}
		made.Stacks = stackRefsOf(p.own)
		made.Roles = t.rolesToAdvise(p.own)
		if made.Blocked, err = t.refusalOf(ctx, t.begun(strictKey(p.key))); err != nil {
			return err
		}
		if p.work.Returning {
			made.Version = p.work.Version
		}
		shown, err := t.show(ctx, made)
		if err != nil {
			return err
		}
		t.j.Plans = append(slices.DeleteFunc(t.j.Plans, func(old stepPlan) bool { return old.Key == p.key }), made)
		t.emit(eventlog.Event{Type: eventlog.Planned, Data: p.step, Run: made.Run, Version: made.Version, Message: shown.Summary})
	}
	return nil
}

// show loads the changes and the warnings of a stored plan, in the form in which they are shown to approvers. The changes
// include those of the stacks that the step prunes.
func (e *Engine) show(ctx context.Context, p stepPlan) (spec.Plan, error) {
	shown := spec.Plan{Step: p.Step, Version: p.Version, Run: p.Run, Stacks: []plan.StackView{}}
	for _, stack := range p.Stacks {
		if at := (announce.PlanLocation{Account: stack.Account, Region: stack.Region}); !slices.Contains(shown.Locations, at) {
			shown.Locations = append(shown.Locations, at)
		}
	}
	if p.Failure != nil {
		shown.Summary = "the changes are not known"
		shown.Error = p.Failure.Message
		shown.Advised = p.Failure.Advised
		return shown, nil
	}
	views, err := e.Runs.PlanViews(ctx, p.Run)
	if err != nil {
		return shown, err
	}
	stacks := slices.Clone(p.Stacks)
	for _, v := range views {
		if pruned := plan.StackOf(v); v.Pruned && v.Nested == nil && !slices.Contains(stacks, pruned) {
			stacks = append(stacks, pruned)
		}
	}
	for _, stack := range stacks {
		shown.Stacks = append(shown.Stacks, planrisk.Family(views, stack)...)
	}
	for i := range shown.Stacks {
		shown.Stacks[i].Outline = nil
	}
	h, err := e.header(ctx, p.Run)
	shown.Warnings = slices.DeleteFunc(slices.Clone(h.Diagnostics), func(d diag.Diagnostic) bool {
		return d.Stack != "" && !slices.ContainsFunc(stacks, func(s addrs.StackRef) bool { return s.Name == state.OutermostStack(d.Stack) })
	})
	for i, d := range shown.Warnings {
		if p.Version != "" && (d.Code == codes.DataLoss || d.Code == codes.IndexRebuilt) {
			shown.Warnings[i] = d.WithNext("Approving the revert accepts that.")
		} else if p.Version == "" {
			advice, _ := stepAdvice(d.NextText())
			shown.Warnings[i] = d.WithNext(inPlace(advice, p.Stacks, p.Roles, e.Runs.Plane))
		}
	}
	if p.Version != "" && p.Blocked != nil {
		shown.Error = p.Blocked.Message
		shown.Advised = p.Blocked.Advised
	}
	shown.Summary = plancheck.Summary(shown.Stacks)
	return shown, err
}

// showWithCommit is like the show method, but also returns the commit that the plan deploys, and where the rollout came from.
func (e *Engine) showWithCommit(ctx context.Context, o *spec.Order, p stepPlan) (spec.Plan, error) {
	shown, err := e.show(ctx, p)
	shown.SourceURL = o.Origin.SourceURL
	if err == nil && p.Version != "" && !spec.ValidID(p.Version) { // A plain deploy has made the version.
		if at := slices.IndexFunc(shown.Stacks, func(v plan.StackView) bool { return v.Revert != nil && v.Revert.Version == p.Version }); at >= 0 {
			shown.Commit = shown.Stacks[at].Revert.Commit
			shown.Subject = shown.Stacks[at].Revert.Subject
		}
		return shown, nil
	}
	if err == nil && p.Version != "" {
		o, err = e.Order(ctx, p.Version)
	}
	if err == nil {
		shown.Commit = o.Origin.Commit
		shown.Subject = audit.Subject(o.Origin.Commit, o.Origin.Subject) // Release 0.11.0 has stored it as it came.
	}
	return shown, err
}

// requestedIn returns the commit that a plan deploys. A destroy step deploys none.
func requestedIn(p spec.Plan) rule.Requested {
	if p.Step.StepType == spec.DestroyType {
		return rule.Requested{}
	}
	return rule.Requested{Revision: audit.Revision{Commit: p.Commit, SourceURL: p.SourceURL}, Revert: p.Version != ""}
}

// announce passes an approval request to Notify.
func (t *turn) announce(ctx context.Context, request eventlog.Event) error {
	notice := announce.Notice{
		Rollout: t.order.ID, Message: request.Data.Reason, Command: diag.Slipway("runs approve", t.order.ID).Line(), Caller: t.order.Caller,
		Until: request.Until, Plans: []announce.NoticePlan{}, Stacks: t.stacksIn(""),
	}
	for _, p := range t.j.Plans {
		if p.Reply != request.Data.Reply {
			continue
		}
		shown, err := t.showWithCommit(ctx, t.order, p)
		if err != nil {
			return err
		}
		notice.Plans = append(notice.Plans, announce.NoticePlan{
			Environment: p.Step.Environment, Locations: shown.Locations, Commit: shown.Commit, Subject: shown.Subject, Summary: shown.Summary,
		})
	}
	t.Notify(ctx, notice)
	return nil
}

// Plans returns the plans that an approver should review for a rollout's pending approval request. A plan is withheld if visible returns
// false for any of its stacks. For a rollout that has failed, it returns only why that can't be retried.
func (e *Engine) Plans(ctx context.Context, id string, visible func(addrs.StackRef) bool) (spec.Review, error) {
	request := spec.Review{Plans: []spec.Plan{}}
	o, err := e.Order(ctx, id)
	if err != nil {
		return request, err
	}
	j, summary, err := e.loadLog(ctx, id)
	hidden := slices.ContainsFunc(o.Targets(), func(t spec.Target) bool { return !visible(t.Place) })
	if err == nil && summary.Over() && summary.Failure != nil && !hidden {
		request.CannotRetry, err = e.cannotRetry(ctx, id)
	}
	if err != nil || summary.Approval == nil {
		return request, err
	}

	request.Reply = summary.Approval.Reply
	if request.Reply != eventlog.RevertReply || o.Revert != nil { // The message of a failed rollout says nothing about its revert.
		request.Message = o.Origin.Message
	}
	if request.Actions, err = e.actions(ctx, o, j, *summary.Approval, visible); err != nil {
		return request, err
	}
	if request.Reverted, err = e.revertedBeforeApproval(ctx, o, *summary.Approval); err != nil {
		return request, err
	}
	for _, p := range slices.DeleteFunc(j.Plans, func(p stepPlan) bool { return p.Reply != request.Reply }) {
		shown, err := e.showWithCommit(ctx, o, p)
		if err != nil {
			return request, err
		}
		prunesHidden := slices.ContainsFunc(shown.Stacks, func(v plan.StackView) bool { return v.Pruned && v.Nested == nil && !visible(plan.StackOf(v)) })
		if prunesHidden || slices.ContainsFunc(p.Stacks, func(s addrs.StackRef) bool { return !visible(s) }) {
			shown.Stacks = []plan.StackView{}
			shown.Withheld = true
		} else {
			shown.Running = rule.ReadRunning(ctx, deployed.Store{States: e.states()}, p.Stacks, requestedIn(shown))
		}
		if p.Step.StepType == spec.DestroyType && slices.ContainsFunc(request.Plans, func(earlier spec.Plan) bool {
			return earlier.Step.StepType == spec.DeployType && earlier.Step.Environment == p.Step.Environment
		}) {
			shown.Warnings = append(shown.Warnings, diag.Diagnostic{
				Severity: diag.Warning, Code: "plan_incomplete",
				Summary: "this step also deletes what the earlier steps create in its stacks",
			})
		}
		for _, stack := range p.Stacks {
			approved := &p
			if p.Failure != nil {
				approved = nil
			}
			_, err := freshness{Engine: e, order: o, j: j, inReview: true}.check(ctx, stack, approved)
			if stale, ok := errors.AsType[*spec.Failure](err); ok {
				shown.Stale = append(shown.Stale, stale.Message)
				shown.Advised = shown.Advised.And(stale.Advised)
			} else if err != nil {
				return request, err
			}
		}
		request.Plans = append(request.Plans, shown)
	}
	return request, nil
}
