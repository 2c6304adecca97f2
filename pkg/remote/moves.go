package remote

import (
	"cmp"
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/internal/aws/descriptor"
	"github.com/slipway-cdk/slipway/internal/core/appmoves"
	"github.com/slipway-cdk/slipway/internal/feature/stackview"
	"github.com/slipway-cdk/slipway/internal/model/moves"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// refuseDueMoves refuses a deploy of some stacks if a move may be due, and the control plane would ignore the app's file of moves. home
// has the account and the region of environment-agnostic stacks.
func (p *Plane) refuseDueMoves(ctx context.Context, asm *assembly.Assembly, stacks []*assembly.Stack, home runlog.StackRef) error {
	if p.Protocol >= descriptor.NamedExecutions || asm == nil {
		return nil
	}
	entries, err := appmoves.Entries(asm)
	if err != nil || len(entries) == 0 {
		return err
	}
	place := func(s *assembly.Stack) runlog.StackRef {
		return runlog.StackRef{Account: cmp.Or(s.Account, home.Account), Region: cmp.Or(s.Region, home.Region), Name: s.Name}
	}
	deployed := map[runlog.StackRef][]moves.Resource{}
	has := func(stack runlog.StackRef, stackPath string, a moves.Address) (found bool, err error) {
		if _, known := deployed[stack]; !known {
			deployed[stack], err = p.deployedResources(ctx, stack)
		}
		_, found = moves.NewIndex(deployed[stack], stackPath).Find(a)
		return found, err
	}
	for _, l := range moves.Resolve(entries, appmoves.Stacks(asm, asm.Stacks, place), nil).Links() {
		selected := slices.ContainsFunc(stacks, func(s *assembly.Stack) bool { return place(s) == l.Source() || place(s) == l.Target() })
		if !selected {
			continue
		}
		arrived, err := has(l.Target(), "", l.To.Address())
		waiting := false
		if err == nil && !arrived {
			waiting, err = has(l.Source(), l.StackPath, l.From)
		}
		if !waiting && err == nil {
			continue
		}
		d := diag.Diagnostic{
			Severity: diag.Error, Code: "control_plane_outdated", Summary: "this control plane can't apply the moves of " + moves.FileName,
			Detail: l.From.String() + " has to move to " + l.To.String(),
			Next:   "Upgrade it with `slipway bootstrap`, or first run `slipway refactor --move " + l.From.String() + "=" + l.To.String() + "`.",
		}
		if err != nil {
			d.Detail = "it is not known whether " + d.Detail + ": " + diag.From(err)[0].Summary
			d.Next = "Upgrade it with `slipway bootstrap`."
		}
		return diag.Diagnostics{d}
	}
	return nil
}

// deployedResources requests the resources of a stack and its nested stacks.
func (p *Plane) deployedResources(ctx context.Context, stack runlog.StackRef) (list []moves.Resource, _ error) {
	names := []string{stack.Name}
	for i := 0; i < len(names); i++ {
		ref := runlog.StackRef{Account: stack.Account, Region: stack.Region, Name: names[i]}
		response, err := queries{p}.View(ctx, stackview.Query{Subject: stackview.Details, Stacks: []runlog.StackRef{ref}})
		if err != nil {
			return nil, err
		}
		if response.Details == nil || response.Details.Problem != nil {
			return nil, diag.Errorf("the state of stack "+ref.Name+" can't be read", "").WithCode("state_damaged")
		}
		for _, r := range response.Details.Resources {
			list = append(list, moves.Resource{Stack: ref.Name, LogicalID: r.LogicalID, Type: r.Type, Path: r.Path})
		}
		if ref.Name == state.OutermostStack(ref.Name) {
			names = append(names, response.Details.Nested...)
		}
	}
	return list, nil
}
