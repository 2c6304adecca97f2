package board

import (
	"cmp"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/freeze"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// board arranges the apps in tables. It leaves out an app that runs nowhere and has nothing to report, such as a destroyed one.
func (r *reader) board(apps []*app) Board {
	b := Board{Tables: []Table{}}
	var shown []eventlog.Environment
	for _, a := range apps {
		environments := r.environments(a)
		row := r.row(a, environments)
		if !slices.ContainsFunc(row.Cells, func(c Cell) bool { return len(c.Running)+len(c.Activity) > 0 }) {
			continue
		}
		shown = append(shown, environments...)

		names := collections.Map(environments, func(e eventlog.Environment) string { return e.Name })
		i := slices.IndexFunc(b.Tables, func(t Table) bool { return slices.Equal(t.Environments, names) })
		if i < 0 {
			i = len(b.Tables)
			b.Tables = append(b.Tables, Table{Environments: names})
		}
		b.Tables[i].Apps = append(b.Tables[i].Apps, row)
	}

	byStacks := func(a, b App) int { return slices.Compare(a.Stacks, b.Stacks) }
	for _, t := range b.Tables {
		slices.SortStableFunc(t.Apps, byStacks)
	}
	slices.SortStableFunc(b.Tables, func(a, b Table) int { return byStacks(a.Apps[0], b.Apps[0]) })
	b.Freezes = r.freezesOf(shown)
	return b
}

func (r *reader) row(a *app, environments []eventlog.Environment) App {
	activities := make([]map[string]Activity, len(a.rollouts))
	for i, f := range a.rollouts {
		activities[i] = r.activities(f, environments, i == len(a.rollouts)-1)
	}

	var row App
	for _, e := range environments {
		cell := Cell{Running: r.running(a, e.Name), Activity: []Activity{}}
		for i, f := range a.rollouts {
			activity, has := activities[i][e.Name]
			overtaken := slices.ContainsFunc(cell.Running, func(v Running) bool { return r.rank(v.Version) > r.rank(f.ID) })
			retried := !isRevert(f.Entry) && slices.ContainsFunc(a.rollouts[i+1:], func(later followed) bool { return later.Version == f.Version })
			ended := f.summary.Over() || f.summary.Status == eventlog.Expired
			if !has || (ended && (overtaken || retried)) {
				continue
			}

			if overtaken && activity.State == NeedsApproval { // The step would fail as stale.
				activity.Text += ", but was overtaken"
				activity.Next = ""
			}
			cell.Activity = append(cell.Activity, activity)
		}
		r.noteReverted(&cell, a, e.Name)
		cell.Running = slices.DeleteFunc(cell.Running, func(v Running) bool { return isArriving(v, cell.Activity) })
		cell.Frozen = slices.ContainsFunc(r.freezesOf([]eventlog.Environment{e}), func(f Freeze) bool { return f.Current })

		row.Cells = append(row.Cells, cell)
		row.Stacks = append(row.Stacks, namesOf(e.Stacks)...)
	}
	row.Stacks = collections.SortUnique(row.Stacks)
	return row
}

// isArriving reports whether a version is incomplete only because it is being deployed, which an activity already tells.
func isArriving(v Running, activities []Activity) bool {
	deploys := func(a Activity) bool { return a.Version == v.Version && a.State == Deploying }
	return v.Status == versions.StatusIncomplete && slices.ContainsFunc(activities, deploys)
}

func namesOf(stacks []addrs.StackRef) []string {
	return collections.Map(stacks, func(s addrs.StackRef) string { return s.Name })
}

// rank is greater for a newer rollout. It is 0 for one that the index no longer has.
func (r *reader) rank(id string) int { return r.entries[id].rank }

// running returns the versions of an app in an environment, the newest first. Stacks with the same version and status share an element.
func (r *reader) running(a *app, environment string) []Running {
	list := []Running{}
	for _, d := range a.deployed {
		if d.Environment != environment {
			continue
		}

		i := slices.IndexFunc(list, func(v Running) bool { return v.Version == d.Version && v.Status == d.Status })
		if i < 0 {
			i = len(list)
			list = append(list, Running{Version: d.Version, Commit: d.Commit, Subject: r.entries[d.Version].Subject, Status: d.Status})
		}
		list[i].Stacks = collections.SortUnique(append(list[i].Stacks, d.Stacks...))
		if d.Since.After(list[i].Since) {
			list[i].Since = d.Since
		}
	}
	slices.SortStableFunc(list, func(a, b Running) int { return cmp.Compare(r.rank(b.Version), r.rank(a.Version)) })
	return list
}

// noteReverted tells of the version that an environment was last reverted from, until a newer one runs there. The version records have it,
// whichever rollout has made the revert.
func (r *reader) noteReverted(cell *Cell, a *app, environment string) {
	for _, d := range a.deployed {
		if d.Environment != environment || len(d.Reverted) == 0 || r.rank(d.Reverted[0]) <= r.rank(d.Version) {
			continue
		}

		e := r.entries[d.Reverted[0]]
		reverted := Activity{Rollout: e.ID, Version: e.ID, Commit: e.Commit, Subject: e.Subject, State: Reverted, Text: "was reverted"}
		i := slices.IndexFunc(cell.Activity, func(other Activity) bool { return other.Version == e.ID })
		switch {
		case i < 0:
			cell.Activity = append(cell.Activity, reverted)
		case cell.Activity[i].State == Failed && cell.Activity[i].Rollout == e.ID:
			cell.Activity[i] = reverted
		}
	}
	slices.SortStableFunc(cell.Activity, func(a, b Activity) int { return cmp.Compare(r.rank(a.Rollout), r.rank(b.Rollout)) })
}

// freezesOf returns the current and coming freezes of the environments' stacks.
func (r *reader) freezesOf(environments []eventlog.Environment) []Freeze {
	list := []Freeze{}
	for _, f := range r.Freezes {
		from, until := freeze.Period(f)
		if !until.After(r.Now) {
			continue
		}

		shown := Freeze{Reason: state.Printable(f.Reason), From: from, Until: until, Current: !r.Now.Before(from)}
		for _, e := range environments {
			for _, stack := range e.Stacks {
				if freeze.Covers(f, stack) {
					shown.Stacks = append(shown.Stacks, stack.Name)
					shown.Environments = append(shown.Environments, e.Name)
				}
			}
		}
		if len(shown.Stacks) > 0 {
			shown.Stacks = collections.SortUnique(shown.Stacks)
			shown.Environments = collections.SortUnique(shown.Environments)
			list = append(list, shown)
		}
	}
	slices.SortStableFunc(list, func(a, b Freeze) int { return a.From.Compare(b.From) })
	return list
}
