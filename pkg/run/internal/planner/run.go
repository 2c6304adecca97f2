package planner

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// Run plans a stack's own run, under its lock, and checks that it still is what was shown.
func (planner Planner) Run(ctx context.Context, h runlog.Header, req request.Request) (File, diag.Diagnostics, error) {
	s := req.Stacks[0]
	ctx = s.Acting(ctx, h.RunID)
	if diags, err := planner.checkRole(ctx, s); err != nil || diags.HasErrors() {
		return File{}, diags, err
	}
	if finishes(h, s) {
		file, err := planner.finish(ctx, s.Passed.Of)
		return file, nil, err
	}
	p, diags, err := planner.Stack(ctx, req, s, h.Command, nil)
	if err != nil {
		return File{}, nil, err
	}
	// The deployment has checked this before any lock was taken, and whoever imports from the stack may have been
	// meant to be destroyed before it.
	more, err := planner.Exports.GuardDestroy(ctx, req)
	if err != nil {
		return File{}, nil, err
	}
	if diags = append(diags, more...); diags.HasErrors() {
		return File{}, diags, nil
	}
	if refused, err := planner.checkShown(ctx, h, req, p); err != nil || refused != nil {
		return File{}, refused, err
	}
	if s.Passed == nil || h.Command == runlog.CommandDeploy { // a nested stack is also destroyed to undo its making
		diags = append(diags, planner.judge(ctx, req, p)...)
	}
	if !diags.HasErrors() && p != nil {
		if err := p.file.Facts.Seal(ctx, planner.Sealing.Vault, req.VaultRun()); err != nil {
			return File{}, nil, err
		}
		if err := planner.keepExpanded(ctx, p); err != nil {
			return File{}, nil, err
		}
	}
	return p.file, diags, nil
}

// keepExpanded stores the template that a run works on, when it is not the one that was handed in.
func (planner Planner) keepExpanded(ctx context.Context, p *Stack) error {
	if p.expanded == nil {
		return nil
	}
	_, err := runstore.KeepTemplate(ctx, planner.Objects, p.expanded, "expanded template of stack "+p.View.Stack)
	return err
}
