package request

import "github.com/slipway-cdk/slipway/pkg/store/runlog"

// Revert is what the caller of `slipway revert` asks for.
type Revert struct {
	// To is the ID of a version, or the beginning of its commit. If it is empty, the newest deploy of the stacks is reverted.
	To string `json:"to,omitempty"`
}

// Return describes the version that a revert gives one stack.
type Return struct {
	runlog.Reversal

	// Commit, Subject and SourceURL are those of the version.
	Commit    string `json:"commit,omitempty"`
	Subject   string `json:"subject,omitempty"`
	SourceURL string `json:"sourceUrl,omitempty"`
	// Rollout is the ID of the rollout that has supplied the version. Only a rollout's revert sets it.
	Rollout string `json:"rollout,omitempty"`
	// Inexact has a clause for each known way in which the result differs from the version, or discards somebody's change.
	Inexact []string `json:"inexact,omitempty"`
	// Switches has a clause for each stateful resource of the reverted deploy that gives way to an earlier one. Only a rollout's revert sets it.
	Switches []string `json:"switches,omitempty"`
	// Assets are the version's assets that the stack does not use now. They must still be published.
	Assets []AssetUse `json:"assets,omitempty"`
}
