// Package versions records which versions rollouts have deployed to each stack, and works out how to revert an environment to an earlier
// version. A version is everything that one rollout deployed, and has that rollout's ID. A Record holds the version's physical IDs and the
// external values that its deploy read.
//
// There is one Record per stack, not per environment, because environment names are not unique: two apps can both have a "production".
//
// A Store keeps each version's cloud assembly and parameter values in the state bucket. That lets any machine continue a rollout, retry a
// rollout, or revert an environment. The rest of the package does no I/O.
package versions

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
)

// Remembered is how many versions a stack's Record keeps, including the current version.
const Remembered = 5

// Record is the version history that rollouts keep for one stack.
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
	// Versions lists the stack's versions, starting with the current version. Only the current version can be incomplete.
	Versions []Version `json:"versions,omitempty"`
	// Reverted lists the versions that were deployed successfully and later reverted. The most recently reverted version comes first.
	Reverted []Version `json:"reverted,omitempty"`
	// Entries lists the resources that a later deploy can reuse, even after they have been removed from the state.
	Entries []Entry `json:"entries,omitempty"`
	// Reverting is true if a revert to an earlier version was submitted, and has not succeeded. It may have changed nothing: see
	// ConfirmReverting.
	Reverting bool `json:"reverting,omitempty"`
	// Discarding is set while a revert is discarding a change that was made outside a rollout.
	Discarding *Discarding `json:"discarding,omitempty"`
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

// Version describes what one rollout deployed to one stack. Its ID is the ID of that rollout.
type Version struct {
	ID     string      `json:"id"`
	Commit string      `json:"commit,omitempty"`
	Target spec.Target `json:"target"`
	// Options are the options of the step that deployed this version.
	Options map[string]any `json:"options,omitempty"`
	// Began is when the rollout step that deployed this version started.
	Began time.Time `json:"began"`
	// Rank is the sort key (spec.Order.Rank) of the rollout that began the deploy. Newer rollouts have greater ranks. Release 0.3.0 did not
	// record it.
	Rank string `json:"rank,omitempty"`
	// DeployedAt is when the version was last deployed completely. It is zero while the deploy is running and after the deploy has failed.
	DeployedAt time.Time `json:"deployedAt,omitzero"`
	// Untouched is true if the deploy failed, and either changed nothing or was rolled back completely.
	Untouched bool `json:"untouched,omitempty"`
	// Displaced is true if the stack was between two versions when the deploy began. It is then not at the previous version, even if
	// the deploy changes nothing.
	Displaced bool `json:"displaced,omitempty"`
	// Before is a digest of the stack's state, taken before the deploy.
	Before string `json:"before,omitempty"`
	// Found has the resources with data that the stack had before the deploy.
	Found []string `json:"found,omitempty"`
	// Unhealthy is true if the deploy succeeded, but its stage (a group of rollout steps) failed afterwards.
	Unhealthy bool `json:"unhealthy,omitempty"`
	// Left is true if the app's other stacks were reverted from this version, but this stack stayed at it because it had no earlier
	// version.
	Left bool `json:"left,omitempty"`
	// Fingerprint identifies the template and the parameters that the stack had after the deploy. If the stack's fingerprint differs later,
	// the stack was deployed outside a rollout.
	Fingerprint string `json:"fingerprint,omitempty"`
	// Overwrote is true if the stack was deployed outside a rollout between the previous version and this one.
	Overwrote bool `json:"overwrote,omitempty"`
	// Parameters holds the stack's parameter values after the deploy, including values inherited from an earlier deploy.
	Parameters *request.Inherited `json:"parameters,omitempty"`
	// Stacks holds snapshots of the stack and its nested stacks after the deploy, keyed by stack name. Release 0.3.0 did not record them.
	Stacks map[string]restore.Snapshot `json:"stacks,omitempty"`
	// Assets lists the names of the version's assets, so that `slipway gc` does not delete them.
	Assets []string `json:"assets,omitempty"`
}

// Complete reports whether the version was deployed successfully.
func (v Version) Complete() bool { return !v.DeployedAt.IsZero() }

// LeftNothing reports whether the version's deploy has failed, and has left nothing to revert.
func (v Version) LeftNothing() bool { return v.Untouched && !v.Displaced }

// rank returns a sort key that is greater for newer versions.
func (v Version) rank() string { return cmp.Or(v.Rank, v.Began.UTC().Format(spec.RankTime)) }

// All returns every version in the record, including reverted versions.
func (r *Record) All() []Version { return slices.Concat(r.Versions, r.Reverted) }

// Find returns the version with the given ID, if the record has it.
func (r *Record) Find(id string) (Version, bool) {
	for _, v := range r.All() {
		if v.ID == id {
			return v, true
		}
	}
	return Version{}, false
}

// HasLeft reports whether the version with the given ID has been reverted, either in this stack or in the other stacks of its app.
func (r *Record) HasLeft(id string) bool {
	v, known := r.Find(id)
	return known && (v.Left || r.Index(id) < 0)
}

// Index returns the position of a version in Versions, or -1.
func (r *Record) Index(id string) int {
	return slices.IndexFunc(r.Versions, func(v Version) bool { return v.ID == id })
}

// ConfirmReverting clears Reverting if the record of what the stack runs shows that the revert has left the stack as it was, as after a
// rejection or a complete rollback. Without such a record, the revert counts as begun.
func (r *Record) ConfirmReverting(runs deployed.Stack) {
	has := runs.Has()
	if has == nil || runs.Mark != "" {
		return
	}

	// The revert may have succeeded, and its rollout has yet to record that.
	unrecorded := has.Rollout == r.Rollout && r.Index(has.Version) != 0
	r.Reverting = r.Reverting && unrecorded
}

// Push makes v the current version. It is called before v is deployed. If the previous version is incomplete, Push drops it, because
// nobody would revert to it. Push is idempotent.
func (r *Record) Push(v Version) {
	v.Displaced = r.halfDeployed(v.Before)
	r.Reverting = false
	if r.Index(v.ID) == 0 {
		r.Versions[0].beginAgain(v)
		return
	}
	if len(r.Versions) > 0 && !r.Versions[0].Complete() {
		v.Overwrote = v.Overwrote || r.Versions[0].Overwrote
	}
	r.Reverted = slices.DeleteFunc(r.Reverted, func(old Version) bool { return old.ID == v.ID })
	earlier := slices.DeleteFunc(r.Versions, func(old Version) bool { return old.ID == v.ID || !old.Complete() })
	r.Versions = append([]Version{v}, earlier[:min(len(earlier), Remembered-1)]...)
}

// beginAgain records that v is about to be deployed once more. next is the version as a new rollout would record it. Only a retry with
// --allow-stale has another rank, and only that can follow a hotfix.
func (v *Version) beginAgain(next Version) {
	overwrites := v.Rank != next.Rank
	if overwrites {
		v.Rank = next.Rank
		v.Overwrote = v.Overwrote || next.Overwrote
	}

	// A complete version has touched the stack, whatever comes of the next deploy.
	if !v.Complete() && (overwrites || v.Untouched) {
		v.Before = next.Before
		v.Fingerprint = next.Fingerprint
		v.Displaced = next.Displaced
	}
	v.Untouched = false
}

// Result describes a stack after a deploy. Its Content field is a digest of the state, and can be compared with Version.Before. After a
// complete rollback, it is the digest of the state at which the run began.
type Result struct {
	Fingerprint, Content string
	Parameters           *request.Inherited
	Stacks               map[string]restore.Snapshot
}

// Deployed records that the version with the given ID was deployed successfully. The record must already list that version. If the deploy
// was a revert, all later versions are marked as reverted.
func (r *Record) Deployed(id string, left Result, now time.Time) {
	target, known := r.Find(id)
	if !known {
		return
	}
	if at := r.Index(id); at < 0 {
		r.Push(target)
	} else if at > 0 {
		later := slices.DeleteFunc(slices.Clone(r.Versions[:at]), func(v Version) bool { return !v.Complete() })
		r.Reverted = slices.Concat(later, r.Reverted)
		r.Reverted = r.Reverted[:min(len(r.Reverted), Remembered)]
		r.Versions = r.Versions[at:]
	}
	v := &r.Versions[0]
	v.DeployedAt = now
	v.Fingerprint = left.Fingerprint
	v.Parameters = left.Parameters
	v.Stacks = left.Stacks
	v.Unhealthy = false
	v.Left = false
	r.Reverting = false
}

// Failed records that the deploy of the current version has failed.
func (r *Record) Failed(id string, left Result) {
	if r.Index(id) == 0 {
		v := &r.Versions[0]
		v.DeployedAt = time.Time{}
		v.Fingerprint = left.Fingerprint
		v.Untouched = v.Before == left.Content
	}
}

// Repeats returns the ID of the previous version if the current version is identical to it. Otherwise it returns "".
func (r *Record) Repeats() string {
	if len(r.Versions) < 2 || r.Versions[0].Overwrote || r.Versions[0].Fingerprint != r.Versions[1].Fingerprint ||
		!reflect.DeepEqual(r.Versions[0].Options["tags"], r.Versions[1].Options["tags"]) || !sameSnapshots(r.Versions[0].Stacks, r.Versions[1].Stacks) {
		return ""
	}
	return r.Versions[1].ID
}

// sameSnapshots reports whether two sets of stack snapshots have the same JSON encoding, which is the form in which they are stored.
func sameSnapshots(a, b map[string]restore.Snapshot) bool {
	first, _ := json.Marshal(a) // Snapshots contain only strings, so Marshal can't fail.
	second, _ := json.Marshal(b)
	return bytes.Equal(first, second)
}

// ForgetRepeated removes the stack's previous version from r, if that version has the given ID and is identical to the current one. Only a
// few versions are kept. Without this, rollouts that change nothing would push out the older versions that do differ.
func (r *Record) ForgetRepeated(id string) {
	if id != "" && r.Repeats() == id {
		r.Versions[0].Overwrote = r.Versions[1].Overwrote
		r.Versions = slices.Delete(r.Versions, 1, 2)
	}
}

// Observed is a stack's version history (Record). Its additional fields say whether the stack was changed outside a rollout.
type Observed struct {
	Record
	// Changed is true if the stack has been deployed or destroyed outside a rollout since its current version was deployed.
	Changed bool
	// Edited is true if a state command, such as refactor, has changed the stack's set of resources since the current version was deployed.
	Edited bool
	// Content is a digest of the stack's current state.
	Content string
}

// The values of Deployed.Status.
const (
	StatusDeployed   = "DEPLOYED"
	StatusIncomplete = "INCOMPLETE" // the version's deploy or revert is running, or has failed
	StatusUnhealthy  = "UNHEALTHY"  // the version was deployed, and then its stage failed
	StatusChanged    = "CHANGED"    // the stack was later deployed, destroyed or refactored outside a rollout
)

// Deployed says which version some stacks of an environment are at. Stacks share one Deployed if they have the same account, region,
// version history and status.
type Deployed struct {
	Environment string   `json:"environment"`
	Account     string   `json:"account"`
	Region      string   `json:"region"`
	Stacks      []string `json:"stacks"`
	// Version is the ID of the rollout that supplied the assembly.
	Version string `json:"version"`
	// Commit is the git commit of the app.
	Commit string    `json:"commit,omitempty"`
	Since  time.Time `json:"since,omitzero"`
	// Status is normally DEPLOYED. It is INCOMPLETE if the deploy is running or has failed. It is UNHEALTHY if a later step in the same stage
	// has failed. It is CHANGED if the stacks were deployed, destroyed or refactored outside a rollout.
	Status string `json:"status"`
	// Earlier are the versions that the stacks can return to, newest first.
	Earlier []string `json:"earlier"`
	// Reverted lists the versions that the stacks were reverted from. `slipway rollout revert --to` accepts these versions too.
	Reverted []string `json:"reverted,omitempty"`
}

// Describe summarizes version records for display. It omits stacks that have no version.
func Describe(stacks []Observed) []Deployed {
	out := []Deployed{}
	index := map[string]int{}
	for _, s := range asListed(stacks) {
		v := s.Versions[0]
		d := Deployed{
			Environment: v.Target.Environment, Account: s.Stack.Account, Region: s.Stack.Region,
			Version: v.ID, Commit: v.Commit, Since: v.DeployedAt, Status: StatusDeployed, Earlier: []string{},
		}
		switch {
		case s.Changed || s.Edited && !s.Reverting:
			d.Status = StatusChanged
		case !v.Complete() || s.Reverting:
			d.Status = StatusIncomplete
		case v.Unhealthy:
			d.Status = StatusUnhealthy
		}
		for _, earlier := range s.Versions[1:] {
			d.Earlier = append(d.Earlier, earlier.ID)
		}
		for _, reverted := range s.Reverted {
			d.Reverted = append(d.Reverted, reverted.ID)
		}
		key := fmt.Sprint(d.Environment, "/", d.Account, "/", d.Region, "/", d.Version, "/", d.Status, d.Earlier, d.Reverted)
		if _, known := index[key]; !known {
			index[key] = len(out)
			out = append(out, d)
		}
		out[index[key]].Stacks = append(out[index[key]].Stacks, s.Stack.Name)
	}
	slices.SortStableFunc(out, func(a, b Deployed) int { return cmp.Compare(a.Environment, b.Environment) })
	return out
}
