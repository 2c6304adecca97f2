package planner

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// Run plans a stack's own run, which holds the stack's lock, and checks the result against the plan that was shown.
func (planner Planner) Run(ctx context.Context, h runlog.Header, req request.Request) (File, diag.Diagnostics, error) {
	s := req.Stacks[0]
	ctx = s.Acting(ctx, h.RunID)
	if diags, err := planner.checkRole(ctx, s); err != nil || diags.HasErrors() {
		return File{}, diags, err
	}
	if runsHeldCleanup(h, s) {
		file, err := planner.heldCleanupPlan(ctx, s.Passed.Of)
		return file, nil, err
	}
	p, diags, err := planner.Stack(ctx, req, s, h.Command, nil)
	if err != nil {
		return File{}, nil, err
	}
	// The deployment checked this before any lock was taken. It may have relied on an importing stack being destroyed first.
	more, err := planner.Exports.GuardDestroy(ctx, req)
	if err != nil {
		return File{}, nil, err
	}
	if diags = append(diags, more...); diags.HasErrors() {
		return File{}, diags, nil
	}
	if refused, err := planner.checkApproved(ctx, h, req, p); err != nil || refused != nil {
		return File{}, refused, err
	}
	if s.Passed == nil || h.Command == runlog.CommandDeploy { // a nested stack is also destroyed to roll back its creation
		diags = append(diags, planner.evaluatePolicies(ctx, req, p)...)
	}
	if !diags.HasErrors() && p != nil {
		p.file.Claims = p.claims(req)
		if err := p.file.Facts.Seal(ctx, planner.Sealing.Vault, req.VaultRun()); err != nil {
			return File{}, nil, err
		}
		if err := planner.keepExpanded(ctx, p); err != nil {
			return File{}, nil, err
		}
	}
	return p.file, diags, nil
}

// keepExpanded stores the expanded template, if it differs from the submitted one.
func (planner Planner) keepExpanded(ctx context.Context, p *Stack) error {
	if p.expanded == nil {
		return nil
	}
	_, err := runstore.KeepTemplate(ctx, planner.Objects, p.expanded, "expanded template of stack "+p.View.Stack)
	return err
}
