package task

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
)

// Moved is a resource that a command moves.
type Moved struct {
	// Place has the account and the region.
	Place addrs.StackRef
	// Earlier has the resource's address before the move, and any others that an older commit may give it.
	Earlier []moves.Address
	To      moves.Resource
	Entry   *state.Resource
}

// RecordMoves remembers where resources have moved, so that a plan can recognize an older commit. A command calls it last in its
// turn. The save may still fail, but a record has no effect unless the state has the resource at its new address.
func (s *Session) RecordMoves(ctx context.Context, list []Moved) error {
	if s.DryRun {
		return nil
	}
	arrived := map[addrs.StackRef][]moves.Resource{}
	left := map[addrs.StackRef][]moves.Applied{}
	var stacks []addrs.StackRef
	for _, m := range list {
		outermost := func(stack string) addrs.StackRef {
			ref := addrs.StackRef{Account: m.Place.Account, Region: m.Place.Region, Name: state.OutermostStack(stack)}
			stacks = append(stacks, ref)
			return ref
		}
		target := outermost(m.To.Stack)
		arrived[target] = append(arrived[target], m.To)
		for _, from := range m.Earlier {
			source := outermost(from.Stack)
			left[source] = append(left[source], moves.Applied{From: from, To: m.To, PhysicalID: m.Entry.PhysicalID})
		}
	}
	slices.SortFunc(stacks, stackgroup.Compare)
	stacks = slices.Compact(stacks)
	denials, err := parallel.Map(stacks, func(stack addrs.StackRef) (denial, err error) {
		err = s.Planner.States.UpdateMoves(ctx, stack, func(h *moves.History) {
			h.Return(arrived[stack]...)
			h.Record(left[stack]...)
		})
		if awscall.Code(err) == "AccessDenied" {
			return err, nil
		}
		return nil, err
	})

	for i, denial := range denials {
		if denial != nil {
			s.Note(diag.Diagnostic{
				Severity: diag.Warning, Code: codes.MovesNotRecorded, Stack: stacks[i].Name, Detail: denial.Error(),
				Summary: "the moves are not recorded, so a deploy of an older commit won't be refused",
				Next:    "Allow s3:GetObject and s3:PutObject for that object.",
			})
		}
	}
	return err
}
