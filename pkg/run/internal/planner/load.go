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

// loadOwn loads the state of a stack and checks that it does not belong to another account.
//
// An earlier release may have stored a stack of another account under the key that a stack of the bucket's own account needs. For the plan
// of a deployment, loadOwn then returns that account as occupant and points s at an empty address. final is true in the stack's own run,
// where the key has to be free.
func (planner Planner) loadOwn(ctx context.Context, req request.Request, s *request.Stack, final bool) (ws *workingstate.State, occupant string, warnings diag.Diagnostics, err error) {
	if ws, warnings, err = planner.loadState(ctx, s.State(), req.Options.Lenient); err != nil {
		return nil, "", nil, err
	}
	files := planner.States.Of(s.State())
	if s.Passed != nil && ws.Sidecar.Next.Account == "" {
		return ws, "", warnings, nil // a nested stack belongs to its parent's account
	}
	switch occupant, err = files.Occupant(ctx, ws.Persisted, ws.Sidecar, req.Options.StateAccount); {
	case err != nil:
		return nil, "", nil, err
	case occupant == "" && final:
		return ws, "", warnings, files.Confirm(ctx, ws.Persisted != nil || ws.SidecarETag != "")
	case occupant == "":
		return ws, "", warnings, nil
	case final || s.Passed != nil || s.Account != planner.States.Account():
		return nil, "", nil, files.Occupied(occupant)
	}
	s.AccountPrefix = true
	ws, warnings, err = planner.loadState(ctx, s.State(), req.Options.Lenient)
	return ws, occupant, warnings, err
}

// loadState loads the working state that a plan starts from. If lenient is true, it repairs damaged state in memory and returns a warning.
// Such a plan is only displayed.
func (planner Planner) loadState(ctx context.Context, at runlog.StateAddress, lenient bool) (*workingstate.State, diag.Diagnostics, error) {
	files := planner.States.Of(at)
	ws, err := workingstate.Load(ctx, files)
	var newer *state.VersionError
	if err == nil || !lenient || !state.IsDamaged(err) && !errors.As(err, &newer) {
		return ws, nil, err
	}
	rec, etag, warnings, err := files.LoadLenient(ctx)
	if err != nil {
		return nil, nil, err
	}
	ws = &workingstate.State{Persisted: rec, StateETag: etag, Record: workingstate.CopyRecord(rec, at.StackRef), Sidecar: &state.Sidecar{}}
	if stored, _, err := files.LoadSidecar(ctx); err == nil {
		ws.Sidecar.Next = stored.Next
		ws.Inherit(at.Account)
	}
	return ws, warnings, nil
}
