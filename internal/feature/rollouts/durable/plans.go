package durable

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/feature/planrisk"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/builtin"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/eventlog"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/journal"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/review"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/spec"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// plansAtOnce is how many plans for an approval are made at the same time.
const plansAtOnce = 10

func planKey(position []int, environment string) string { return fmt.Sprint(position, environment) }

// planOf returns the plan with a key, or nil.
func (t *turn) planOf(key string) *journal.Plan {
	if i := slices.IndexFunc(t.j.Plans, func(p journal.Plan) bool { return p.Key == key }); i >= 0 {
		return &t.j.Plans[i]
	}
	return nil
}

// preview is a plan to make. own are the stacks that it is about; the job may have others, which they read from.
type preview struct {
	job
	step rollout.Data
	own  []spec.Target
}

// approvedPlan returns the plan that some work of the current step is bound to, or nil if no approval has released the step.
//
// If the step could not be planned for the approval, approvedPlan plans it now. It fails if that plan deletes or replaces anything, because
// nobody has seen it.
func (t *turn) approvedPlan(ctx context.Context, w builtin.Work) (*journal.Plan, error) {
	key := planKey(t.summary.Step.Position, w.Environment())
	if p := t.planOf(key); p == nil || p.Reply != "" && p.Failure == nil {
		return p, nil
	} else if p.Reply != "" {
		w.Targets = slices.DeleteFunc(t.order.Targets(), func(target spec.Target) bool {
			return target.Environment != p.Step.Environment || !slices.Contains(p.Stacks, target.Place)
		})
		if err := t.makePlans(ctx, []preview{{job{key: key, work: w.Preview(), preview: true}, p.Step, w.Targets}}, ""); err != nil {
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

// planReleased plans the deploy and destroy steps that an approval request would release. It returns a *step until the plans are made.
func (t *turn) planReleased(ctx context.Context, request rollout.Data) error {
	var previews []preview
	earlier := map[string][]spec.Target{}
	for _, s := range t.order.ReleasedBy(request) {
		command, changes := map[string]runlog.Command{spec.DeployType: runlog.CommandDeploy, spec.DestroyType: runlog.CommandDestroy}[s.Type]
		for _, environment := range s.Environments {
			own, err := t.order.Services(environment, s.Services)
			if !changes || err != nil {
				continue // the checks of the flow report the error. A policy can ask for an approval before them.
			}
			// A stack may import from one that an earlier step has yet to deploy, so the plan includes those.
			key := string(command) + "/" + environment
			earlier[key] = append(earlier[key], slices.DeleteFunc(slices.Clone(own), func(t spec.Target) bool { return has(earlier[key], t.Place) })...)
			if w, err := builtin.NewWork(t.order, command, slices.Clone(earlier[key]), s.Options); err == nil {
				// With an outline, the deploy also fails if a value that it reads has changed. An earlier step may be meant to change one.
				w.Options.Outline = len(w.Targets) == len(own)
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
	t.j.Plans = slices.DeleteFunc(t.j.Plans, func(p journal.Plan) bool { return slices.Compare(p.Step.Position, request.Position) < 0 })
	return nil
}

// makePlans runs plans, and adds them to the journal under an approval request. A plan that fails is added with its failure: the approver
// then sees that the changes are unknown, which they may well be until an earlier step has run.
func (t *turn) makePlans(ctx context.Context, previews []preview, reply string) error {
	var jobs []job
	for _, p := range previews {
		jobs = append(jobs, p.job)
	}
	limit := plansAtOnce
	if t.order.Start == nil {
		limit = 1 // its execution may follow the state machine of release 0.2.0, which runs one deployment at a time
	}
	if err := t.runJobs(ctx, jobs, limit); err != nil {
		return err
	}
	if stop, err := t.Stopped(ctx, t.order.ID); err != nil || stop != nil {
		return cmp.Or[error](err, stop)
	}
	for _, p := range previews {
		done := t.progress(p.key)
		made := journal.Plan{Key: p.key, Reply: reply, Step: p.step, Run: done.Run, Failure: done.Failure, States: done.States}
		for _, target := range p.own {
			made.Stacks = append(made.Stacks, target.Place)
		}
		if p.work.Returning {
			made.Version = p.work.Version
		}
		shown, err := t.show(ctx, made)
		if err != nil {
			return err
		}
		t.j.Plans = append(slices.DeleteFunc(t.j.Plans, func(old journal.Plan) bool { return old.Key == p.key }), made)
		t.emit(eventlog.Event{Type: eventlog.Planned, Data: p.step, Run: made.Run, Version: made.Version, Message: shown.Summary})
	}
	return nil
}

// show reads the changes and the warnings of a plan.
func (e *Engine) show(ctx context.Context, p journal.Plan) (review.Plan, error) {
	shown := review.Plan{Step: p.Step, Version: p.Version, Run: p.Run, Stacks: []plan.StackView{}}
	if p.Failure != nil {
		shown.Summary, shown.Error = "the changes are not known", p.Failure.Message
		return shown, nil
	}
	views, err := e.Runs.PlanViews(ctx, p.Run)
	if err != nil {
		return shown, err
	}
	for _, stack := range p.Stacks {
		shown.Stacks = append(shown.Stacks, planrisk.Family(views, stack)...)
	}
	for i := range shown.Stacks {
		shown.Stacks[i].Outline = nil
	}
	h, err := e.header(ctx, p.Run)
	shown.Warnings = slices.DeleteFunc(slices.Clone(h.Diagnostics), func(d diag.Diagnostic) bool {
		return d.Stack != "" && !slices.ContainsFunc(p.Stacks, func(s runlog.StackRef) bool { return s.Name == state.OutermostStack(d.Stack) })
	})
	for i, d := range shown.Warnings {
		if p.Version != "" && strings.Contains(d.Next, "--force-stateful-recreation") {
			shown.Warnings[i].Next = "Approving the revert accepts that."
		}
	}
	shown.Summary = review.Summarize(shown.Stacks)
	return shown, err
}

// Plans returns the plans of the approval that a rollout waits for. It withholds those with a stack that visible does not accept.
func (e *Engine) Plans(ctx context.Context, id string, visible func(runlog.StackRef) bool) (review.Request, error) {
	request := review.Request{Plans: []review.Plan{}}
	o, err := e.Order(ctx, id)
	if err != nil {
		return request, err
	}
	j, summary, err := e.journal(ctx, id)
	if err != nil || summary.Approval == nil {
		return request, err
	}
	request.Reply = summary.Approval.Reply
	for _, p := range slices.DeleteFunc(j.Plans, func(p journal.Plan) bool { return p.Reply != request.Reply }) {
		shown, err := e.show(ctx, p)
		if err != nil {
			return request, err
		}
		if slices.ContainsFunc(p.Stacks, func(s runlog.StackRef) bool { return !visible(s) }) {
			shown.Stacks, shown.Withheld = []plan.StackView{}, true
		}
		if p.Step.StepType == spec.DestroyType && slices.ContainsFunc(request.Plans, func(earlier review.Plan) bool {
			return earlier.Step.StepType == spec.DeployType && earlier.Step.Environment == p.Step.Environment
		}) {
			shown.Warnings = append(shown.Warnings, diag.Diagnostic{Severity: diag.Warning, Summary: "this step also deletes what the earlier steps create in its stacks"})
		}
		for _, stack := range p.Stacks {
			approved := &p
			if p.Failure != nil {
				approved = nil
			}
			_, err := freshness{e, o, j}.check(ctx, stack, approved)
			if stale, ok := errors.AsType[*spec.Failure](err); ok {
				shown.Stale = append(shown.Stale, stale.Message)
			} else if err != nil {
				return request, err
			}
		}
		request.Plans = append(request.Plans, shown)
	}
	return request, nil
}
