package planner

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Unapproved is the error of Run for a plan that needs an approval which the run does not have.
type Unapproved struct {
	// Views has the plan to approve.
	Views runstore.PlanViews
}

func (*Unapproved) Error() string { return "the plan needs an approval" }

// checkApproved is checkShown under an admission rule's approval. A stack that an approver has seen is held to the plan that was
// approved. Any other stack is judged by the rule again, and the error is *Unapproved if it needs an approval now. A deploy that changes
// nothing needs none.
func (c *planning) checkApproved(ctx context.Context) (diag.Diagnostics, error) {
	req := c.req
	p := c.plan
	s := req.Stacks[0]
	if s.Approval == nil {
		return c.checkShown(ctx, req, p)
	}
	approvedIn, err := c.approvalOf(ctx, req)
	switch {
	case err != nil:
		return nil, err
	case approvedIn == req.RunID:
		req.PlanRun = approvedIn
	case approvedIn != "":
		req.ShownIn = approvedIn
	}
	req.Unreviewed = req.Unreviewed && approvedIn == ""
	refused, err := c.checkShown(ctx, req, p)
	view := p.View
	view.Changes = slices.DeleteFunc(slices.Clone(view.Changes), func(c diff.Change) bool { return slices.Contains(p.ownLeftovers, c.Leftover) })
	if err != nil || approvedIn != "" || !approval.IsDue(*s.Approval, []plan.StackView{view}) {
		return refused, err
	}
	why := p.pendingWork(s)
	if refused.HasErrors() && (why == "" || s.ExpectedState != nil) { // a rollout's own approvers have seen another plan
		return refused, nil
	}
	unapproved := &Unapproved{Views: ViewsToStore(req, []*Stack{p})}
	unapproved.Views.Warnings = p.diags
	if !p.showsChanges() {
		unapproved.Views.Warnings = append(slices.Clone(p.diags), hiddenChange(s, cmp.Or(why, "the deploy would write its state")))
	}
	if why == "" {
		p.file.IfItWrites = unapproved
		p.file.Paths = nil
		return nil, nil
	}
	if changed, err := c.CheckBases(ctx, req, unapproved.Views); err != nil || changed != nil {
		return changed, err
	}
	return nil, unapproved
}

// approvalOf returns the run whose approval covers a stack's run, or "". That is its deployment, the run itself, or for a deferred
// cleanup the stack's first run.
func (planner Planner) approvalOf(ctx context.Context, req request.Request) (string, error) {
	s := req.Stacks[0]
	outermost := s.StackRef
	outermost.Name = state.OutermostStack(s.Name)
	runIDs := []string{req.VaultRun(), req.RunID}
	if req.Cleanup {
		runIDs = append(runIDs, runstore.ChildRunID(req.SaltedRoot(), s.Name, s.StackRef))
	}
	approves := func(r runlog.Review) bool { return r.Approved && slices.Contains(r.Stacks, outermost) }
	for _, id := range runIDs {
		asked, err := approval.Read(ctx, planner.Objects, id)
		if err != nil && !errors.Is(err, approval.ErrAbsent) {
			return "", err
		}
		if slices.Contains(asked.Stacks, outermost) && slices.ContainsFunc(asked.Reviews, approves) {
			return id, nil
		}
	}
	return "", nil
}

// noteLiftedLimits adds to the plan of a stack's deletion the Deny statements that end with it, if the stack's admission rule asks about
// them. A deploy that removes the same resources shows them too.
func (p *Stack) noteLiftedLimits(s request.Stack) {
	if s.Approval != nil && s.Approval.Broadening {
		p.View.Broadened = diff.Broadened(p.View.Changes, p.current, nil)
	}
}
