package admission

import (
	"slices"

	"github.com/slipway-cdk/slipway/internal/core/approval"
	"github.com/slipway-cdk/slipway/internal/core/freeze"
	"github.com/slipway-cdk/slipway/internal/model/codes"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// checkFreezes refuses a request that the rules have allowed, if it may change a frozen stack. It is not for the requests of a rollout,
// which become known as reverts only after they are built. The engine's gate checks those.
func (a *uploadAdmission) checkFreezes(req run.Request) error {
	if freeze.Exempt(req) {
		return nil
	}

	stacks := freeze.Stacks(req)
	for _, s := range req.Stacks {
		// A migration deletes the CloudFormation stack that it takes over, which may have another name.
		taken := s.StackRef
		taken.Name = Ask{Command: req.Command, Stack: s.StackRef, Options: req.Options}.migrated()
		if taken != s.StackRef {
			stacks = append(stacks, taken)
		}
	}
	return a.policy.Freezes.Match(freeze.Requester(req), stacks, a.admitter.Engine.Clock.Now()).Refusal().Err()
}

// freezeOfWaiting returns the freeze during which a run can't be approved, or nil. req is the request of the run's deployment.
// A freeze of any stack counts, whoever reviews that stack, because the gate would refuse the whole run.
func (a *uploadAdmission) freezeOfWaiting(h runlog.Header, req run.Request, asked approval.Request) *freeze.Match {
	if freeze.Exempt(req) {
		return nil
	}

	stacks := slices.Clone(asked.Stacks)
	if h.Kind != runlog.KindStack { // The deployment of a stack's run has passed the gate, so its other stacks don't count.
		stacks = append(stacks, freeze.Stacks(req)...)
	}
	for _, p := range asked.Plans { // They include the sources of moves.
		stacks = append(stacks, runlog.StackRef{Account: p.Account, Region: p.Region, Name: p.Stack})
	}
	return a.policy.Freezes.Match(freeze.Requester(req), stacks, a.admitter.Engine.Clock.Now())
}

// approvalFrozen returns the diagnostic that tells an approver of a freeze. It returns nil if frozen is nil.
func approvalFrozen(severity diag.Severity, runID string, frozen *freeze.Match) diag.Diagnostics {
	found := frozen.Diagnostics(severity, "The run waits until its request expires. Approve it after the freeze, or reject it.")
	for i := range found {
		found[i].Summary = "run " + runID + " can't be approved, because " + found[i].Summary
	}
	return found
}

// withoutFreezes removes the warnings that a plan has got from a freeze, which may have ended since.
func withoutFreezes(warnings diag.Diagnostics) diag.Diagnostics {
	return slices.DeleteFunc(warnings, func(d diag.Diagnostic) bool { return d.Code == codes.Frozen })
}
