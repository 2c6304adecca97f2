package planner

import (
	"context"
	"errors"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// loadOwn loads the state of a stack and checks that it does not belong to another account.
//
// An earlier release may have stored a stack of another account under the key that a stack of the bucket's own account needs. For the plan
// of a deployment, loadOwn then returns that account as occupant and points c.stack at an empty address. In the stack's own run,
// the key has to be free.
func (c *planning) loadOwn(ctx context.Context) (ws *workingstate.State, occupant string, warnings diag.Diagnostics, err error) {
	s := &c.stack
	final := c.at.pass == ownRunPass
	if ws, warnings, err = c.loadState(ctx, s.State(), c.at.displayed); err != nil {
		return nil, "", nil, err
	}
	files := c.States.Of(s.State())
	if c.at.nested && ws.Sidecar.Next.Account == "" {
		return ws, "", warnings, nil // a nested stack belongs to its parent's account
	}
	switch occupant, err = files.Occupant(ctx, ws.Persisted, ws.Sidecar, c.req.Options.StateAccount); {
	case err != nil:
		return nil, "", nil, err
	case occupant == "" && final:
		return ws, "", warnings, files.Confirm(ctx, ws.Persisted != nil || ws.SidecarETag != "")
	case occupant == "":
		return ws, "", warnings, nil
	case final || c.at.nested || s.Account != c.States.Account():
		return nil, "", nil, files.Occupied(occupant)
	}
	s.AccountPrefix = true
	ws, warnings, err = c.loadState(ctx, s.State(), c.at.displayed)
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
