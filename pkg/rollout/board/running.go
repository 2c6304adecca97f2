package board

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// hasDeployed reports whether a rollout has deployed what one of the stacks runs.
func hasDeployed(rollout string, stacks []deployed.Stack) bool {
	return slices.ContainsFunc(stacks, func(s deployed.Stack) bool { return s.Has() != nil && s.Has().Rollout == rollout })
}

// unconfirmed returns the newest complete version of a stack of which no successful deploy is recorded.
func (r *reader) unconfirmed(s deployed.Stack) (versions.Version, bool) {
	if record := r.Versions[s.StackRef]; record != nil && s.HasState {
		if i := slices.IndexFunc(record.Versions, versions.Version.Complete); i >= 0 {
			return record.Versions[i], true
		}
	}
	return versions.Version{}, false
}

func originOf(s *deployed.Source) Origin {
	if s.CommitOf != "" && s.Rollout != "" { // The rollout has never deployed that commit.
		return Origin{Run: s.CommitOf, Commit: s.Commit, Subject: s.Subject}
	}

	o := Origin{Rollout: s.Rollout, Version: s.Version, Commit: s.Commit, Subject: s.Subject}
	if s.Rollout == "" {
		o.Run = s.Run
	}
	return o
}

// same reports whether two origins are the same code. Plain deploys of one commit are, whichever runs they had.
func (o Origin) same(other Origin) bool {
	named := o.Commit != "" || o.Version != ""
	return o.Commit == other.Commit && o.Version == other.Version && (named || o.Run == other.Run)
}

// runningOf returns what one stack runs.
func (r *reader) runningOf(s deployed.Stack) Running {
	if has := s.Has(); has != nil {
		return Running{Origin: originOf(has), Since: has.Time, Mark: s.Mark}
	}

	running := Running{Mark: cmp.Or(s.Mark, NotConfirmed)}
	if v, known := r.unconfirmed(s); known {
		running.Origin = Origin{Rollout: v.ID, Version: v.ID, Commit: v.Commit, Subject: cmp.Or(r.byID[v.ID], &entry{}).Subject}
		running.Since = v.DeployedAt
	}
	return running
}

// running returns what the stacks run, the newest first. Stacks with the same code and mark share an element, which has their last deploy.
func (r *reader) running(stacks []deployed.Stack) []Running {
	list := []Running{}
	for _, s := range stacks {
		one := r.runningOf(s)
		i := slices.IndexFunc(list, func(other Running) bool { return other.same(one.Origin) && other.Mark == one.Mark })
		if i < 0 {
			i = len(list)
			list = append(list, one)
		}

		if one.Since.After(list[i].Since) {
			list[i].Origin = one.Origin
			list[i].Since = one.Since
		}
		list[i].Stacks = append(list[i].Stacks, s.Name)
	}

	for i := range list {
		list[i].Stacks = collections.SortUnique(list[i].Stacks)
	}
	slices.SortStableFunc(list, func(a, b Running) int { return b.Since.Compare(a.Since) })
	return list
}

// holds is the text of the line for a revert that holds a stack.
const holds = "is a revert, so the next deploy needs consent"

// withRecorded adds what the records of a cell's stacks tell besides what they run, unless a rollout's own line tells it.
func (r *reader) withRecorded(activities []Activity, stacks []deployed.Stack) []Activity {
	for _, s := range stacks {
		if s.Record == nil {
			continue
		}

		if from := s.Record.Reverted; from != nil && r.wentBack(from, s.Has()) {
			reverted := Activity{Origin: originOf(from), Standing: standing.Failed, Text: "was reverted"}
			if !slices.ContainsFunc(activities, func(a Activity) bool { return a.same(reverted.Origin) }) {
				activities = slices.Insert(activities, 0, reverted)
			}
		}

		if held := s.Record.HeldBy; held != "" && !slices.ContainsFunc(activities, func(a Activity) bool { return a.Run == held && a.Text == holds }) {
			activities = append(activities, Activity{Origin: Origin{Run: held}, Standing: standing.Succeeded, Text: holds})
		}

		if failed := s.Record.RolledBack; len(failed) > 0 && failed[0].Rollout == "" && s.Has() != nil && failed[0].Time.After(s.Has().Time) {
			rolledBack := Activity{Origin: originOf(&failed[0]), Standing: standing.Failed, Text: "has failed, and was rolled back"}
			if !slices.ContainsFunc(activities, func(a Activity) bool { return a.Run == rolledBack.Run }) {
				activities = append(activities, rolledBack)
			}
		}

		if s.Record.Partly != nil {
			partly := Activity{Origin: originOf(s.Record.Partly), Standing: standing.Partial, Text: "is deployed in part"}
			told := func(a Activity) bool { return a.Rollout == partly.Rollout && (a.Rollout != "" || a.Run == partly.Run) }
			if !slices.ContainsFunc(activities, told) {
				activities = append(activities, partly)
			}
		}
	}
	return activities
}

// wentBack reports whether a revert has left what it found. It may also return to the same version after a failed deploy, or to a newer one.
func (r *reader) wentBack(from, to *deployed.Source) bool {
	if to == nil || originOf(from).same(originOf(to)) {
		return false
	}
	return r.rank(from.Version) == 0 || r.rank(from.Version) > r.rank(to.Version)
}

// nameOrigins sets the name of each line in a row.
func nameOrigins(row App) {
	var origins []*Origin
	for _, cell := range row.Cells {
		for i := range cell.Running {
			cell.Running[i].Name = "unknown"
			origins = append(origins, &cell.Running[i].Origin)
		}
		for i := range cell.Activity {
			origins = append(origins, &cell.Activity[i].Origin)
		}
	}

	for _, o := range origins {
		isTwin := func(other *Origin) bool {
			return other.Commit == o.Commit && other.Version != "" && other.Version != o.Version
		}
		switch {
		case o.Commit != "" && o.Version != "" && slices.ContainsFunc(origins, isTwin):
			o.Name = shortCommit(o.Commit) + " (" + ShortID(o.Version) + ")"
		case o.Commit != "":
			o.Name = shortCommit(o.Commit)
		case o.Version != "":
			o.Name = o.Version
		case o.Run != "":
			o.Name = "run " + ShortID(o.Run)
		}
	}
}

// shortCommit keeps eight digits of a hash, and the suffix "-dirty".
func shortCommit(commit string) string {
	hash, _, _ := strings.Cut(commit, "-")
	return hash[:min(len(hash), 8)] + commit[len(hash):]
}

// ShortID keeps the end of the ID of a run or a rollout, which commands accept for the whole.
func ShortID(id string) string { return "…" + id[max(len(id)-6, 0):] }
