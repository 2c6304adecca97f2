package sim

import (
	"context"
	"time"

	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const approvedFirst = "no resource is changed before another principal has approved the run"

// The approval scenarios that a long test run must cover.
const (
	approvedChange = "an approved run changes a resource"
	rejectedRun    = "a run is rejected"
	selfApproval   = "the requester approves"
	ignoredRequest = "nobody reviews a run"
)

// approvalTimeout is how long a run waits for its approval.
const approvalTimeout = 2 * time.Minute

// approvals records the actions of reviewers. It does not rely on the reviews that the engine has stored, because the engine is under
// test.
type approvals struct {
	// required is true if the admission policy demands an approval for every change.
	required bool
	// given is the set of deployments for which an approval has been submitted. The key is deploymentOf(runID), the part of the ID that all
	// runs of a deployment share.
	given map[string]bool
}

// review simulates a reviewer who responds to a new approval request after a delay. Once fault injection has stopped, every request but
// the bystander's is approved.
func (w *world) review(runID string) {
	if h, err := w.log.Header(context.Background(), runID); err == nil && h.Audit != nil && h.Audit.Principal == bystander {
		return
	}

	reviewer := approver
	verdict := approval.Approve
	if !w.s.faults.off {
		switch hashed(w.seed, "verdict", runID) % 13 {
		case 0:
			w.recordSituation(rejectedRun)
			verdict = approval.Reject
		case 1:
			w.recordSituation(selfApproval)
			reviewer = requester
		case 2:
			w.recordSituation(ignoredRequest)
			return
		}
	}
	p := w.commandLine("reviewer of " + runID)
	go func() {
		// Wait for a pseudorandom time. If the wait is short, the review may arrive before the run has stored its Step Functions task token.
		_ = p.Sleep(context.Background(), time.Millisecond<<(hashed(w.seed, "reading", runID)%16)) // Sleep can't fail, because the context is never cancelled
		id, _ := w.newRunID()
		sub := admission.NewSubmission(id, tasks.Approve)
		sub.Run = runID
		sub.Decision = &approval.Decision{Verdict: verdict}
		// fromInbox is true if the run was started by an upload to an inbox (an S3 prefix that triggers deploys), and not by a user.
		_, fromInbox := w.inbox.announced[deploymentOf(runID)]
		mayReview := reviewer == approver || fromInbox
		w.approvals.given[deploymentOf(runID)] = mayReview && verdict == approval.Approve
		if mayReview {
			w.access.noteReview(id, runID)
		}
		w.upload(p, reviewer, sub)
	}()
}

// checkApproved is called when a run changes a resource. It reports a violation if the run needed an approval and had none.
func (w *world) checkApproved(runID string) {
	if !w.approvals.required {
		return
	}
	w.recordSituation(approvedChange)
	if !w.approvals.given[deploymentOf(runID)] {
		w.violate(approvedFirst, "run %s changes a resource without an approval", runID)
	}
}

// asksForApproval reports whether a stack's run has stored a plan that needs an approval of its own, and has not begun. It waits for that
// approval without its lock.
func (w *world) asksForApproval(h runlog.Header) bool {
	if h.Status != runlog.StatusNew {
		return false
	}
	ctx := context.Background()
	req, err := (&run.Engine{Objects: w.objects}).Request(ctx, h.RunID)
	if err != nil || req.Stacks[0].Approval == nil {
		return false
	}
	_, err = w.objects.Get(ctx, layout.View.Key(h.RunID))
	return err == nil
}
