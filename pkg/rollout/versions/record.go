// Package versions has the claims of rollouts on stacks, and says which rollouts' versions an environment runs and can return to. The
// versions themselves are those that every deploy keeps: see the packages deployed and revert.
//
// There is one Record per stack, not per environment, because environment names are not unique: two apps can both have a "production".
//
// A Store keeps each rollout's cloud assembly and parameter values in the state bucket. That lets any machine continue or retry a
// rollout. The rest of the package does no I/O.
package versions

import (
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/revert"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
)

// Record says which rollout may change a stack.
type Record struct {
	Stack addrs.StackRef `json:"stack"`
	// App has the same value for all stacks that rollouts have deployed together to an environment. The value is the ID of the first
	// rollout that deployed them.
	App string `json:"app,omitempty"`
	// Rollout is the ID of the newest rollout that has begun to change the stack. Older rollouts may no longer change the stack.
	Rollout string `json:"rollout"`
	// Rank is the sort key (spec.Order.Rank) of the rollout named in the field Rollout. A rollout with a smaller rank is older.
	Rank string `json:"rank"`
	// Runs lists the IDs of the runs that rollouts have started for this stack and that may not have ended yet.
	Runs []string `json:"runs,omitempty"`
	// Destroyed is true if the last step that a rollout began on the stack was a destroy.
	Destroyed bool `json:"destroyed,omitempty"`
	// Discarding is set while a revert is discarding a change that was made outside a rollout.
	Discarding *Discarding `json:"discarding,omitempty"`

	// Deploy is the newest claim for a deploy. A revert leaves it. Read it with LastDeploy.
	Deploy *Deploy `json:"deploy,omitempty"`
	// Unhealthy lists the last versions whose stage has failed. Replacing lists the last ones whose step had the option replace.
	Unhealthy []string `json:"unhealthy,omitempty"`
	Replacing []string `json:"replacing,omitempty"`

	Former
}

// Deploy describes the step for which a rollout has claimed a stack. Its deploy may never have run.
type Deploy struct {
	Version string         `json:"versionId"`
	Rank    string         `json:"rank"`
	Target  spec.Target    `json:"target"`
	Options map[string]any `json:"options,omitempty"`
}

// Discarding identifies a state file that was written outside a rollout, and that a revert has begun to overwrite. The revert may fail
// after it has updated the metadata file beside the state, but before it has written the state itself. The metadata then names the revert
// as the last writer, although the state still holds the outside change. The ETag and the digest stored here reveal that situation.
type Discarding struct {
	ETag    string `json:"etag"`
	Content string `json:"content"`
	// Modified is when the outside change was made. A revert that fails halfway leaves a part of that change, so a rollout that began
	// earlier stays stale until a deploy has succeeded.
	Modified time.Time `json:"modified,omitzero"`
}

// LastDeploy returns the newest claim for a deploy, or nil if there is none.
func (r *Record) LastDeploy() *Deploy {
	if r.Deploy != nil {
		return r.Deploy
	}
	return r.formerDeploy()
}

// Environment returns the stack's environment, or "" if no rollout has claimed it for a deploy since it was last destroyed by one.
func (r *Record) Environment() string {
	if d := r.LastDeploy(); d != nil {
		return d.Target.Environment
	}
	return ""
}

// Claim records a claim for a deploy. stored is the stack's record of what it runs, and may be nil. Claim is idempotent.
func (r *Record) Claim(d Deploy, stored *deployed.Record, now State) {
	r.beforeDeploy(d.Version, stored, now)
	r.Deploy = &d
	if d.Options["replace"] == true {
		r.Replacing = remember(r.Replacing, d.Version)
	}
}

// MarkUnhealthy records that the stage of a version has failed.
func (r *Record) MarkUnhealthy(version string) { r.Unhealthy = remember(r.Unhealthy, version) }

// MarkDeployed records that a deploy or a revert has given the stack a version.
func (r *Record) MarkDeployed(version string) {
	r.Discarding = nil
	r.Unhealthy = slices.DeleteFunc(r.Unhealthy, func(id string) bool { return id == version })
	if v := r.Find(version); v != nil {
		v.Unhealthy = false
	}
}

// MarkDestroyed forgets all but the claim.
func (r *Record) MarkDestroyed() {
	r.Deploy = nil
	r.Unhealthy = nil
	r.Replacing = nil
	r.Former = Former{}
}

func (r *Record) isUnhealthy(version string) bool {
	v := r.Find(version)
	return slices.Contains(r.Unhealthy, version) || (v != nil && v.Unhealthy)
}

func (r *Record) hasReplaced(version string) bool {
	v := r.Find(version)
	return slices.Contains(r.Replacing, version) || (v != nil && v.Options["replace"] == true)
}

func remember(versions []string, newest string) []string {
	versions = slices.DeleteFunc(versions, func(id string) bool { return id == newest })
	return append([]string{newest}, versions[:min(len(versions), deployed.MaxVersions)]...)
}

// State describes a stack's present state. It is empty if the stack has none.
type State struct {
	ETag     string
	Modified time.Time
	// Content is a digest of the state. Fingerprint identifies its template and its parameters, and Inputs is their deployed.Inputs.
	Content, Fingerprint, Inputs string
}

// Observed is a stack's Record, together with what the stack runs and has run.
type Observed struct {
	Record
	History *revert.History
	// Content is a digest of the stack's current state.
	Content string
}

// Observe combines a Record with the stack's record of what it runs, which may be nil.
func (r *Record) Observe(stored *deployed.Record, now State) Observed {
	h := &revert.History{StackRef: r.Stack, ETag: now.ETag, Modified: now.Modified, InRollout: r.Environment()}
	if stored != nil && (now.ETag != "" || stored.Pruned != nil) {
		h.Record = *stored
		h.Unrecorded = stored.Overtaken(now.ETag, now.Inputs)
	}

	r.addFormerTo(h, now)
	return Observed{Record: *r, History: h, Content: now.Content}
}

// RunsVersion reports whether the last deploy that has changed or repeated the stack is that of a version. baseline is the digest that its state
// had when that version's rollout began.
func (o Observed) RunsVersion(version, baseline string) bool {
	h := o.History
	newest := h.Newest()
	switch {
	case h.Unrecorded || h.ETag == "":
		return false
	case newest != nil && newest.ID() == version:
		return true
	case h.Partly != nil:
		return false
	case h.Has != nil && h.Has.Supplier() == version:
		return true
	}

	// The version has changed nothing, and neither has a later one.
	return h.Index(version) < 0 && baseline == o.Content
}

// TakenOver reports whether a rollout has deployed or destroyed the stack since it was claimed for a version. It assumes that the stack
// has the claim of a newer rollout.
func (o Observed) TakenOver(version string) bool {
	h := o.History
	if h.ETag == "" {
		return o.Destroyed
	}

	var sources []deployed.Source
	for _, s := range []*deployed.Source{h.Partly, h.Has} {
		if s != nil {
			sources = append(sources, *s)
		}
	}
	sources = append(sources, h.Deploys()...)

	own := slices.IndexFunc(sources, func(s deployed.Source) bool { return s.ID() == version })
	byClaimant := slices.ContainsFunc(sources, func(s deployed.Source) bool { return s.Rollout == o.Rollout })
	return byClaimant || slices.ContainsFunc(sources[:max(own, 0)], func(s deployed.Source) bool { return s.Rollout != "" })
}
