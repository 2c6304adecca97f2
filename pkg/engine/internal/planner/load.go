package planner

import (
	"context"
	"errors"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// ownState is the state from which a stack is planned.
type ownState struct {
	working  *workingstate.State
	warnings diag.Diagnostics
	// occupant is the account whose stack an earlier release has stored under this stack's key, or "". The plan then starts from the empty
	// address under the account's prefix.
	occupant string
}

// loadOwn loads the state of a stack, and checks that it does not belong to another account.
func (c *planning) loadOwn(ctx context.Context) (ownState, error) {
	own, err := c.loadAt(ctx, c.stack.State())
	if err != nil || c.inheritsAccount(own) {
		return own, err
	}
	occupant, err := c.findOccupant(ctx, own)
	if err != nil {
		return ownState{}, err
	}
	if occupant != "" {
		return c.loadBesideOccupant(ctx, occupant)
	}
	return own, c.confirmAddress(ctx, own)
}

func (c *planning) loadAt(ctx context.Context, at addrs.StateAddress) (ownState, error) {
	ws, warnings, err := c.loadState(ctx, at, c.at.displayed)
	return ownState{working: ws, warnings: warnings}, err
}

// inheritsAccount reports whether the state is that of a nested stack which names no account, and so belongs to its parent's.
func (c *planning) inheritsAccount(own ownState) bool {
	return c.at.nested && own.working.Sidecar.Next.Account == ""
}

// findOccupant returns the other account to which the state belongs, or "".
func (c *planning) findOccupant(ctx context.Context, own ownState) (string, error) {
	return c.States.Of(c.stack.State()).Occupant(ctx, own.working.Persisted, own.working.Sidecar, c.req.Options.StateAccount)
}

// loadBesideOccupant loads the state for a stack whose key is occupied. Only a deployment may plan such a stack, and only an outermost one
// of the bucket's own account, because the deployment then moves the occupant away. In the stack's own run, the key has to be free.
func (c *planning) loadBesideOccupant(ctx context.Context, occupant string) (ownState, error) {
	if c.at.pass == ownRunPass || c.at.nested || c.stack.Account != c.States.Account() {
		return ownState{}, c.States.Of(c.stack.State()).Occupied(occupant)
	}
	beside := c.stack
	beside.AccountPrefix = true
	own, err := c.loadAt(ctx, beside.State())
	own.occupant = occupant
	return own, err
}

// confirmAddress checks in the stack's own run, which holds the lock, that the stack's files have not moved since it was planned.
func (c *planning) confirmAddress(ctx context.Context, own ownState) error {
	if c.at.pass != ownRunPass {
		return nil
	}
	hasFiles := own.working.Persisted != nil || own.working.SidecarETag != ""
	return c.States.Of(c.stack.State()).Confirm(ctx, hasFiles)
}

// loadState loads the working state that a plan starts from. If lenient is true, it repairs damaged state in memory and returns a warning.
// Such a plan is only displayed.
func (planner Planner) loadState(ctx context.Context, at addrs.StateAddress, lenient bool) (*workingstate.State, diag.Diagnostics, error) {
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
