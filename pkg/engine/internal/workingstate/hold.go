package workingstate

import "github.com/slipway-cdk/slipway/pkg/state/deployed"

// HeldBy returns the ID of the revert that holds the stack, or "".
func (ws *State) HeldBy() string { return ws.Sidecar.Extensions.HeldBy.Get() }

// SetHeldBy sets the revert that holds the stack, and reports whether that has changed. "" ends the hold.
func (ws *State) SetHeldBy(revert string) bool {
	if ws.HeldBy() == revert {
		return false
	}

	ws.Sidecar.Extensions.HeldBy.SetOrClear(revert, revert != "")
	ws.CleanupChanged = true
	return true
}

// Inputs returns deployed.Inputs of the persisted state.
func (ws *State) Inputs() string {
	if ws.Unmatched {
		return ""
	}
	return deployed.Inputs(ws.Generation)
}
