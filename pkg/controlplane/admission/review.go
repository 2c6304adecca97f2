package admission

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/freeze"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// review stores an approver's decision, if the submission contains one. It returns the approval request, filtered to the stacks and plans
// that this approver may review.
func (a *uploadAdmission) review(ctx context.Context, sub Submission) (approval.Request, error) {
	engine := a.admitter.Engine
	decision := *cmp.Or(sub.Decision, &approval.Decision{})
	if !slices.Contains([]string{"", approval.Approve, approval.Reject}, decision.Verdict) {
		return approval.Request{}, rejection("invalid_submission", "the submission can't be read", "its verdict is neither approve nor reject", "")
	}
	if len(decision.Comment) > approval.MaxComment {
		return approval.Request{}, rejection("invalid_submission", "the comment is too long", fmt.Sprintf("the limit is %d bytes", approval.MaxComment), "Shorten it.")
	}
	notWaiting := rejection("not_awaiting_approval", "run "+clip(sub.Run)+" is not waiting for approval",
		"it does not exist, needs none, has been decided, or has ended",
		diag.Slipway("runs list"), " shows the runs that wait.")
	req, err := a.admitter.requestOf(ctx, sub, notWaiting)
	// A command on several stacks has one parent run, and a child run for each stack. Root is the parent's ID. Check the policy against the
	// parent, because that is what the caller submitted.
	if err == nil && req.Root != "" {
		req, err = engine.Request(ctx, req.Root)
	}
	if err != nil {
		return approval.Request{}, err
	}
	h, err := engine.Log.Header(ctx, sub.Run)
	if err != nil {
		return approval.Request{}, fmt.Errorf("reading the header of run %s: %w", sub.Run, err)
	}
	var stale diag.Diagnostics
	var frozen *freeze.Match
	var mine, completed []addrs.StackRef
	asked, err := approval.Update(ctx, engine.Objects, engine.Clock, sub.Run, func(asked approval.Request) (_ []runlog.Review, err error) {
		if mine, completed, err = a.reviewable(req, asked); err != nil {
			return nil, err
		}
		if stale, err = engine.PrepareReview(ctx, h, &asked); err != nil {
			return nil, err
		}
		frozen = a.freezeOfWaiting(h, req, asked)
		review := runlog.Review{
			Approved: decision.Verdict == approval.Approve, Principal: a.uploadKey.who.Principal, Name: clip(sub.Caller),
			PrincipalARN: a.policy.ARNOf(a.uploadKey.who.Principal), At: engine.Clock.Now().UTC(), Comment: state.Printable(decision.Comment),
			Stacks: slices.DeleteFunc(asked.Unreviewed(), func(s addrs.StackRef) bool { return !slices.Contains(mine, s) }),
		}
		repeated := func(r runlog.Review) bool { return r.Principal == review.Principal && r.Approved == review.Approved }
		switch {
		case decision.Verdict != "" && slices.ContainsFunc(asked.Reviews, repeated):
			return nil, nil
		case asked.Successor != "":
			return nil, rejection("not_awaiting_approval", "run "+sub.Run+" is not waiting for approval",
				"it is superseded by run "+asked.Successor+", a newer deploy of all its stacks",
				"To see whether that run needs an approval, run ", diag.Slipway("runs show", asked.Successor), ".")
		case h.Result != "" || !asked.Pending(review.At):
			return nil, notWaiting
		case len(review.Stacks) == 0:
			return nil, rejection("not_awaiting_approval", "the stacks that you may review have been approved",
				"run "+sub.Run+" waits for the approvers of its other stacks",
				diag.Slipway("runs show", sub.Run), " shows who has approved it.")
		case decision.Verdict == "":
			return nil, nil
		case review.Approved && frozen != nil:
			return nil, approvalFrozen(diag.Error, sub.Run, frozen)
		case review.Approved && len(stale) > 0:
			return nil, staleRefusal(sub.Run, stale)
		case review.Approved && decision.Digest != "" && decision.Digest != digestOf(sub.Run, mine):
			return nil, rejection(codes.StalePlan, "the approval is not for the plan that you would approve now",
				"the admission policy has changed which stacks you may review",
				"Read the plan again, and then decide.")
		}
		if review.Approved {
			review.Stacks = slices.DeleteFunc(review.Stacks, func(s addrs.StackRef) bool { return !slices.Contains(completed, s) })
		}
		return []runlog.Review{review}, nil
	})
	if errors.Is(err, approval.ErrAbsent) {
		err = notWaiting
	}
	if err != nil {
		return approval.Request{}, err
	}
	var plans []plan.StackView
	for _, s := range mine {
		plans = append(plans, planrisk.Family(asked.Plans, s)...)
	}
	asked.Plans, asked.Task.Seen, asked.Digest = plans, nil, digestOf(sub.Run, mine)
	if len(asked.Task.Body) == 0 && !audit.PublishesOnly(req.Audit) {
		records := deployed.Store{States: stackstate.New(engine.States, engine.Log)}
		asked.Running = approval.ReadRunning(ctx, records, mine, approval.RequestedBy(req.Audit))
	}
	asked.Warnings = append(withoutFreezes(asked.Warnings), stale...)
	if decision.Verdict == "" {
		asked.Warnings = append(asked.Warnings, approvalFrozen(diag.Warning, sub.Run, frozen)...)
		asked.Actions = standing.OnlyReject(append(approvalFrozen(diag.Error, sub.Run, frozen), staleRefusal(sub.Run, stale)...))
	}
	return asked, nil
}

// digestOf returns a hash that identifies the planned changes shown to a reviewer. It hashes only the run ID and the stacks that the
// reviewer may see. That is enough, because a run's planned changes are never modified once they are stored.
func digestOf(runID string, stacks []addrs.StackRef) string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q %q", runID, stacks)))
}

// reviewable returns the stacks that the caller may review. It uses the current policy, so that an approver who has been removed from the
// policy can't approve runs that were already waiting. completed has those that need nobody else after this caller.
func (a *uploadAdmission) reviewable(req request.Request, asked approval.Request) (mine, completed []addrs.StackRef, err error) {
	from, _ := parseUploadKey(req.From) // an error can be ignored, because an invalid key yields a caller that no rule matches
	me := a.uploadKey.who.Principal
	why := "it needs no approval"
	for _, s := range asked.Stacks {
		ask := Ask{Who: from.who, Command: req.Command, Stack: s, Options: req.Options, Role: req.RoleAsked, Own: a.admitter.Account}
		if slices.ContainsFunc(req.Stacks, func(other request.Stack) bool { return other.StackRef == s && other.Part.Pruned }) {
			ask.Command = runlog.CommandDestroy
			ask.Pruned = true
		}
		due := a.policy.approvalsWithRevert(req, ask, planrisk.Family(asked.Plans, s))
		gives := func(who string) func(*Approval) bool {
			return func(needed *Approval) bool {
				return matches(needed.By, who) && !needed.isRequester(who, from.who.Principal)
			}
		}
		switch {
		case len(due) == 0:
			why = "the admission policy has changed since the run was admitted, so the run has to be cancelled and started again"
		case !slices.ContainsFunc(due, func(needed *Approval) bool { return matches(needed.By, me) }):
			why = "the admission policy does not name " + me + " as an approver of stack " + s.Name
		case !slices.ContainsFunc(due, gives(me)):
			why = "you requested it, or another session of your role did"
		default:
			mine = append(mine, s)
			for _, earlier := range asked.Reviews {
				due = slices.DeleteFunc(due, gives(earlier.Principal))
			}
			if len(slices.DeleteFunc(due, gives(me))) == 0 {
				completed = append(completed, s)
			}
		}
	}
	// A command that edits the state shows its changes as one document (asked.Task.Body), which can't be split by stack. The reviewer of such
	// a command must therefore be allowed to review all of its stacks.
	if len(mine) == 0 || len(asked.Task.Body) > 0 && len(mine) < len(asked.Stacks) {
		return nil, nil, rejection(codes.NotAdmitted, "you may not review run "+req.RunID, why, "Ask an approver whom the admission policy names.")
	}
	return mine, completed, nil
}

// staleRefusal returns the error for the approval of a run whose plan has the given warnings of staleness, or nil if there are none.
func staleRefusal(runID string, stale diag.Diagnostics) diag.Diagnostics {
	if len(stale) == 0 {
		return nil
	}
	return rejection(codes.StalePlan, "run "+runID+" can't be approved, because its plan is stale", stale[0].Summary,
		"Run ", diag.Slipway("runs reject", runID), ", and ask the requester to run the command again.")
}
