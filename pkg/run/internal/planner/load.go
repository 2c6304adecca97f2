package planner

import (
	"context"
	"errors"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// loadOwn loads the state of a stack and makes sure that it is not another account's.
//
// A stack of the bucket's own account may find its key in use by a stack that an earlier release deployed to another account. The plan of a
// deployment then returns that account, and points s at an empty address. In the stack's own run, which is final, the key has to be free.
func (planner Planner) loadOwn(ctx context.Context, req request.Request, s *request.Stack, final bool) (l *workingstate.State, occupant string, warnings diag.Diagnostics, err error) {
	if l, warnings, err = planner.ledger(ctx, s.State(), req.Options.Lenient); err != nil {
		return nil, "", nil, err
	}
	files := planner.States.Of(s.State())
	if s.Passed != nil && l.Sidecar.Next.Account == "" {
		return l, "", warnings, nil // a nested stack belongs to its parent's account
	}
	switch occupant, err = files.Occupant(ctx, l.Stands, l.Sidecar, req.Options.StateAccount); {
	case err != nil:
		return nil, "", nil, err
	case occupant == "" && final:
		return l, "", warnings, files.Confirm(ctx, l.Stands != nil || l.SidecarETag != "")
	case occupant == "":
		return l, "", warnings, nil
	case final || s.Passed != nil || s.Account != planner.States.Account():
		return nil, "", nil, files.Occupied(occupant)
	}
	s.AccountPrefix = true
	l, warnings, err = planner.ledger(ctx, s.State(), req.Options.Lenient)
	return l, occupant, warnings, err
}

// ledger loads what a plan starts from. With lenient a damaged record is repaired for the eye, with a
// warning: nothing is provisioned from such a plan.
func (planner Planner) ledger(ctx context.Context, at runlog.StateAddress, lenient bool) (*workingstate.State, diag.Diagnostics, error) {
	files := planner.States.Of(at)
	l, err := workingstate.Load(ctx, files)
	var newer *state.VersionError
	if err == nil || !lenient || !state.IsDamaged(err) && !errors.As(err, &newer) {
		return l, nil, err
	}
	rec, etag, warnings, err := files.LoadLenient(ctx)
	if err != nil {
		return nil, nil, err
	}
	l = &workingstate.State{Stands: rec, StateETag: etag, Record: workingstate.CopyRecord(rec, at.StackRef), Sidecar: &state.Sidecar{}}
	if stored, _, err := files.LoadSidecar(ctx); err == nil {
		l.Sidecar.Next = stored.Next
		l.Inherit(at.Account)
	}
	return l, warnings, nil
}
