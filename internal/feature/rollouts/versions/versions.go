// Package versions records which versions rollouts have deployed to each stack, and works out how an environment returns to an earlier
// one. A version is the assembly and the parameters of one rollout, and has that rollout's ID. Package kept stores them.
//
// The record is kept by stack, because environment names are not unique: two apps can both have a "production". The package does no I/O.
package versions

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/internal/feature/rollouts/spec"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// Remembered is how many versions of a stack are remembered, including the current one.
const Remembered = 5

// Record is what rollouts know about one stack.
type Record struct {
	Stack runlog.StackRef `json:"stack"`
	// Rollout is the newest rollout that has begun to change the stack, and Rank is its spec.Order.Rank. Older rollouts are stale.
	Rollout string `json:"rollout"`
	Rank    string `json:"rank"`
	// Runs are the deployments that rollouts have requested for the stack, and that may not have ended.
	Runs []string `json:"runs,omitempty"`
	// Destroyed is true if the last step that a rollout began on the stack was a destroy.
	Destroyed bool `json:"destroyed,omitempty"`
	// Versions has the current version first. Only that one can be incomplete.
	Versions []Version `json:"versions,omitempty"`
}

// Version is one version of a stack.
type Version struct {
	ID     string      `json:"id"`
	Commit string      `json:"commit,omitempty"`
	Target spec.Target `json:"target"`
	// Options are those of the deploy step, and Began is when that step began.
	Options map[string]any `json:"options,omitempty"`
	Began   time.Time      `json:"began"`
	// DeployedAt is when the version was last deployed completely. It is zero while its deploy is running, and if that has failed.
	DeployedAt time.Time `json:"deployedAt,omitzero"`
	// Fingerprint identifies the template and the parameters that the stack had after the deploy. A different one reveals a later deploy
	// that no rollout made. Overwrote is true if there was such a deploy between the previous version and this one.
	Fingerprint string `json:"fingerprint,omitempty"`
	Overwrote   bool   `json:"overwrote,omitempty"`
	// Assets are the names of the version's assets, which gc keeps.
	Assets []string `json:"assets,omitempty"`
}

// Complete reports whether the version was deployed successfully.
func (v Version) Complete() bool { return !v.DeployedAt.IsZero() }

// Index returns the position of a version in Versions, or -1.
func (r *Record) Index(id string) int {
	return slices.IndexFunc(r.Versions, func(v Version) bool { return v.ID == id })
}

// Push makes v the current version before its deploy begins. v.Fingerprint is the one that the stack has at that time. An incomplete version
// is forgotten, because nobody wants to return to it. Push is idempotent.
func (r *Record) Push(v Version) {
	if r.Index(v.ID) == 0 {
		return
	}
	if len(r.Versions) > 0 {
		last := r.Versions[0]
		v.Overwrote = last.Fingerprint != v.Fingerprint || !last.Complete() && last.Overwrote
	}
	earlier := slices.DeleteFunc(r.Versions, func(old Version) bool { return old.ID == v.ID || !old.Complete() })
	r.Versions = append([]Version{v}, earlier[:min(len(earlier), Remembered-1)]...)
}

// Deployed records the successful deploy of a remembered version. After a return, that forgets the versions that came after it.
func (r *Record) Deployed(id, fingerprint string, now time.Time) {
	if at := r.Index(id); at >= 0 {
		r.Versions = r.Versions[at:]
		r.Versions[0].DeployedAt, r.Versions[0].Fingerprint = now, fingerprint
	}
}

// Failed records that the deploy of the current version has failed, and the fingerprint that it has left.
func (r *Record) Failed(id, fingerprint string) {
	if r.Index(id) == 0 {
		r.Versions[0].DeployedAt, r.Versions[0].Fingerprint = time.Time{}, fingerprint
	}
}

// Observed is a record with the fingerprint that its stack has now. The fingerprint is "" if the stack does not exist.
type Observed struct {
	Record
	Fingerprint string
}

// changed reports whether the stack was deployed or destroyed without a rollout after it got its current version.
func (o Observed) changed() bool { return o.Versions[0].Fingerprint != o.Fingerprint }

// The values of Deployed.Status.
const (
	StatusDeployed   = "DEPLOYED"
	StatusIncomplete = "INCOMPLETE" // its deploy is running, or has failed
	StatusChanged    = "CHANGED"    // the stack was deployed or destroyed without a rollout since
)

// Deployed says which version some stacks of an environment have. They have the same account, region, history and status.
type Deployed struct {
	Environment string   `json:"environment"`
	Account     string   `json:"account"`
	Region      string   `json:"region"`
	Stacks      []string `json:"stacks"`
	// Version is the ID of the rollout that brought the assembly, and Commit is the git commit of its app.
	Version string    `json:"version"`
	Commit  string    `json:"commit,omitempty"`
	Since   time.Time `json:"since,omitzero"`
	// Status is DEPLOYED, INCOMPLETE while the deploy is running or after it has failed, or CHANGED after a deploy or destroy without a
	// rollout.
	Status string `json:"status"`
	// Earlier are the versions that the stacks can return to, newest first.
	Earlier []string `json:"earlier"`
}

// Describe summarizes records for people. It leaves out the stacks without a version.
func Describe(stacks []Observed) []Deployed {
	out, index := []Deployed{}, map[string]int{}
	for _, s := range stacks {
		if len(s.Versions) == 0 {
			continue
		}
		v := s.Versions[0]
		d := Deployed{
			Environment: v.Target.Environment, Account: s.Stack.Account, Region: s.Stack.Region,
			Version: v.ID, Commit: v.Commit, Since: v.DeployedAt, Status: StatusDeployed, Earlier: []string{},
		}
		switch {
		case !v.Complete():
			d.Status = StatusIncomplete
		case s.changed():
			d.Status = StatusChanged
		}
		for _, earlier := range s.Versions[1:] {
			d.Earlier = append(d.Earlier, earlier.ID)
		}
		key := fmt.Sprint(d.Environment, "/", d.Account, "/", d.Region, "/", d.Version, "/", d.Status, d.Earlier)
		if _, known := index[key]; !known {
			index[key], out = len(out), append(out, d)
		}
		out[index[key]].Stacks = append(out[index[key]].Stacks, s.Stack.Name)
	}
	slices.SortStableFunc(out, func(a, b Deployed) int { return cmp.Compare(a.Environment, b.Environment) })
	return out
}
