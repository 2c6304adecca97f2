package versions

import (
	"cmp"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/revert"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Former has the versions that rollouts of release 0.12.0 and earlier have kept of a stack. They are converted where they are read, until
// newer versions have displaced them.
type Former struct {
	// Versions starts with the version that the stack ran. Only that one can be incomplete.
	Versions []Version `json:"versions,omitempty"`
	// Reverted starts with the version that was reverted last.
	Reverted []Version `json:"reverted,omitempty"`
	Entries  []Entry   `json:"entries,omitempty"`
	// Follows is the ID of the last rollout that has claimed the stack while that still ran the newest of these versions.
	Follows string `json:"follows,omitempty"`
}

// Version describes what one rollout has deployed to one stack. Its ID is the ID of that rollout, whose assembly the Store has.
type Version struct {
	ID     string      `json:"id"`
	Commit string      `json:"commit,omitempty"`
	Target spec.Target `json:"target"`
	// Options are those of the step, and Began is when it has started.
	Options map[string]any `json:"options,omitempty"`
	Began   time.Time      `json:"began"`
	// Rank is spec.Order.Rank. Release 0.3.0 did not record it.
	Rank string `json:"rank,omitempty"`
	// DeployedAt is when the version was last deployed completely, also by a revert.
	DeployedAt time.Time `json:"deployedAt,omitzero"`
	// Untouched is true if the deploy has failed and has left no change. Displaced is true if the stack was between two versions before it.
	Untouched bool `json:"untouched,omitempty"`
	Displaced bool `json:"displaced,omitempty"`
	// Before is State.Content before the deploy, and Fingerprint is State.Fingerprint after it.
	Before      string `json:"before,omitempty"`
	Fingerprint string `json:"fingerprint,omitempty"`
	Unhealthy   bool   `json:"unhealthy,omitempty"`
	// Overwrote is true if the stack was deployed outside a rollout between the previous version and this one.
	Overwrote bool `json:"overwrote,omitempty"`
	// Parameters and Stacks describe the stack and its nested stacks after the deploy. Release 0.3.0 did not record Stacks.
	Parameters *request.Inherited          `json:"parameters,omitempty"`
	Stacks     map[string]restore.Snapshot `json:"stacks,omitempty"`
	// Assets lists the names of the version's assets, so that `slipway gc` does not delete them.
	Assets []string `json:"assets,omitempty"`
}

// Entry is the last state entry of a stateful or retained resource.
type Entry struct {
	Stack     string          `json:"stack"`
	LogicalID string          `json:"logicalId"`
	Resource  *state.Resource `json:"resource"`
	// Rank is that of the last rollout that has found the resource in the state.
	Rank string `json:"rank"`
	// ByRevert is true if a revert has removed the resource from the state, and has retained it in AWS.
	ByRevert bool `json:"byRevert,omitempty"`
}

// Complete reports whether the version was deployed successfully.
func (v Version) Complete() bool { return !v.DeployedAt.IsZero() }

func (v Version) rank() string { return cmp.Or(v.Rank, v.Began.UTC().Format(spec.RankTime)) }

func (v Version) source() deployed.Source {
	return deployed.Source{Commit: v.Commit, Run: v.ID, Rollout: v.ID, Version: v.ID, Time: v.Began, Created: v.Before == "", Overwrote: v.Overwrote}
}

// All returns every version, including the reverted ones.
func (f *Former) All() []Version { return slices.Concat(f.Versions, f.Reverted) }

// Find returns one of the versions, or nil.
func (f *Former) Find(id string) *Version {
	for _, list := range [][]Version{f.Versions, f.Reverted} {
		if at := slices.IndexFunc(list, func(v Version) bool { return v.ID == id }); at >= 0 {
			return &list[at]
		}
	}
	return nil
}

func (f *Former) formerDeploy() *Deploy {
	if len(f.Versions) == 0 {
		return nil
	}

	v := slices.MaxFunc(f.All(), func(a, b Version) int { return cmp.Compare(a.rank(), b.rank()) })
	return &Deploy{Version: v.ID, Rank: v.Rank, Target: f.Versions[0].Target, Options: f.Versions[0].Options}
}

func (f *Former) complete() []Version {
	return slices.DeleteFunc(slices.Clone(f.Versions), func(v Version) bool { return !v.Complete() })
}

// stillRuns reports whether a stack has the template and the parameters of the newest complete version.
func (f *Former) stillRuns(now State) bool {
	complete := f.complete()
	return len(complete) > 0 && complete[0].Fingerprint == now.Fingerprint
}

func changesNothing(versions []deployed.Version) bool {
	return !slices.ContainsFunc(versions, func(v deployed.Version) bool { return !v.Found })
}

func (f *Former) beforeDeploy(version string, stored *deployed.Record, now State) {
	newer := cmp.Or(stored, &deployed.Record{}).Versions
	switch {
	case len(newer) == deployed.MaxVersions:
		f.Versions = nil
		f.Reverted = nil
		f.Follows = ""
		f.Entries = slices.DeleteFunc(f.Entries, func(e Entry) bool { return !e.ByRevert })
	case changesNothing(newer) && f.stillRuns(now):
		f.Follows = version
	}
}

// addFormerTo adds the versions to a stack's history, after those that it has kept since.
func (f *Former) addFormerTo(h *revert.History, now State) {
	newer := slices.Clone(h.Versions)
	recreated := slices.ContainsFunc(newer, func(v deployed.Version) bool { return v.Created && v.Revert == nil })
	if len(f.Versions) == 0 || recreated {
		return
	}

	converted := f.converted()
	if len(newer) == 0 || (changesNothing(newer) && f.stillRuns(now)) {
		if len(newer) > 0 {
			converted[0].Repeats = slices.DeleteFunc(h.Deploys(), func(s deployed.Source) bool { return s.Rollout == "" })
		}
		h.Versions = converted
		f.describePresent(h, now)
		return
	}

	// The oldest of the newer versions does not know what it has overwritten.
	follows := f.Follows
	if last := f.Versions[0]; !last.Complete() && !last.Overwrote {
		follows = cmp.Or(follows, last.ID)
	}
	oldest := &newer[len(newer)-1]
	intact := slices.ContainsFunc(newer[max(len(newer)-2, 0):], func(v deployed.Version) bool { return v.ID() == follows })
	oldest.Overwrote = !intact && oldest.Rollout != "" && oldest.Revert == nil
	if intact && oldest.Found && len(newer) > 1 {
		newer = newer[:len(newer)-1]
	}

	oldest.Found = oldest.Found && len(converted) == 0
	h.Versions = slices.Concat(newer, converted)
}

// describePresent completes the history of a stack that has made no version since.
func (f *Former) describePresent(h *revert.History, now State) {
	last := f.Versions[0]
	recorded := h.Has != nil || h.Partly != nil
	touched := last.Displaced || (!last.Untouched && last.Before != now.Content)
	unfinished := !last.Complete() && touched && (!recorded || (h.Has != nil && h.Has.Version == last.ID))
	if unfinished && h.Partly == nil {
		h.Partly = new(last.source())
	}

	if !recorded {
		h.StateETag = now.ETag
	}
	if h.Has == nil && len(h.Versions) > 0 {
		h.Has = new(h.Versions[0].Source)
		h.Has.Time = f.complete()[0].DeployedAt
	}

	byHotfix := h.Has != nil && h.Has.Rollout == ""
	h.Unrecorded = now.ETag != "" && (byHotfix || (h.Partly == nil && !f.stillRuns(now)) || (h.Partly != nil && now.Inputs == ""))
}

// converted returns the complete versions, newest first. The reverted ones follow the last version before them, and a revert to that
// one follows them.
func (f *Former) converted() []deployed.Version {
	complete := f.complete()
	if len(complete) == 0 {
		return nil
	}

	var sources []deployed.Source
	placed := len(f.Reverted) == 0
	for i, v := range complete {
		if !placed && (v.rank() < f.Reverted[0].rank() || i == len(complete)-1) {
			placed = true
			back := deployed.Source{
				Commit: v.Commit, Run: "to-" + v.ID, Rollout: v.ID, Version: v.ID, Time: v.DeployedAt, Revert: &runlog.Reversal{Version: v.ID, To: v.ID},
			}
			sources = append(sources, back)
			for _, reverted := range slices.SortedFunc(slices.Values(f.Reverted), func(a, b Version) int { return cmp.Compare(b.rank(), a.rank()) }) {
				sources = append(sources, reverted.source())
			}
		}
		sources = append(sources, v.source())
	}

	versions := make([]deployed.Version, len(sources))
	for i, s := range sources {
		if i > 0 && !s.Time.Before(versions[i-1].Time) {
			s.Time = versions[i-1].Time.Add(-time.Nanosecond)
		}
		versions[i] = deployed.Version{Source: s, Content: "converted", First: i == len(sources)-1}
	}
	return versions
}

// Files returns the file of each version, by its ID. They lack the stack's request, which only the version's assembly can supply.
func (f *Former) Files() map[string]*revert.File {
	files := map[string]*revert.File{}
	for _, v := range f.All() {
		files[v.ID] = &revert.File{Snapshots: v.Stacks, Entries: map[string]*state.Resource{}}
	}

	if complete := f.complete(); len(complete) > 0 {
		for _, e := range f.entriesByAge() {
			files[complete[0].ID].Entries[restore.ID(e.Resource)] = e.Resource
		}
	}
	return files
}

func (f *Former) entriesByAge() []Entry {
	return slices.SortedStableFunc(slices.Values(f.Entries), func(a, b Entry) int { return cmp.Compare(a.Rank, b.Rank) })
}

// LeftByReverts lets a deploy reuse the resources that reverts have retained, whose names it may need. It returns nil if there are none.
func (f *Former) LeftByReverts() *restore.Spec {
	left := &restore.Spec{Stacks: map[string]restore.Stack{}}
	for _, e := range f.entriesByAge() {
		if e.ByRevert {
			left.Retain(e.Stack, e.LogicalID, e.Resource)
		}
	}

	if len(left.Stacks) == 0 {
		return nil
	}
	return left
}

// MarkReused ends the reuse of the resources that a stack has again. If it deletes one later, another owner may take its name.
func (f *Former) MarkReused(family revert.Family) {
	present := map[string]bool{}
	for _, rec := range family {
		for _, r := range rec.Resources {
			present[restore.ID(r)] = true
		}
	}

	for i, e := range f.Entries {
		f.Entries[i].ByRevert = e.ByRevert && !present[restore.ID(e.Resource)]
	}
}

// notePrunes marks the stacks of an app that have only converted versions and no state. The app's next version has pruned each.
func notePrunes(stacks []Observed) {
	for _, s := range stacks {
		h := s.History
		if h.ETag != "" || h.Pruned != nil || len(h.Versions) == 0 {
			continue
		}

		for _, other := range stacks {
			for _, later := range other.History.Deploys() {
				isNext := later.Time.After(h.Versions[0].Time) && (h.Pruned == nil || later.Time.Before(h.Pruned.Time))
				if isNext && h.Index(later.ID()) < 0 {
					h.Pruned = &later
				}
			}
		}
	}
}
