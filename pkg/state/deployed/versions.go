package deployed

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	// MaxVersions is how many versions a record lists.
	MaxVersions = 10
	// KeptAfterPrune is how long a pruned stack keeps its versions.
	KeptAfterPrune = 7 * 24 * time.Hour

	maxRolledBack = 5
	maxRepeats    = 5
)

// Version is a successful deploy that has changed a stack.
type Version struct {
	Source

	// File is the ID of the deployment after which the version's file (layout.Version) is named.
	File string `json:"file"`
	// Content is a digest of what a revert would restore. It is empty if the file could not be stored.
	Content string `json:"content,omitempty"`
	// First is true if no successful deploy was recorded before. Found is true for an oldest version whose deploy has changed nothing.
	First bool `json:"first,omitempty"`
	Found bool `json:"found,omitempty"`
	// Surplus is that of runlog.NewVersion. A template that declares those again is another version, although its deploy changes nothing.
	Surplus bool `json:"surplus,omitempty"`
	// Watch is that of runlog.Provenance.
	Watch string `json:"watch,omitempty"`
	// Repeats are the last deploys of rollouts that have found the stack at this version, and have changed nothing, newest first.
	Repeats []Source `json:"repeats,omitempty"`
}

// Named returns the deploy that has made or repeated the version and has an ID, or nil.
func (v Version) Named(id string) *Source {
	if at := slices.IndexFunc(v.Repeats, func(s Source) bool { return s.ID() == id }); at >= 0 {
		return &v.Repeats[at]
	}
	if v.ID() == id {
		return &v.Source
	}
	return nil
}

// Available reports whether the version's file has been stored.
func (v Version) Available() bool { return v.Content != "" }

// Inputs returns a digest of the template and the parameters that have produced a state, or "" if they are not known. gen may be nil.
func Inputs(gen *state.Generation) string {
	if gen == nil || gen.TemplateDigest == "" {
		return ""
	}

	sum := sha256.Sum256(fmt.Appendf(nil, "%s %q %q", gen.TemplateDigest, gen.Parameters, gen.NoEcho))
	return fmt.Sprintf("%x", sum[:8])
}

// Overtaken reports whether a stack has been deployed without its record, given the ETag and the Inputs of its state. A state command
// or a move does not count.
func (r *Record) Overtaken(stateETag, inputs string) bool {
	if r.StateETag == stateETag || stateETag == "" {
		return false
	}
	return inputs == "" || (r.Partly == nil && inputs != r.Inputs)
}

// NeedsVersion reports whether even a deploy without changes makes a version, because none may describe the state that it has found. A
// refactor, for example, leaves nothing to do for the deploy of the new template. r may be nil.
func (r *Record) NeedsVersion(foundETag string) bool {
	if r == nil || len(r.Versions) == 0 {
		return true
	}
	return !r.Versions[0].Available() || r.Versions[0].Surplus || r.Partly != nil || r.StateETag != foundETag
}

// Expired reports whether the record belongs to a pruned stack whose versions are no longer kept.
func (r *Record) Expired(now time.Time) bool {
	return r.Pruned != nil && now.Sub(r.Pruned.Time) > KeptAfterPrune
}

// addVersion lists the version that a successful deploy has made, if any. It is idempotent.
func (r *Record) addVersion(h runlog.Header, source Source) {
	made := h.Footprint.Version
	if !made.Made {
		return
	}

	v := Version{Source: source, File: h.Root, Content: made.Content, First: r.Has == nil, Surplus: made.Surplus, Watch: h.Provenance.Watch}
	earlier := r.Versions
	if len(earlier) == 0 {
		v.Found = made.Unchanged
		r.setVersions(v, nil)
		return
	}

	newest := earlier[0]
	direct := r.Partly == nil && !source.Overwrote && !v.Created
	switch {
	case newest.File == v.File:
	case direct && v.Revert == nil && v.Available() && v.Content == newest.Content: // The deploy has only finished a cleanup or a wait.
		r.Versions = slices.Clone(earlier)
		r.Versions[0].Surplus = v.Surplus
	case direct && made.Unchanged && !newest.Available(): // The deploy supplies the missing file.
		newest.File = v.File
		newest.Content = v.Content
		r.setVersions(newest, earlier[1:])
	case newest.ID() == v.ID(), v.Watch != "" && v.Watch == newest.Watch && !newest.Found:
		v.Created = v.Created || newest.Created
		v.First = newest.First
		v.Overwrote = v.Overwrote || newest.Overwrote
		r.setVersions(v, earlier[1:])
	default:
		r.setVersions(v, earlier)
	}
}

// addRepeat lets the ID of a rollout that has made no version name the one that the stack runs.
func (r *Record) addRepeat(source *Source) {
	if source.Rollout == "" || source.Revert != nil || len(r.Versions) == 0 || r.Versions[0].ID() == source.ID() {
		return
	}

	r.Versions = slices.Clone(r.Versions)
	earlier := slices.DeleteFunc(slices.Clone(r.Versions[0].Repeats), func(s Source) bool { return s.ID() == source.ID() })
	r.Versions[0].Repeats = slices.Concat([]Source{*source}, earlier[:min(len(earlier), maxRepeats-1)])
}

func (r *Record) setVersions(newest Version, earlier []Version) {
	r.Versions = slices.Concat([]Version{newest}, earlier[:min(len(earlier), MaxVersions-1)])
	r.RolledBack = nil
}

// addRolledBack lists a deploy that was rolled back. It is idempotent.
func (r *Record) addRolledBack(source Source) {
	if len(r.Versions) == 0 || slices.ContainsFunc(r.RolledBack, func(s Source) bool { return s.Run == source.Run }) {
		return
	}
	r.RolledBack = slices.Concat([]Source{source}, r.RolledBack[:min(len(r.RolledBack), maxRolledBack-1)])
}

// lists reports whether a deployment's version is listed. r may be nil.
func (r *Record) lists(run string) bool {
	return r != nil && slices.ContainsFunc(r.Versions, func(v Version) bool { return v.File == run })
}

// unlisted returns the deployments whose files are needless once a run has changed a record from was to next. Both may be nil.
func unlisted(was, next *Record, h runlog.Header) (runs []string) {
	if was != nil {
		for _, v := range was.Versions {
			runs = append(runs, v.File)
		}
	}
	if h.Footprint.Version.Made {
		runs = append(runs, h.Root)
	}
	return slices.DeleteFunc(runs, next.lists)
}
