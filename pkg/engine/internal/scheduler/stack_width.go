package scheduler

import (
	"cmp"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/providers/pace"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// directWidth is how many items of a wave --direct may run at once. Each one writes its entry and its event, and the process makes 128
// writes to the state bucket at once.
const directWidth = 64

// narrow limits a wave to the run's capacity, and returns the operations that it has left out. Starts come first, and then the
// operations that were polled least recently. A nested stack needs no provisioner, so it is never left out. Siblings need one together.
func (s *StackTurn) narrow(next plan.Wave) (_ plan.Wave, left []string) {
	room := s.width
	if room <= 0 || room >= plan.MapWidth || len(next.Start)+len(next.Poll) <= room { // the Map state never runs more than its width
		return next, nil
	}
	admitted := map[string]bool{}
	noRoom := func(id string) bool {
		parent := s.parentOf(id)
		if resourcetype.IsStack(s.byID[id].Type) || admitted[parent] {
			return false
		}
		if room--; room < 0 {
			left = append(left, id)
		}
		admitted[parent] = parent != "" && room >= 0
		return room < 0
	}
	next.Start = slices.DeleteFunc(slices.Clone(next.Start), noRoom)
	next.Waiting += len(left)
	next.Poll = slices.Clone(next.Poll)
	slices.SortStableFunc(next.Poll, func(a, b string) int { return cmp.Compare(s.Ops[a].Wave, s.Ops[b].Wave) })
	next.Poll = slices.DeleteFunc(next.Poll, noRoom)
	return next, left
}

// widen returns step.Step.Width for a wave. Only --direct runs more items at once than Step Functions does, and only if neither one service
// nor Cloud Control then gets more operations at once.
func (s *StackTurn) widen(inputs map[string]runstore.OperationInput, items int) int {
	width := min(cmp.Or(s.Request.Options.Concurrency, directWidth), directWidth)
	if !s.Mode.Background || min(width, items) <= plan.MapWidth {
		return 0
	}

	byService := map[string]int{}
	indirect := 0
	for _, in := range inputs {
		service := pace.Service(in.Operation.Type)
		byService[service]++
		if !s.staysWithSDK(in) {
			indirect++
		}
		if max(byService[service], indirect) > plan.MapWidth {
			return 0
		}
	}
	return width
}

// staysWithSDK reports whether an operation is known to use only its type's SDK provider. Any update may be handed over to Cloud Control.
func (s *StackTurn) staysWithSDK(in runstore.OperationInput) bool {
	createsOrDeletes := in.Operation.Action == plan.ActionCreate || in.Operation.Action == plan.ActionDelete
	if !createsOrDeletes || in.CloudControl || in.OwnStack || in.Schema != nil || provider.IsCustom(in.Operation.Type) {
		return false
	}

	return s.firstRoute(in) == provider.RouteSDK
}

// unfinishedRound reports whether the round of polls needs another wave. due has the operations that were due, and left has those that
// narrow excluded.
func (s *StackTurn) unfinishedRound(due plan.Wave, left []string) bool {
	return s.Mode.Distributed && (len(due.Start)+len(due.Poll) == plan.MaxItems || slices.ContainsFunc(left, func(id string) bool {
		op, begun := s.Ops[id]
		return !begun || op.Wave < s.Decision.Round.From
	}))
}
