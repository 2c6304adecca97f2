package runchanges

import (
	"cmp"
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan/constructnames"
	"github.com/slipway-cdk/slipway/pkg/report/timeline"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// HasMoves reports whether the events of a run may have moves. A deployment has those of its stacks, and a state command leaves them to
// the runs of its stacks.
func HasMoves(h runlog.Header) bool {
	if h.Kind == runlog.KindStack {
		return h.Command == tasks.Refactor || h.Command == tasks.StateMove
	}
	return slices.ContainsFunc(h.Diagnostics, func(d diag.Diagnostic) bool { return d.Code == codes.ResourcesMoved }) || h.Counts.Moved > 0
}

// IsMove reports whether one of the run's Moves describes an operation.
func IsMove(run *timeline.Run, op *timeline.Op) bool {
	return op.Action == tasks.Moved && len(run.Moves) > 0
}

// NameOf returns what people call an address of a moved resource. The name has the stack, unless that is the given one.
func NameOf(end runlog.MoveEnd, stack string) string {
	if end.Stack == stack {
		return addrs.InStack(stack, end.LogicalID, end.ConstructPath)
	}
	return constructnames.Resource(end.Stack, end.LogicalID, construct.Origin{ConstructPath: end.ConstructPath})
}

func keyOf(e runlog.Event, end runlog.MoveEnd) resourceKey {
	return resourceKey{addrs.StackRef{Account: e.Account, Region: e.Region, Name: end.Stack}, end.LogicalID}
}

func (s *search) readMoves(ctx context.Context) error {
	runs, err := s.runs(ctx, HasMoves)
	for _, run := range runs {
		for _, e := range run.Moves {
			if e.Stack == e.Move.To.Stack { // A refactor reports a move also in the stack that the resource leaves.
				s.moves = append(s.moves, e)
			}
		}
	}
	slices.SortStableFunc(s.moves, func(a, b runlog.Event) int { return b.Time.Compare(a.Time) })
	return err
}

// followMoves adds the earlier addresses of the matched resources, and returns the moves to and from their addresses by run ID.
func (s *search) followMoves() map[string][]Resource {
	found := map[string][]Resource{}
	for _, e := range s.moves {
		from := keyOf(e, e.Move.From)
		to := keyOf(e, e.Move.To)
		has := func(key resourceKey) bool {
			m, matched := s.matched[key]
			return matched && (m.until.IsZero() || e.Time.Before(m.until))
		}
		if !has(from) && !has(to) {
			continue
		}

		if !has(from) {
			s.matched[from] = match{path: e.Move.From.ConstructPath, until: e.Time}
		}
		runID := s.runOfMove(e)
		found[runID] = append(found[runID], Resource{
			LogicalID: to.logicalID, ConstructPath: cmp.Or(e.Move.To.ConstructPath, s.matched[to].path), Action: tasks.Moved, Effect: Applied, Move: e.Move,
		})
	}
	return found
}

// runOfMove returns the run under which a move is listed. That is the first run of its stack in the deployment, if there is one.
func (s *search) runOfMove(e runlog.Event) string {
	stack := runlog.StackOf(e)
	for _, h := range slices.Backward(s.headers) {
		if h.Parent == e.RunID && h.Stack == stack {
			return h.RunID
		}
	}
	return e.RunID
}
