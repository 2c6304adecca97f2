package views

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/charmbracelet/x/ansi"

	"github.com/slipway-cdk/slipway/internal/core/audit"
	"github.com/slipway-cdk/slipway/internal/core/tasks"
	"github.com/slipway-cdk/slipway/internal/model/addrs"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/internal/util/texts"
	"github.com/slipway-cdk/slipway/pkg/construct"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// runRow has the cells of a run in a list. A cell is "" if the run has no value for it.
type runRow struct{ run, command, stacks, region, requested, by, commit, took, state, changes string }

// RunTable prints one line for each run. On a terminal that is too narrow for that, each run gets a second line.
func (s *Streams) RunTable(list []RunEntry) {
	if len(list) == 0 {
		s.Notice("There are no runs.")
		return
	}
	rows := runRows(list)
	lines := wideRuns(rows)
	if width := s.Out.Width(); width > 0 && slices.ContainsFunc(lines, func(line string) bool { return ansi.StringWidth(line) > width }) {
		lines = narrowRuns(rows, width)
	}
	for _, line := range lines {
		_, _ = fmt.Fprintln(s.Out, line)
	}
}

func runRows(list []RunEntry) (rows []runRow) {
	var stacks []runlog.StackRef
	for _, e := range list {
		stacks = append(stacks, e.stacks...)
	}
	among := addrs.Of(stacks...)
	severalRegions := len(regionsOf(stacks)) > 1
	for _, e := range list {
		row := runRow{
			run: Clean(e.RunID), command: Clean(audit.CommandName(e.Command, e.Audit)), stacks: Clean(e.labels(among)), requested: formatTime(e.CreatedAt),
			by: Clean(requester(e.Audit)), state: stateOf(e), changes: Clean(changesOf(e)),
		}
		if severalRegions {
			row.region = Clean(strings.Join(regionsOf(e.stacks), ", "))
		}
		if e.Audit != nil {
			row.commit = Clean(audit.ShortCommit(e.Audit.Commit))
		}
		if !e.FinishedAt.IsZero() && !e.StartedAt.IsZero() {
			row.took = Elapsed(e.FinishedAt.Sub(e.StartedAt))
		}
		rows = append(rows, row)
	}
	return rows
}

func regionsOf(stacks []runlog.StackRef) []string {
	return collections.SortUnique(collections.Map(stacks, func(s runlog.StackRef) string { return s.Region }))
}

// changesOf says what a run has done to the resources that the list is about, or else gives its counts.
func changesOf(e RunEntry) string {
	var parts []string
	for _, r := range e.Resources {
		name := construct.Origin{ConstructPath: r.ConstructPath}.Label(r.LogicalID)
		parts = append(parts, texts.JoinNonEmpty(": ", r.Action+" "+name, strings.Join(r.Properties, ", ")))
	}
	countsResources := !slices.Contains(tasks.ReadingCommands, e.Command) && !audit.PublishesOnly(e.Audit)
	notCounted := e.Counts == (runlog.Counts{}) && (e.Status != runlog.StatusClosed || !countsResources)
	if len(parts) > 0 || notCounted || (audit.IsDryRun(e.Audit) && e.Counts.Drifted == 0) {
		return strings.Join(parts, "; ")
	}
	return CountsLine(e.Counts)
}

// wideRuns lays out a table. It omits the columns for the region and the commit if they are empty.
func wideRuns(rows []runRow) []string {
	heading := runRow{"RUN", "COMMAND", "STACKS", "REGION", "REQUESTED", "BY", "COMMIT", "TOOK", "STATE", "CHANGES"}
	regions := slices.ContainsFunc(rows, func(r runRow) bool { return r.region != "" })
	commits := slices.ContainsFunc(rows, func(r runRow) bool { return r.commit != "" })
	var table [][]string
	for _, r := range append([]runRow{heading}, rows...) {
		cells := []string{r.run, r.command, r.stacks}
		if regions {
			cells = append(cells, cmp.Or(r.region, "-"))
		}
		cells = append(cells, r.requested, r.by)
		if commits {
			cells = append(cells, cmp.Or(r.commit, "-"))
		}
		table = append(table, append(cells, cmp.Or(r.took, "-"), r.state, cmp.Or(r.changes, "-")))
	}
	return columns(table, 0)
}

// narrowRuns lays out the cells of a fixed width as a table, and the others as text below each row. It omits the duration.
func narrowRuns(rows []runRow, width int) []string {
	table := [][]string{{"RUN", "COMMAND", "REQUESTED", "STATE"}}
	for _, r := range rows {
		table = append(table, []string{r.run, r.command, r.requested, r.state})
	}
	lines := columns(table, width)
	labelled := func(label, cell string) string {
		if cell == "" || cell == "-" {
			return ""
		}
		return label + cell
	}
	for i, r := range rows {
		what := texts.JoinNonEmpty(": ", texts.JoinNonEmpty(" in ", r.stacks, r.region), r.changes)
		who := texts.JoinNonEmpty(", ", labelled("by ", r.by), labelled("commit ", r.commit))
		if text := texts.JoinNonEmpty("; ", what, who); text != "" {
			lines[i+1] += "\n" + wrap("  "+text, width, 2)
		}
	}
	return lines
}
