package board

import (
	"cmp"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/freeze"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/state/driftrecord"
)

// maxPlaces limits the pairs of account and region that App.Place names.
const maxPlaces = 2

// board arranges the apps in tables. It leaves out an app that runs nowhere and has nothing to report, such as a destroyed one.
func (r *reader) board(apps []*app) Board {
	b := Board{Tables: []Table{}}
	var shown []*column
	rowsNamed := map[string]int{}
	for _, a := range apps {
		columns := r.columns(a)
		row := r.row(a, columns)
		if !slices.ContainsFunc(row.Cells, func(c Cell) bool { return len(c.Running)+len(c.Activity) > 0 }) {
			continue
		}
		shown = append(shown, columns...)
		for _, name := range row.Stacks {
			rowsNamed[name]++
		}

		names := collections.Map(columns, func(c *column) string { return c.name })
		i := slices.IndexFunc(b.Tables, func(t Table) bool { return slices.Equal(t.Environments, names) })
		if i < 0 {
			i = len(b.Tables)
			b.Tables = append(b.Tables, Table{Environments: names})
		}
		b.Tables[i].Apps = append(b.Tables[i].Apps, row)
	}

	byStacks := func(a, b App) int { return cmp.Or(slices.Compare(a.Stacks, b.Stacks), cmp.Compare(a.Place, b.Place)) }
	for _, t := range b.Tables {
		for i, row := range t.Apps {
			if !slices.ContainsFunc(row.Stacks, func(name string) bool { return rowsNamed[name] > 1 }) {
				t.Apps[i].Place = ""
			}
		}
		slices.SortStableFunc(t.Apps, byStacks)
	}
	slices.SortStableFunc(b.Tables, func(a, b Table) int { return byStacks(a.Apps[0], b.Apps[0]) })
	b.Freezes = r.freezesOf(shown...)
	return b
}

func (r *reader) row(a *app, columns []*column) App {
	activities := make([]map[string]Activity, len(a.rollouts))
	for i, f := range a.rollouts {
		activities[i] = r.activities(f, columns, i == len(a.rollouts)-1)
	}

	var row App
	var places []string
	for _, c := range columns {
		cell := Cell{Running: r.running(c.deployed), Activity: []Activity{}}
		for i, f := range a.rollouts {
			activity, has := activities[i][c.name]
			overtaken := slices.ContainsFunc(cell.Running, func(v Running) bool { return r.rank(v.Version) > f.rank })
			if !has || r.isHistory(f, a.rollouts[i+1:], c.deployed, overtaken) {
				continue
			}

			if overtaken { // The step would fail as stale.
				activity.withhold("was overtaken")
			}
			cell.Activity = append(cell.Activity, activity)
		}
		cell.Activity = r.withRecorded(cell.Activity, c.deployed)
		cell.Frozen = slices.ContainsFunc(r.freezesOf(c), func(f Freeze) bool { return f.Current })
		r.addStacks(&cell, c)

		row.Cells = append(row.Cells, cell)
		for _, stack := range c.stacks {
			row.Stacks = append(row.Stacks, stack.Name)
			places = append(places, stack.Account+" "+stack.Region)
		}
	}

	row.Stacks = collections.SortUnique(row.Stacks)
	row.Place = texts.FirstFew(collections.SortUnique(places), maxPlaces)
	nameOrigins(row)
	return row
}

// addStacks gives a cell its deployed stacks and their drift.
func (r *reader) addStacks(cell *Cell, c *column) {
	for _, s := range c.deployed {
		cell.Stacks = append(cell.Stacks, CellStack{StackRef: s.StackRef, Deployed: cmp.Or(s.Has(), &deployed.Source{}).Time})
		cell.Drifted += len(cmp.Or(r.Drift[s.StackRef], &driftrecord.Record{}).Findings)
	}
}

// isHistory reports whether the line of an ended rollout no longer matters to a cell, because of a retry or a later deploy. The line stays
// as long as one of the stacks runs the version that has failed.
func (r *reader) isHistory(f followed, newer []followed, stacks []deployed.Stack, overtaken bool) bool {
	end := f.summary.FinishedAt
	if f.summary.Status == eventlog.Expired {
		end = f.summary.ApprovalUntil
	}

	runsIt := func(s deployed.Stack) bool {
		return s.Has() != nil && s.Has().Rollout == f.ID && s.Has().Version == f.Version
	}
	isRetry := func(later followed) bool { return !f.isRevert() && later.Version == f.Version }
	deployedLater := func(s deployed.Stack) bool {
		return s.Has() != nil && (s.Has().Time.After(end) || r.rank(s.Has().Rollout) > f.rank)
	}
	switch {
	case end.IsZero():
		return false
	case slices.ContainsFunc(newer, isRetry), f.outdated && !hasDeployed(f.ID, stacks):
		return true
	case slices.ContainsFunc(stacks, runsIt):
		return false
	}
	return overtaken || slices.ContainsFunc(stacks, deployedLater)
}

// freezesOf returns the current and coming freezes of the columns' stacks.
func (r *reader) freezesOf(columns ...*column) []Freeze {
	list := []Freeze{}
	for _, f := range r.Freezes {
		notice, applies := freeze.NoticeOf(f, r.Now)
		if !applies {
			continue
		}

		shown := Freeze{Notice: notice}
		for _, c := range columns {
			for _, stack := range c.stacks {
				if freeze.Covers(f, stack) {
					shown.Stacks = append(shown.Stacks, stack.Name)
					shown.Environments = append(shown.Environments, c.name)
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
