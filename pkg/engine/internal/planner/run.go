package planner

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Run plans a stack's own run, which holds the stack's lock, and checks the result against the plan that was shown.
func (planner Planner) Run(ctx context.Context, h runlog.Header, req request.Request) (File, diag.Diagnostics, error) {
	s := req.Stacks[0]
	ctx = s.Acting(ctx, h.RunID)
	at := situation{command: h.Command, pass: ownRunPass, nested: s.Passed != nil}
	if diags, err := planner.judgePlan(ctx, beforeLoading, at, req, s, nil); err != nil || diags.HasErrors() {
		return File{}, diags, err
	}
	if runsHeldCleanup(h, s) {
		file, err := planner.heldCleanupPlan(ctx, s.Passed.Of)
		return file, nil, err
	}
	p, diags, err := planner.planStack(ctx, at, req, s, nil)
	if err != nil {
		return File{}, nil, err
	}
	more, err := planner.judgePlan(ctx, underLock, at, req, s, p)
	if err != nil {
		return File{}, nil, err
	}
	if diags = append(diags, more...); diags.HasErrors() {
		return File{}, diags, nil
	}
	if asksIfStateful(s) && (!at.nested || at.command == runlog.CommandDeploy) { // Only these runs are judged again.
		if err := planner.exemptNestedWithoutData(ctx, req, s, p); err != nil {
			return File{}, nil, err
		}
	}
	own := &planning{Planner: planner, at: at, req: req, stack: s, plan: p}
	if err := own.findOwnLosses(ctx); err != nil {
		return File{}, nil, err
	}
	startedByUser := at.command == runlog.CommandRollback && p.file.Of == "" // An automatic rollback reads nothing more.
	if at.command == runlog.CommandDeploy || startedByUser {
		if err := planner.judgeLiveAgain(ctx, req, p); err != nil {
			return File{}, nil, err
		}
	}
	unshown, err := planner.judgePlan(ctx, ofApproval, at, req, s, p)
	if err != nil || unshown.HasErrors() {
		return File{}, unshown, err
	}
	if lost, err := planner.judgePlan(ctx, ofOwnLosses, at, req, s, p); err != nil || lost.HasErrors() {
		return File{}, lost, err
	}
	diags = append(p.withoutPredicted(diags), unshown...)
	violations, err := planner.judgePlan(ctx, ofPolicies, at, req, s, p)
	if err != nil {
		return File{}, nil, err
	}
	diags = append(diags, violations...)
	if !diags.HasErrors() {
		p.file.Claims = p.claims(req)
		if p.file.PossibleLosses, err = own.possibleLosses(ctx); err != nil {
			return File{}, nil, err
		}
		p.file.ConsentedDeletes = p.consentedDeletes(req)
		if err := p.file.Facts.Seal(ctx, planner.Sealing.Vault, req.VaultRun()); err != nil {
			return File{}, nil, err
		}
		if err := planner.keepExpanded(ctx, p); err != nil {
			return File{}, nil, err
		}
	}
	if h.Provenance != nil {
		p.file.FoundETag = p.Binding.StateETag
		if s.Moved != nil && p.Binding.StateETag == s.Moved.Before { // The binding disregards the deployment's moves.
			p.file.FoundETag = s.Moved.After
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
