package views

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/internal/feature/stacklist"
	"github.com/slipway-cdk/slipway/internal/util/texts"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// table prints rows in columns without a frame.
func (s *Streams) table(header []string, rows [][]string) {
	cells := make([][]string, len(rows)+1)
	for _, name := range header {
		cells[0] = append(cells[0], strings.ToUpper(name))
	}
	for i, row := range rows {
		for _, cell := range row {
			cells[i+1] = append(cells[i+1], strings.TrimRight(Clean(cell), " "))
		}
	}
	for _, line := range columns(cells, s.Out.Width()) {
		_, _ = fmt.Fprintln(s.Out, line)
	}
}

// tableWithAccounts prints a table that has a "region" column. If the rows span several accounts, it inserts an "account" column before
// the "region" column.
func (s *Streams) tableWithAccounts(header []string, rows [][]string, account func(row int) string) {
	accounts := map[string]bool{}
	for i := range rows {
		accounts[account(i)] = true
	}
	delete(accounts, "")
	if len(accounts) > 1 {
		column := slices.Index(header, "region")
		header = slices.Insert(header, column, "account")
		for i := range rows {
			rows[i] = slices.Insert(rows[i], column, account(i))
		}
	}
	s.table(header, rows)
}

// StackEntry is one stack in the output of the list and synth commands.
type StackEntry struct {
	ID          string   `json:"id"`
	DisplayName string   `json:"displayName"`
	Name        string   `json:"name"`
	Account     string   `json:"account,omitempty"`
	Region      string   `json:"region,omitempty"`
	DependsOn   []string `json:"dependsOn"`
}

// StackNames prints one display name per line.
func (s *Streams) StackNames(list []StackEntry) {
	for _, e := range list {
		_, _ = fmt.Fprintln(s.Out, Clean(e.DisplayName))
	}
}

// StackTable prints stacks with their environments and dependencies.
func (s *Streams) StackTable(list []StackEntry) {
	var rows [][]string
	for _, e := range list {
		rows = append(rows, []string{e.DisplayName, e.Name, cmp.Or(e.Account, "(any)"), cmp.Or(e.Region, "(any)"), strings.Join(e.DependsOn, ", ")})
	}
	s.table([]string{"stack", "name", "account", "region", "depends on"}, rows)
}

// StateEntry is one stack in the output of `slipway state list`.
type StateEntry stacklist.Entry

// StateTable prints the stacks that have state.
func (s *Streams) StateTable(list []StateEntry) {
	if len(list) == 0 {
		s.Notice("No stack is deployed here.")
		return
	}
	var rows [][]string
	for _, e := range list {
		n := fmt.Sprint(e.Resources)
		switch {
		case e.Damaged:
			n = "damaged"
		case e.Newer:
			n = "newer format"
		}
		lock := cmp.Or(e.LockedBy, "-")
		rows = append(rows, []string{e.Stack, e.Region, n, formatTime(e.LastModified), cmp.Or(e.Status, "-"), lock})
	}
	s.tableWithAccounts([]string{"stack", "region", "resources", "last modified", "status", "locked by"}, rows, func(i int) string { return list[i].Account })
}

func formatTime(t time.Time) string {
	if t.IsZero() {
		return "-"
	}
	return t.UTC().Format("2006-01-02 15:04:05Z")
}

// RecordResource is one resource in the output of `slipway state show`.
type RecordResource struct{ LogicalID, Type, PhysicalID, ProvisionedBy string }

// Record prints the resources and outputs in a stack's state. It omits the resources' property values, which only --json shows.
func (s *Streams) Record(e StateEntry, resources []RecordResource, outputs map[string]any) {
	p := s.Out.palette()
	_, _ = fmt.Fprintf(s.Out, "%s (%s), last modified %s\n", p.bold("Stack "+Clean(e.Stack)), Clean(texts.JoinNonEmpty(", ", e.Account, e.Region)), formatTime(e.LastModified))
	if e.StatePrefix != "" {
		_, _ = fmt.Fprintf(s.Out, "State prefix: %s\n", Clean(e.StatePrefix))
	}
	var rows [][]string
	for _, r := range resources {
		by := cmp.Or(r.ProvisionedBy, "sdk")
		rows = append(rows, []string{r.LogicalID, r.Type, r.PhysicalID, by})
	}
	if len(rows) > 0 {
		s.table([]string{"logical id", "type", "physical id", "by"}, rows)
	}
	if len(outputs) > 0 {
		_, _ = fmt.Fprintln(s.Out, "Outputs")
		s.Outputs(outputs, "  ")
	}
}

// SandboxEntry is one resource of the simulated AWS.
type SandboxEntry struct {
	Identifier string         `json:"identifier"`
	Type       string         `json:"type"`
	Account    string         `json:"account,omitempty"`
	Region     string         `json:"region,omitempty"`
	Properties map[string]any `json:"properties"`
}

// SandboxTable prints the resources that live in the simulated AWS.
func (s *Streams) SandboxTable(list []SandboxEntry) {
	if len(list) == 0 {
		s.Notice("The sandbox is empty.")
		return
	}
	var rows [][]string
	for _, e := range list {
		rows = append(rows, []string{e.Type, e.Identifier, e.Region})
	}
	s.tableWithAccounts([]string{"type", "identifier", "region"}, rows, func(i int) string { return list[i].Account })
}

// EventEntry is an event in the JSON output of `slipway events`. The key logicalId is always present. Its value is empty if the event
// concerns the whole run.
type EventEntry struct {
	runlog.Event
	LogicalID string `json:"logicalId"`
}

// EventTable prints the events of one run.
//
// Deprecated: Use [Streams.EventTree].
func (s *Streams) EventTable(list []runlog.Event) { s.EventTree("", list) }

// EventTree prints one line for each event of a stack's run, including the events of its nested stacks.
func (s *Streams) EventTree(stack string, list []runlog.Event) {
	var rows [][]string
	header := []string{"time", "event", "logical id", "action", "took", "type", "detail"}
	paths := slices.ContainsFunc(list, func(e runlog.Event) bool { return e.ConstructPath != "" })
	const pathColumn = 6
	if paths {
		header = slices.Insert(header, pathColumn, "construct")
	}
	for _, e := range list {
		if e.Type == runlog.PlannedMore {
			continue
		}
		detail := e.Message
		switch {
		case e.Error != nil:
			detail = ErrorText(e.Error)
		case e.Failure != nil && e.Failure.Summary != "":
			detail = e.Failure.Summary
		case e.Counts != nil:
			detail = CountsLine(*e.Counts)
		}
		if e.Result != "" {
			detail = strings.TrimSuffix(runlog.Ending(e.Result, e.Failure)+": "+detail, ": ")
		}
		took := ""
		if e.DurationMs > 0 && e.DurationMs < neverStartedMillis {
			took = Elapsed(time.Duration(e.DurationMs) * time.Millisecond)
		}
		row := []string{e.Time.UTC().Format("15:04:05.000"), string(e.Type), within(stack, e), e.Action, took, e.ResourceType, detail}
		if paths {
			row = slices.Insert(row, pathColumn, e.Label(""))
		}
		rows = append(rows, row)
	}
	s.table(header, rows)
}

// within returns an event's logical ID. For an event of a nested stack, it prepends that stack's path below the given stack. For example,
// resource Queue in "App~Child" is "Child/Queue" within "App".
func within(stack string, e runlog.Event) string {
	way, nested := strings.CutPrefix(e.Stack, stack+"~")
	if !nested {
		return e.LogicalID
	}
	return strings.TrimSuffix(strings.ReplaceAll(way, "~", "/")+"/"+e.LogicalID, "/")
}

// RunHeading prints a heading with a run's ID, command, stack and result. It shows the stack's account if the header has one.
func (s *Streams) RunHeading(h runlog.Header) {
	p := s.Out.palette()
	result := "still " + string(h.Status)
	if h.Status == runlog.StatusClosed {
		result = endingWord(p, h)
	}
	stack := Clean(h.Stack.Name)
	if h.Stack.Region != "" {
		stack += " (" + Clean(texts.JoinNonEmpty(", ", h.Stack.Account, h.Stack.Region)) + ")"
	}
	s.Out.printWrapped(fmt.Sprintf("%s  %s of %s, %s: %s", p.bold("Run "+Clean(h.RunID)), h.Command, stack, formatTime(h.CreatedAt), result), 2)
}

// Text prints a line on Out, without control characters.
func (s *Streams) Text(format string, args ...any) {
	_, _ = fmt.Fprintln(s.Out, strings.TrimRight(CleanLines(fmt.Sprintf(format, args...)), "\n"))
}
