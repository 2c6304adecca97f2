package run

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/planfile"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// maxNamedStacks limits how many stacks the message of an approval request names.
const maxNamedStacks = 20

// approvePlans requests the approval of a deployment's plans. Once they are approved, it checks that they are still the same. The runs of
// the stacks are bound to the stored plans even if those need no approval, because other plans might.
func (e *Engine) approvePlans(ctx context.Context, h *runlog.Header, req request.Request, plans []*planner.Stack) (*step.Step, error) {
	now := planner.ViewsToStore(req, plans)
	if changed, err := e.planner().CheckBases(ctx, req, now); err != nil {
		return nil, err
	} else if changed != nil {
		return e.refuseAtGate(ctx, *h, changed)
	}
	first := now
	var err error
	if first.Warnings, err = e.withShownWarnings(ctx, req, h.Diagnostics); err != nil {
		return nil, err
	}
	if err := runstore.PutOnce(ctx, e.Objects, runstore.ViewsKey(h.RunID), &first); err != nil {
		return nil, err
	}
	idle := planner.IdleStacks(req, plans)
	asked := e.newApproval(req, func(s request.Stack) bool {
		return !idle[s.ID()] && approval.IsDue(*s.Approval, planrisk.Family(first.Views, s.StackRef))
	})
	asked.Plans = slices.Concat(first.Views, planner.ViewsOfSources(req.Moves.Sources, first.Views))
	asked.Warnings = first.Warnings
	if why := (planfile.File{Plan: first.Views}).CheckFresh(now.Views); why != nil {
		return e.refuseAtGate(ctx, *h, stale(diag.From(why)))
	}
	if !maps.Equal(first.Bindings, now.Bindings) {
		return e.refuseAtGate(ctx, *h, stale(diag.Errorf("the plan is stale",
			"the rollback journal or the result of a macro has changed").WithCode(codes.StalePlan)))
	}
	stored, err := approval.Create(ctx, e.Objects, h.RunID, asked)
	if err != nil {
		return nil, err
	}
	requested := collections.Set(stored.Stacks)
	if i := slices.IndexFunc(asked.Stacks, func(s addrs.StackRef) bool { return !requested[s] }); i >= 0 {
		return e.refuseAtGate(ctx, *h, stale(diag.Errorf("the plan is stale",
			"stack "+asked.Stacks[i].Name+" had nothing to do, and now needs an approval").WithCode(codes.StalePlan)))
	}
	if mayTakeTurns(*h) && approval.AwaitsFirstReview(stored, e.Clock.Now()) {
		e.wakeFollowers(ctx, *h) // They may supersede it now.
	}
	return e.awaitApproval(ctx, h, req, stored)
}

// withShownWarnings adds the warnings of a deployment to those of its plan run, because the deployment does not repeat all checks.
func (e *Engine) withShownWarnings(ctx context.Context, req request.Request, own diag.Diagnostics) (diag.Diagnostics, error) {
	var shown runstore.PlanViews
	if req.PlanRun != "" {
		if err := runstore.Get(ctx, e.Objects, runstore.ViewsKey(req.PlanRun), &shown); err != nil && !runstore.IsAbsent(err) {
			return nil, err
		}
	}
	seen := map[diag.Key]bool{}
	return slices.DeleteFunc(slices.Concat(shown.Warnings, own), func(d diag.Diagnostic) bool {
		repeated := seen[d.Key()]
		seen[d.Key()] = true
		return repeated
	}), nil
}

// approveTask is approvePlans for a task, whose plan is the report of a dry run. The engine can't tell whether that is destructive, so
// every rule with an approval demands it.
func (e *Engine) approveTask(ctx context.Context, h *runlog.Header, req request.Request) (held *step.Step, seen map[string]string, err error) {
	asked, err := approval.Read(ctx, e.Objects, h.RunID)
	if errors.Is(err, approval.ErrAbsent) {
		asked = e.newApproval(req, func(request.Stack) bool { return true })
		if asked.Task, asked.Warnings, held, err = e.previewTask(ctx, *h, "requested"); held != nil || err != nil {
			return held, nil, err
		}
		asked, err = approval.Create(ctx, e.Objects, h.RunID, asked)
	}
	if err != nil {
		return nil, nil, err
	}
	if held, err = e.awaitApproval(ctx, h, req, asked); held != nil || err != nil {
		return held, nil, err
	}
	now, _, held, err := e.previewTask(ctx, *h, "approved")
	if held == nil && err == nil && (!bytes.Equal(now.Body, asked.Task.Body) || !maps.Equal(now.Seen, asked.Task.Seen)) {
		held, err = e.refuseAtGate(ctx, *h, stale(diag.Errorf("the plan is stale",
			"the state or a resource has changed since the approval was requested").WithCode(codes.StalePlan)))
	}
	return held, asked.Task.Seen, err
}

// previewTask takes a turn of a task's dry run. It returns a step if that needs another turn or has failed.
func (e *Engine) previewTask(ctx context.Context, h runlog.Header, name string) (_ request.TaskReport, warnings diag.Diagnostics, _ *step.Step, _ error) {
	p, err := e.taskRunner().Preview(ctx, h, e.Commands.Kind(h.Command), name)
	if err == nil && p.Problems.HasErrors() {
		p.Again, err = e.refuseAtGate(ctx, h, p.Problems)
	}
	return p.Report, p.Problems, p.Again, err
}

// newApproval returns a request for those stacks whose rule demands an approval and that need it.
func (e *Engine) newApproval(req request.Request, needs func(request.Stack) bool) approval.Request {
	var asked approval.Request
	now := e.Clock.Now().UTC().Truncate(time.Second)
	for _, s := range slices.Concat(req.Stacks, req.Moves.Sources) {
		if s.Approval == nil || !needs(s) {
			continue
		}
		asked.Stacks = append(asked.Stacks, s.StackRef)
		if end := now.Add(time.Duration(s.Approval.Seconds) * time.Second); asked.Expires.IsZero() || end.Before(asked.Expires) {
			asked.Expires = end
		}
	}
	return asked
}

// awaitApproval copies the reviews into the header. It returns nil if the run is approved, and otherwise the step that waits or ends it.
func (e *Engine) awaitApproval(ctx context.Context, h *runlog.Header, req request.Request, asked approval.Request) (*step.Step, error) {
	if err := e.supersedeOutdated(ctx, *h, req, &asked); err != nil {
		return nil, err
	}
	setReviews(h, asked)
	again := "Nothing was changed. Run the command again to request another approval."
	if h.Kind == runlog.KindStack {
		again = "This run has not changed the stack. Run the command again to request another approval."
	}
	var names []string
	for _, s := range asked.Unreviewed() {
		names = append(names, s.Name)
	}
	expires := asked.Expires.Format(time.RFC3339)
	now := e.Clock.Now()
	switch rejection := asked.Rejection(); {
	case asked.Successor != "":
		s, err := e.closeSuperseded(ctx, *h, "", asked.Successor)
		return &s, err
	case rejection != nil:
		return e.refuseAtGate(ctx, *h, diag.Diagnostics{{
			Severity: diag.Error, Code: codes.Rejected, Summary: "the run was rejected by " + audit.Reviewer(*rejection), Detail: rejection.Comment, Next: again,
		}})
	case len(names) == 0:
		return nil, nil
	case !asked.Pending(now):
		return e.refuseAtGate(ctx, *h, diag.Diagnostics{{
			Severity: diag.Error, Code: codes.ApprovalExpired, Summary: "the request for approval has expired",
			Detail: "nobody approved " + texts.FirstFew(names, maxNamedStacks) + " by " + expires, Next: again,
		}})
	}
	reason := diag.Sayf("the admission policy demands an approval for %s; an approver can run %s until %s",
		texts.FirstFew(names, maxNamedStacks), diag.Slipway("runs approve", h.RunID), expires)
	why := runlog.Waiting{For: runlog.ForApproval, Reason: reason.Plain, Advised: reason.Advised, ApprovalUntil: asked.Expires}
	if len(asked.Plans) > 0 {
		why.Changes = plancheck.Summary(asked.Plans)
	}
	if len(asked.Reviews) > 0 { // Another reason is reported again, which notifies the remaining approvers.
		approvers := collections.Map(asked.Reviews, audit.Reviewer)
		why.Reason += "; so far it is approved by " + texts.FirstFew(approvers, maxNamedStacks)
	}
	return e.waitAtGate(ctx, *h, req, why, asked.Expires.Sub(now))
}

// copyReviews copies the reviews into the header of a deployment that was approved by a call which died before it could store them there.
func (e *Engine) copyReviews(ctx context.Context, h *runlog.Header) error {
	if h.Audit == nil || h.Audit.Principal == "" {
		return nil
	}
	asked, err := approval.Read(ctx, e.Objects, h.RunID)
	if errors.Is(err, approval.ErrAbsent) {
		return nil
	}
	setReviews(h, asked)
	return err
}

// setReviews replaces the reviews of admission rules in a header. It keeps those of the run's rollout.
func setReviews(h *runlog.Header, asked approval.Request) {
	if h.Audit != nil {
		reviewed := *h.Audit
		ofRollout := slices.DeleteFunc(slices.Clone(reviewed.Reviews), func(r runlog.Review) bool { return r.Rollout == "" })
		reviewed.Reviews = slices.Concat(ofRollout, asked.Reviews)
		h.Audit = &reviewed
	}
}

// stale adds the next step to the diagnostics that explain why a plan is stale.
func stale(why diag.Diagnostics) diag.Diagnostics {
	for i := range why {
		why[i].Next = "Nothing was changed. Run the command again: a new plan needs a new approval."
	}
	return why.WithCode(codes.StalePlan)
}
