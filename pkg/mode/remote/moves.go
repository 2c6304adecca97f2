package remote

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/appmoves"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/report/stackview"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const upgradeAdvice = "Upgrade it with `slipway bootstrap`"

// entriesToCheck returns the entries of an assembly's file of moves, unless the control plane knows all kinds of entries. It refuses a file
// that an earlier one can't read.
func (p *Plane) entriesToCheck(asm *assembly.Assembly) ([]moves.Entry, error) {
	if p.Protocol >= descriptor.ConstructMoves || asm == nil {
		return nil, nil
	}
	body, err := appmoves.File(asm)
	if body == nil {
		return nil, err
	}
	entries, err := moves.Parse(body)
	if err != nil {
		return nil, err
	}
	if part := moves.NewerPart(body, entries); part != "" {
		return nil, diag.Diagnostics{{
			Severity: diag.Error, Code: "control_plane_outdated", Summary: "this control plane can't read " + moves.FileName,
			Detail: "the file has " + part + ", and the control plane knows only entries that name one resource of one stack",
			Next:   upgradeAdvice + ".",
		}}
	}
	return entries, nil
}

// refuseDueMoves refuses a deploy of some stacks if a move may be due that the control plane would not apply. home has the account and the
// region of environment-agnostic stacks.
func (p *Plane) refuseDueMoves(ctx context.Context, asm *assembly.Assembly, stacks []*assembly.Stack, home runlog.StackRef) error {
	entries, err := p.entriesToCheck(asm)
	if len(entries) == 0 {
		return err
	}
	search := appmoves.NewPendingSearch(entries, asm, stacks, home)
	missed := func(moves.Link) bool { return true }
	if p.Protocol >= descriptor.NamedExecutions {
		missed = needingExpansion(search)
	}
	l, err := search.First(ctx, stackview.Source(queries{p}.View).Resources, missed)
	if l == nil {
		return nil
	}
	d := diag.Diagnostic{
		Severity: diag.Error, Code: "control_plane_outdated", Summary: "this control plane can't apply the moves of " + moves.FileName,
		Detail: appmoves.DescribePending(l, err),
	}
	switch {
	case err != nil:
		d.Next = upgradeAdvice + "."
	case p.Protocol >= descriptor.NamedExecutions:
		d.Next = upgradeAdvice + ", or add an entry for each resource, such as " + moves.Entry{From: l.From.String(), To: l.To.String()}.Line() + "."
	default:
		d.Next = upgradeAdvice + ", or first run " + tasks.MoveCommand(*l, l.From.String()) + "."
	}
	return diag.Diagnostics{d}
}

// needingExpansion returns a function that reports whether release 0.6.0 would miss the move of a link. That release moves the resources that
// an entry names. It moves or recreates their stateless parts, so a file that it has written needs no more.
func needingExpansion(search appmoves.PendingSearch) func(moves.Link) bool {
	type target struct {
		stack    runlog.StackRef
		resource moves.Resource
	}
	named := map[target]bool{}
	for _, l := range search.Links {
		if !l.Expanded {
			named[target{l.Target(), l.To}] = true
		}
	}
	return func(l moves.Link) bool {
		isPart := search.ForResource[l.Entry] && !planrisk.IsStateful(l.To.Type)
		return !named[target{l.Target(), l.To}] && !isPart && moves.MovesByEntry(l.To)
	}
}
