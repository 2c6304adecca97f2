package views

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/mode/runchanges"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// runRow has the cells of a run in a list. A cell is "" if the run has no value for it.
type runRow struct{ run, command, stacks, region, requested, by, commit, took, state, changes string }

// RunTable prints a table of runs. It omits the columns for the region and the commit if they are empty. A narrow terminal also
// lacks the times, because a run's ID begins with its time.
func (s *Streams) RunTable(list []RunEntry) {
	if len(list) == 0 {
		s.Notice("There are no runs.")
		return
	}
	rows := runRows(list)
	regions := slices.ContainsFunc(rows, func(r runRow) bool { return r.region != "" })
	commits := slices.ContainsFunc(rows, func(r runRow) bool { return r.commit != "" })
	times := true
	cells := func(r runRow) []string {
		cells := []string{r.run, r.command, r.stacks}
		if regions {
			cells = append(cells, cmp.Or(r.region, "-"))
		}
		if times {
			cells = append(cells, r.requested)
		}
		cells = append(cells, r.by)
		if commits {
			cells = append(cells, cmp.Or(r.commit, "-"))
		}
		if times {
			cells = append(cells, cmp.Or(r.took, "-"))
		}
		return append(cells, r.state, cmp.Or(r.changes, "-"))
	}

	heading := runRow{"run", "command", "stacks", "region", "requested", "by", "commit", "took", "state", "changes"}
	times = s.fits(append(collections.Map(rows, cells), cells(heading)))
	s.table(cells(heading), collections.Map(rows, cells), "command", "stacks", "by", "state")
}

// RunTables prints the runs of a caller's own stacks, and then any others.
func (s *Streams) RunTables(own, others []RunEntry) {
	s.RunTable(own)
	if len(others) > 0 {
		s.Text("")
		s.Text("Runs of other stacks:")
		s.RunTable(others)
	}
}

func runRows(list []RunEntry) (rows []runRow) {
	var stacks []addrs.StackRef
	for _, e := range list {
		stacks = append(stacks, e.stacks...)
	}
	among := addrs.Of(stacks...)
	severalRegions := len(regionsOf(stacks)) > 1
	for _, e := range list {
		row := runRow{
			run: Clean(e.RunID), command: Clean(e.commandName()), stacks: Clean(e.labels(among)), requested: formatTime(cmp.Or(e.RequestedAt, e.CreatedAt)),
			by: Clean(requester(e.Audit)), state: e.statusText(), changes: Clean(changesOf(e)),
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

func regionsOf(stacks []addrs.StackRef) []string {
	return collections.SortUnique(collections.Map(stacks, func(s addrs.StackRef) string { return s.Region }))
}

// changesOf says what a run has done to the resources that the list is about, or else gives its counts.
func changesOf(e RunEntry) string {
	if id := audit.StartedRollout(e.Audit); id != "" {
		return "see rollout " + id
	}

	if e.Standing == standing.NeedsApproval && e.Waiting != nil {
		return requestLine(e.Waiting.Changes, cmp.Or(e.Audit, &runlog.Audit{}).Message)
	}

	var parts []string
	for _, r := range e.Resources {
		stack := cmp.Or(e.Stacks...)
		name := addrs.InStack(stack, r.LogicalID, r.ConstructPath)
		if r.Move != nil {
			name = runchanges.NameOf(r.Move.From, stack) + " to " + runchanges.NameOf(r.Move.To, stack)
		}

		part := texts.JoinNonEmpty(": ", r.Action+" "+name, strings.Join(r.Properties, ", "))
		if r.Effect != runchanges.Applied {
			part += " (" + string(r.Effect) + ")"
		}
		parts = append(parts, part)
	}
	countsResources := !slices.Contains(tasks.ReadingCommands, e.Command) && !audit.PublishesOnly(e.Audit) && e.Command != audit.PolicyPut
	notCounted := e.Counts == (runlog.Counts{}) && (e.Status != runlog.StatusClosed || !countsResources)
	if len(parts) > 0 || notCounted || (audit.IsDryRun(e.Audit) && e.Counts.Drifted == 0) {
		return strings.Join(parts, "; ")
	}
	return countsOf(e.Result, e.Counts)
}

// countsOf returns the counts of a run. It is "" for a run that has ended early without any, because "no changes" would say that its stacks
// were up to date.
func countsOf(result runlog.Result, counts runlog.Counts) string {
	if counts == (runlog.Counts{}) && (result == runlog.ResultFailed || result == runlog.ResultPartial) {
		return ""
	}
	return CountsLine(counts)
}

// maxListedMessage limits the characters of a requester's message in a list.
const maxListedMessage = 60

// requestLine describes a request for approval by its changes and its requester's message.
func requestLine(changes, message string) string {
	if message == "" {
		return changes
	}
	return texts.JoinNonEmpty(": ", changes, `"`+texts.Fit(strings.Join(strings.Fields(message), " "), maxListedMessage)+`"`)
}

// WaitingRollout says that a rollout waits for an approval of its own, and what the approver would agree to.
func (s *Streams) WaitingRollout(id string, events []eventlog.Event) {
	var plans []string
	for _, e := range events {
		switch e.Type {
		case eventlog.Planned:
			plans = append(plans, e.Data.Environment+" has "+e.Message)
		case eventlog.RunStarted, eventlog.ApprovalDecided:
			plans = nil
		}
	}

	about := requestLine(texts.FirstFew(plans, maxListedStacks), events[0].Request)
	if about != "" {
		about = " (" + Clean(about) + ")"
	}
	s.Notice("Rollout %s waits for an approval%s. %s shows its plans.", id, about, diag.Slipway("runs show", id))
}
