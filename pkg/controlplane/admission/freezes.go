package admission

import (
	"context"
	"errors"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/freeze"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// checkFreezes refuses a request that the rules have allowed, if it may change a frozen stack. It is not for the requests of a rollout,
// which become known as reverts only after they are built. The engine's gate checks those.
func (a *uploadAdmission) checkFreezes(req request.Request) error {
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
func (a *uploadAdmission) freezeOfWaiting(h runlog.Header, req request.Request, asked approval.Request) *freeze.Match {
	if freeze.Exempt(req) {
		return nil
	}

	stacks := slices.Clone(asked.Stacks)
	if h.Kind != runlog.KindStack { // The deployment of a stack's run has passed the gate, so its other stacks don't count.
		stacks = append(stacks, freeze.Stacks(req)...)
	}
	for _, p := range asked.Plans { // They include the sources of moves.
		stacks = append(stacks, addrs.StackRef{Account: p.Account, Region: p.Region, Name: p.Stack})
	}
	return a.policy.Freezes.Match(freeze.Requester(req), stacks, a.admitter.Engine.Clock.Now())
}

// warnOfFrozenApproval returns a warning if a freeze keeps a waiting run from being approved. It names only the stacks that the caller may
// see or approve, and is nil if there are none.
func (a *uploadAdmission) warnOfFrozenApproval(ctx context.Context, runID string) (diag.Diagnostics, error) {
	if len(a.policy.Freezes) == 0 || !run.ValidRunID(runID) {
		return nil, nil
	}

	engine := a.admitter.Engine
	asked, err := approval.Read(ctx, engine.Objects, runID)
	if errors.Is(err, approval.ErrAbsent) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	h, err := engine.Log.Header(ctx, runID)
	if err != nil {
		return nil, err
	}
	req, err := engine.Request(ctx, h.Root)
	if err != nil {
		return nil, err
	}

	frozen := a.freezeOfWaiting(h, req, asked)
	if frozen == nil {
		return nil, nil
	}
	frozen.Frozen = slices.DeleteFunc(frozen.Frozen, func(s addrs.StackRef) bool {
		s.Name = state.OutermostStack(s.Name)
		rights := a.rights(s)
		return !rights.Names && !rights.Approves
	})
	if len(frozen.Frozen) == 0 {
		return nil, nil
	}

	warnings := approvalFrozen(diag.Warning, runID, frozen)
	warnings[0].Code = codes.ApprovalFrozen
	return warnings, nil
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
