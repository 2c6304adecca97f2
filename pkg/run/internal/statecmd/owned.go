package statecmd

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// OwnedResource names a resource and the stack that owns it.
type OwnedResource = workingstate.Owner

// VisitOwned calls visit for each resource that the stacks of an account own. That includes orphans, pending deletions, and resources that
// a running or interrupted run has created but not yet saved. It reads the state of every stack in the account. If a state can't be read,
// it adds a warning and returns false.
func (s *Session) VisitOwned(ctx context.Context, account string, visit func(OwnedResource, *state.Resource)) (complete bool, err error) {
	// The runs are read first, because a run that ends in between has saved its state by then.
	if err := s.visitUnsaved(ctx, account, visit); err != nil {
		return false, err
	}
	unread, err := workingstate.VisitTracked(ctx, s.Planner.States, account, visit)
	if err != nil {
		return false, err
	}
	complete = true
	for _, ref := range unread {
		if slices.ContainsFunc(s.opened, func(st *Stack) bool {
			return st.Account == account && st.Name == ref.Stack && state.Region(st.Region) == ref.Region
		}) {
			continue // The task has opened this stack, and handles the damage itself.
		}
		s.Note(diag.Diagnostic{Severity: diag.Warning, Summary: "it could not be checked whether stack " + ref.Stack + " has these resources too", Detail: "its state can't be read"})
		complete = false
	}
	return complete, nil
}

// visitUnsaved visits the resources that open runs have changed or are creating.
func (s *Session) visitUnsaved(ctx context.Context, account string, visit func(OwnedResource, *state.Resource)) error {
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
				visit(OwnedResource{Ref: state.Ref{Stack: h.Stack.Name, Region: state.Region(h.Stack.Region)}, Label: op.LogicalID + " (by run " + h.RunID + ")"}, r)
			}
		}
	}
	return nil
}
