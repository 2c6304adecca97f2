package workingstate

import (
	"cmp"

	"github.com/slipway-cdk/slipway/pkg/state"
)

// LastGiven returns the part of a generation that stays true when another tool replaces the state: the account and the parameters that
// were last given.
//
// The digests of masked values are left out, because the other tool may have written other secrets. The next deploy therefore writes each
// secret again, and asks for a NoEcho parameter that it needs for that.
func LastGiven(gen state.Generation) state.Generation {
	return state.Generation{Account: gen.Account, Parameters: gen.Parameters, NoEcho: gen.NoEcho, Extensions: gen.Extensions, Extra: gen.Extra}
}

// Inherit sets the generation of a state that the sidecar does not describe, such as one that cdkd wrote or that was copied back by hand.
// Without it the parameters would return to their defaults. It ends the consent to earlier deletes. account is that of the stack.
func (ws *State) Inherit(account string) {
	last := ws.Sidecar.Next
	if last.StateDigest == "" {
		return // Slipway has never saved this stack's state
	}
	ws.Sidecar.Extensions.ConsentedDeletes.SetOrClear(nil, false) // The other tool may have put those resources to use again.

	gen := LastGiven(last)
	gen.Account = cmp.Or(gen.Account, account)
	if ws.Persisted == nil || !state.HasInstanceStackID(ws.Persisted.Version) {
		gen.TerminationProtection = last.TerminationProtection // this format of the state does not store it
	}
	ws.Generation = &gen
	ws.Unmatched = true
}
