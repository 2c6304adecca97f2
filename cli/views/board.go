package views

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/charmbracelet/x/ansi"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/rollout/board"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

const (
	// maxBoardStacks limits how many stacks a row or a sentence of the board names.
	maxBoardStacks = 6
	// stacksColumnWidth is the width at which the names of an app's stacks continue in the next line.
	stacksColumnWidth = 32
)

// RolloutBoard prints a list of rollouts, and below it the board: where each app is on its way to production, the freezes, and the commands
// that let a rollout continue.
func (s *Streams) RolloutBoard(list []eventlog.Listed, b board.Board, now time.Time) {
	s.rolloutTable(list)
	for _, t := range b.Tables {
		s.Text("")
		s.boardTable(t, now)
	}

	if len(b.Freezes)+len(b.Requests) > 0 {
		s.Text("")
	}
	for _, r := range b.Requests {
		s.Out.printWrapped(Clean(fmt.Sprintf("%s: run %s %s.", r.About, r.Run, r.Text)), 2)
	}
	for _, f := range b.Freezes {
		s.Out.printWrapped(Clean(freezeSentence(f)), 2)
	}

	for _, t := range b.Tables {
		for _, app := range t.Apps {
			s.adviseOn(app)
		}
	}
	s.rolloutWaits(list, b)
}

// boardTable prints one column for each environment. If the columns don't fit, it prints each app's environments below each other.
func (s *Streams) boardTable(t board.Table, now time.Time) {
	environments := collections.Map(t.Environments, Clean)
	rows := [][]string{append([]string{"STACKS"}, environments...)}
	for _, app := range t.Apps {
		columns := [][]string{stacksColumn(app.Stacks)}
		if app.Place != "" {
			columns[0] = append(columns[0], Clean(app.Place))
		}
		for _, cell := range app.Cells {
			columns = append(columns, s.cellLines(cell, now))
		}
		rows = append(rows, sideBySide(columns)...)
	}

	starts := columnStarts(rows, 0)
	width := s.Out.Width()
	if width == 0 || starts[len(starts)-1]-columnGap <= width {
		for _, row := range rows {
			_, _ = fmt.Fprintln(s.Out.Writer, columnRow(row, starts, 0))
		}
		return
	}

	starts = columnStarts(collections.Map(environments, func(name string) []string { return []string{"  " + name, ""} }), 0)
	for _, app := range t.Apps {
		s.Out.printWrapped(s.Out.palette().bold(Clean(texts.JoinNonEmpty(" in ", texts.FirstFew(app.Stacks, maxBoardStacks), app.Place))), 0)
		for i, cell := range app.Cells {
			for _, row := range sideBySide([][]string{{"  " + environments[i]}, s.cellLines(cell, now)}) {
				_, _ = fmt.Fprintln(s.Out.Writer, columnRow(row, starts, width))
			}
		}
	}
}

// sideBySide turns columns of lines into rows. It fills a short column with empty cells.
func sideBySide(columns [][]string) (rows [][]string) {
	for i, column := range columns {
		for line, text := range column {
			if line == len(rows) {
				rows = append(rows, make([]string, len(columns)))
			}
			rows[line][i] = text
		}
	}
	return rows
}

// stacksColumn returns the lines with the names of an app's stacks. Each line but the last ends in a comma.
func stacksColumn(stacks []string) []string {
	lines := []string{""}
	for name := range strings.SplitAfterSeq(Clean(texts.FirstFew(stacks, maxBoardStacks)), ", ") {
		last := &lines[len(lines)-1]
		if *last != "" && ansi.StringWidth(*last+name) > stacksColumnWidth {
			lines = append(lines, name)
		} else {
			*last += name
		}
	}
	return collections.Map(lines, strings.TrimSpace)
}

func (s *Streams) cellLines(cell board.Cell, now time.Time) (lines []string) {
	for _, v := range cell.Running {
		text := texts.JoinNonEmpty(", ", ago(v.Since, now), string(v.Mark))
		if len(cell.Running) > 1 {
			text += " (" + texts.FirstFew(v.Stacks, 2) + ")"
		}
		lines = append(lines, Clean(v.Name+"  "+text))
	}

	p := s.Out.palette()
	for _, a := range cell.Activity {
		text := a.Text
		if a.Approval != nil {
			text += " (" + board.ShortID(a.Approval.ID()) + ")"
		}

		text = Clean(text)
		switch a.Standing {
		case standing.Failed, standing.Refused, standing.Expired:
			text = p.red(text)
		case standing.NeedsApproval, standing.Paused, standing.Partial:
			text = p.yellow(text)
		}
		lines = append(lines, texts.JoinNonEmpty("  ", Clean(a.Name), text))
	}
	if cell.Drifted > 0 {
		lines = append(lines, p.yellow(texts.Plural(cell.Drifted, "resource")+" with drift"))
	}

	if len(lines) == 0 {
		return []string{"-"}
	}
	return lines
}

// ago returns roughly how long before now something has happened, or "" for the zero time.
func ago(t, now time.Time) string {
	const day = 24 * time.Hour
	switch age := now.Sub(t); {
	case t.IsZero():
		return ""
	case age < time.Minute:
		return "just now"
	case age < time.Hour:
		return fmt.Sprintf("%d min ago", age/time.Minute)
	case age < day:
		return fmt.Sprintf("%d h ago", age/time.Hour)
	default:
		return texts.Plural(int(age/day), "day") + " ago"
	}
}

func freezeSentence(f board.Freeze) string {
	kind := "Freeze"
	period := "until " + formatTime(f.Until)
	if !f.Current {
		kind = "Coming freeze"
		period = "from " + formatTime(f.From) + " " + period
	}
	return fmt.Sprintf("%s of %s in %s, %s: %s.", kind, texts.FirstFew(f.Stacks, maxBoardStacks), strings.Join(f.Environments, ", "), period,
		strings.TrimSuffix(f.Reason, "."))
}

// adviseOn prints each command that lets one of an app's rollouts continue.
func (s *Streams) adviseOn(app board.App) {
	printed := map[string]bool{}
	for _, cell := range app.Cells {
		for _, a := range cell.Activity {
			if a.Next == "" || printed[a.Next] {
				continue
			}
			printed[a.Next] = true

			advice := "An approver can run `" + a.Next + "`."
			switch a.Standing {
			case standing.Paused:
				advice = "`" + a.Next + "` resumes it."
			case standing.Refused:
				advice = "`" + a.Next + "` repeats the stage that a freeze has refused."
			}
			s.Notice("Rollout %s of %s: %s", a.Rollout, texts.FirstFew(app.Stacks, 2), a.Advised.Of(advice))
		}
	}
}

// rolloutWaits prints what the runs of the listed rollouts wait for, unless the board tells it. The reason for an approval has the command
// that gives it, so it is printed only if the board shows that no freeze would refuse that command.
func (s *Streams) rolloutWaits(list []eventlog.Listed, b board.Board) {
	for _, r := range list {
		if r.RunWait == nil {
			continue
		}

		wait := *r.RunWait
		if wait.For == runlog.ForApproval {
			shown := b.ActivitiesOf(r.ID)
			if slices.ContainsFunc(shown, func(a board.Activity) bool { return a.Approval != nil }) {
				continue
			}
			if len(shown) == 0 || b.HoldsBack(r.ID) {
				wait.Reason = "the admission policy demands an approval"
			}
		}
		s.Notice("Rollout %s: %s", r.ID, wait.Sentence())
	}
}
