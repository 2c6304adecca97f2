package runlog

import "github.com/slipway-cdk/slipway/pkg/resource/addrs"

// Provenance says where the run of an outermost stack comes from. Package deployed copies it into the record of what the stack runs.
type Provenance struct {
	// Commit, Subject and Rollout are those of the deployment's Audit. So is SourceURL, except in a revert, where it is the version's.
	Commit    string `json:"commit,omitempty"`
	Subject   string `json:"subject,omitempty"`
	SourceURL string `json:"sourceUrl,omitempty"`
	Rollout   string `json:"rollout,omitempty"`
	// Version is the ID of the rollout that has supplied the assembly, and Environment is the stack's environment in Rollout.
	Version     string `json:"version,omitempty"`
	Environment string `json:"environment,omitempty"`
	// Revert is true if the run returns the stack to an earlier version. Reversal is set if `slipway revert` has requested that.
	Revert   bool      `json:"revert,omitempty"`
	Reversal *Reversal `json:"reversal,omitempty"`

	// Stage is the path of the stack's Stage, and App is the first stack of the cloud assembly. Only a deploy knows them.
	Stage string         `json:"stage,omitempty"`
	App   addrs.StackRef `json:"app,omitzero"`
	// Path is the stack's construct path.
	Path string `json:"path,omitempty"`
	// Watch identifies the `slipway watch` that has requested the run.
	Watch string `json:"watch,omitempty"`
	// Pruned is true if a deploy destroys the stack.
	Pruned bool `json:"pruned,omitempty"`
	// Preview is true if the request names a preview.
	Preview bool `json:"preview,omitempty"`
	// Cleanup is true for the second run of a stack whose cleanup was deferred.
	Cleanup bool `json:"cleanup,omitempty"`
}

// Reversal says what a revert does with one stack, so that a repeated command can finish it.
type Reversal struct {
	// Version is the ID of the version that the stack returns to.
	Version string `json:"version"`
	// Undoes is the ID of the deploy that is reverted. It is empty if that is unknown, or if the revert has named the version To instead.
	Undoes string `json:"reverted,omitempty"`
	To     string `json:"to,omitempty"`
	// Automatic is true for the revert of a rollout's failed stage, which holds nothing.
	Automatic bool `json:"automatic,omitempty"`
}

// Footprint is what the run of an outermost stack has found and done. It is stored with the run's result, so that any process which closes
// the run writes the same record of what the stack runs.
type Footprint struct {
	// FoundETag is the ETag of the state that the run has planned from. It is empty if there was none.
	FoundETag string `json:"foundEtag,omitempty"`
	// Operated is true if the run has begun an operation, or has removed a deploy from the rollback journal.
	Operated bool `json:"operated,omitempty"`
	// LeavesJournal is true if a rollback has not reverted all the deploys that the rollback journal lists.
	LeavesJournal bool `json:"leavesJournal,omitempty"`
	// Unlocked is true for a deploy that has ended without the stack's lock. RecordETag is then the ETag of the record that it may replace,
	// or "" if there was none.
	Unlocked   bool   `json:"unlocked,omitempty"`
	RecordETag string `json:"recordEtag,omitempty"`

	// FoundInputs and Inputs are digests of the stack's template and parameters before the run, and after a successful deploy. Each is
	// empty if another tool has written the state.
	FoundInputs string `json:"foundInputs,omitempty"`
	Inputs      string `json:"inputs,omitempty"`
	// Version is set if the deploy has made a version of the stack.
	Version NewVersion `json:"version,omitzero"`
}

// NewVersion is what a deploy reports about the version that it has made.
type NewVersion struct {
	// Made is true even if the version's file could not be stored. Content, a digest of what a revert would restore, is then empty.
	Made    bool   `json:"made,omitempty"`
	Content string `json:"content,omitempty"`
	// Unchanged is true if the deploy has found the stack as the version describes it.
	Unchanged bool `json:"unchanged,omitempty"`
	// Surplus is true if the state still had resources or exports that the template has dropped.
	Surplus bool `json:"surplus,omitempty"`
}
