package statecmd

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Holding is a resource that a stack has.
type Holding struct {
	state.Ref
	// Called is its logical ID, with a word on why it is not among the resources of the record.
	Called string
	// Left is true if a rollback or a replacement has left it, so that its stack may take it back.
	Left bool
}

// Holdings visits what the stacks of an account have: also what awaits its deletion, and what a run has made and not recorded yet, be it
// running or dead. whole is false where a record can't be read, which is warned of.
func (s *Session) Holdings(ctx context.Context, account string, visit func(Holding, *state.Resource)) (whole bool, err error) {
	// Runs come first: one that ends meanwhile has written its record by then.
	if err := s.unrecorded(ctx, account, visit); err != nil {
		return false, err
	}
	stacks, err := s.Planner.States.ListAccount(ctx, account)
	if err != nil {
		return false, err
	}
	whole = true
	for _, at := range stacks {
		ref := state.Ref{Stack: at.Name, Region: at.Region}
		l, err := workingstate.Load(ctx, s.Planner.States.Of(at))
		if _, failed := runstore.AsDiagnostics(err); failed != nil {
			return false, failed
		}
		if err != nil {
			if slices.ContainsFunc(s.opened, func(st *Stack) bool {
				return st.Account == account && st.Name == ref.Stack && state.Region(st.Region) == ref.Region
			}) {
				continue // the task knows
			}
			s.Note(diag.Diagnostic{Severity: diag.Warning, Summary: "it could not be checked whether stack " + ref.Stack + " has these resources too", Detail: "its state can't be read"})
			whole = false
			continue
		}
		for _, id := range slices.Sorted(maps.Keys(l.Record.Resources)) {
			visit(Holding{Ref: ref, Called: id}, l.Record.Resources[id])
		}
		for _, old := range l.Cleanup {
			visit(Holding{Ref: ref, Called: "the replaced " + old.LogicalID, Left: true}, old.Resource)
		}
		for _, o := range l.Record.Orphans {
			visit(Holding{Ref: ref, Called: o.LogicalID, Left: true}, o.Resource)
		}
	}
	return whole, nil
}

// unrecorded visits what the open runs have written or are making.
func (s *Session) unrecorded(ctx context.Context, account string, visit func(Holding, *state.Resource)) error {
	log := s.runner.Events.Log
	open, err := log.ListRuns(ctx, runlog.Filter{Open: true})
	if err != nil {
		return err
	}
	for _, h := range open {
		if h.Kind != runlog.KindStack || h.Stack.Account != account {
			continue
		}
		ops, err := log.Ops(ctx, h.RunID)
		if err != nil {
			return err
		}
		for _, op := range ops {
			r, err := workingstate.DecodeResource(op.After)
			if err != nil {
				return err
			}
			if r == nil && op.PhysicalID != "" && !op.Status.Ended() && op.Action != string(plan.ActionDelete) {
				r = &state.Resource{ResourceType: op.Type, PhysicalID: op.PhysicalID}
			}
			if r != nil {
				visit(Holding{Ref: state.Ref{Stack: h.Stack.Name, Region: state.Region(h.Stack.Region)}, Called: op.LogicalID + " (by run " + h.RunID + ")"}, r)
			}
		}
	}
	return nil
}
