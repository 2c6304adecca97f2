// Package deployed has the record of what each outermost stack runs: its commit, and the versions that it can return to. Every view
// that names a running commit reads this record, and asks [Describe] whether it is still the whole truth.
//
// The record is not in the sidecar, because a deploy without changes holds no lock. The engine writes it when it closes a stack's run.
// Other writers of the state, such as cdkd and the state commands, don't know the record. It therefore has the ETag of the state that it
// describes, which reveals them.
package deployed

import (
	"cmp"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Record says what a stack runs.
type Record struct {
	// State is the address of the stack's state, and StateETag is the ETag of the state that the record describes. StateETag is
	// empty if the state of a nested stack has been written without the record.
	State     addrs.StateAddress `json:"state"`
	StateETag string             `json:"stateEtag"`

	// Has is the source of the last successful deploy. It is nil if no recorded deploy has succeeded.
	Has *Source `json:"has,omitempty"`
	// Partly is the source of a later run that has not succeeded, and that may have changed the stack.
	Partly *Source `json:"partly,omitempty"`
	// Irreversible is the latest such run that no rollback reverts, such as a destroy. It is Partly again after a rollback.
	Irreversible *Source `json:"irreversible,omitempty"`
	// Reverted is what the stack had before Has, wholly or else partly, if a revert has deployed Has.
	Reverted *Source `json:"reverted,omitempty"`

	// Versions lists the last versions, newest first.
	Versions []Version `json:"versions,omitempty"`
	// Inputs is the runlog.Footprint.Inputs of Has. It tells a state command, which keeps them, from a deploy that the record lacks.
	Inputs string `json:"inputs,omitempty"`
	// RolledBack lists the last deploys since the newest version that were rolled back completely, newest first.
	RolledBack []Source `json:"rolledBack,omitempty"`
	// Pruned is the deploy that has destroyed the stack. The record then stays for KeptAfterPrune.
	Pruned *Source `json:"pruned,omitempty"`
	// HeldBy is the ID of the revert that holds the stack. It is only for display, because the sidecar decides.
	HeldBy string `json:"heldBy,omitempty"`

	// Stage is the path of the stack's Stage in its app, or "" for a top-level stack. Path is the stack's own.
	Stage string `json:"stage,omitempty"`
	Path  string `json:"path,omitempty"`
	// Environment is the stack's environment in the last rollout that has deployed it. A plain deploy keeps it.
	Environment string `json:"environment,omitempty"`
	// App is the first stack of the cloud assembly. Stacks with the same App belong to one app.
	App addrs.StackRef `json:"app,omitzero"`
	// Preview is true if the stack belongs to a preview.
	Preview bool `json:"preview,omitempty"`
}

// Source is where a deploy has come from. The requester has reported its commit, subject and URL, and nobody has verified them.
type Source struct {
	// Commit ends in "-dirty" if the work tree had changes. It is empty if the requester has reported none.
	Commit    string `json:"commit,omitempty"`
	Subject   string `json:"subject,omitempty"`
	SourceURL string `json:"sourceUrl,omitempty"`
	// Run is the ID of the deployment.
	Run string `json:"run"`
	// Rollout is the ID of the rollout that has started the deployment, and Version is that of the rollout which has supplied the assembly.
	// They differ after `slipway rollout revert`, or after a rollout has reverted a stage. Both are empty for a plain deploy.
	Rollout string `json:"rollout,omitempty"`
	Version string `json:"version,omitempty"`
	// CommitOf is the later plain deploy that has found the stack unchanged, if that has reported another Commit.
	CommitOf string `json:"commitOf,omitempty"`
	// Time is when the stack's run has ended.
	Time time.Time `json:"time"`
	// Revert is set if the deployment was a revert.
	Revert *runlog.Reversal `json:"revert,omitempty"`
	// Created is true if the deployment has created the stack, or has continued one that has.
	Created bool `json:"created,omitempty"`
	// Overwrote is true if the deployment has overwritten a change that has no version, such as a deploy by cdkd.
	Overwrote bool `json:"overwrote,omitempty"`
}

// ID identifies a deploy and its version: by its rollout, or else by its deployment. A revert never has its rollout's ID, because that
// may also be the ID of the version that it reverts.
func (s Source) ID() string {
	if s.Revert != nil {
		return s.Run
	}
	return cmp.Or(s.Version, s.Run)
}

// Supplier returns the ID of the deploy whose app a source has deployed. For a revert, that is the version that it has returned to.
func (s Source) Supplier() string {
	if s.Revert != nil {
		return cmp.Or(s.Version, s.Revert.Version)
	}
	return s.ID()
}

// Deploys returns the deploys that have made or repeated the versions, newest first.
func (r *Record) Deploys() (sources []Source) {
	for _, v := range r.Versions {
		sources = append(sources, v.Repeats...)
		sources = append(sources, v.Source)
	}
	return sources
}

// Newest returns the last recorded deploy that has changed the stack, or nil if there is none.
func (r *Record) Newest() *Source {
	var complete *Source
	if len(r.Versions) > 0 && !r.Versions[0].Found {
		complete = &r.Versions[0].Source
	}
	return cmp.Or(r.Pruned, r.Partly, complete)
}
