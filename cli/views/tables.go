package views

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/report/stacklist"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/driftrecord"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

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
		_, _ = fmt.Fprintln(s.Out.Writer, Clean(e.DisplayName))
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

	header := []string{"stack", "region", "resources", "last modified", "status", "locked by"}
	showsCommits := slices.ContainsFunc(list, func(e StateEntry) bool { return e.Commit != "" || e.Version != "" })
	if showsCommits {
		header = append(header, "commit")
	}
	showsDrift := slices.ContainsFunc(list, func(e StateEntry) bool { return e.Drift != nil })
	if showsDrift {
		header = append(header, "drift")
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
		row := []string{e.Stack, e.Region, n, formatTime(e.LastModified), cmp.Or(e.Status, "-"), lock}
		if showsCommits {
			row = append(row, e.runs())
		}
		if showsDrift {
			row = append(row, cmp.Or(e.Drift, &driftrecord.Summary{Status: "-"}).String())
		}
		rows = append(rows, row)
	}
	s.tableWithAccounts(header, rows, func(i int) string { return list[i].Account })
}

// runs names the commit that a stack runs, or else its version, with its mark.
func (e StateEntry) runs() string {
	name := cmp.Or(audit.ShortCommit(e.Commit), e.Version)
	switch {
	case name == "":
		return "-"
	case e.Mark != "":
		return name + " (" + string(e.Mark) + ")"
	}
	return name
}

// Limited says that a control plane's admission policy may have hidden some items of a list. The argument is their plural noun.
func (s *Streams) Limited(items string) {
	s.Notice("The admission policy limits this list to the %s that your rules cover. An administrator can add a rule for you.", items)
}

func formatTime(t time.Time) string {
	if t.IsZero() {
		return "-"
	}
	return t.UTC().Format("2006-01-02 15:04:05Z")
}

// RecordResource is one resource in the output of `slipway state show`.
type RecordResource struct{ LogicalID, Type, PhysicalID, ProvisionedBy, ConstructPath string }

// Record prints the resources and outputs in a stack's state. It omits the resources' property values, which only --json shows.
func (s *Streams) Record(e StateEntry, resources []RecordResource, outputs map[string]any) {
	p := s.Out.palette()
	_, _ = fmt.Fprintf(s.Out, "%s (%s), last modified %s\n", p.bold("Stack "+Clean(e.Stack)), Clean(texts.JoinNonEmpty(", ", e.Account, e.Region)), formatTime(e.LastModified))
	if e.StatePrefix != "" {
		_, _ = fmt.Fprintf(s.Out, "State prefix: %s\n", Clean(e.StatePrefix))
	}
	if len(resources) > 0 {
		s.recordTable(e.Stack, resources)
	}
	if len(outputs) > 0 {
		_, _ = fmt.Fprintln(s.Out, "Outputs")
		s.Outputs(outputs, "  ")
	}
}

// recordTable prints the resources of a stack's state. On a terminal it names them as a plan does, and Verbose adds the logical IDs. In a
// pipe the first column is the logical ID, by which scripts look up a resource.
func (s *Streams) recordTable(stack string, resources []RecordResource) {
	header := []string{"logical id", "type", "physical id", "by"}
	rows := collections.Map(resources, func(r RecordResource) []string {
		return []string{r.LogicalID, r.Type, r.PhysicalID, cmp.Or(r.ProvisionedBy, "sdk")}
	})
	if s.Out.Width() == 0 {
		s.table(header, rows)
		return
	}
	replaced := 1
	if s.Verbose {
		replaced = 0
	}
	for i, r := range resources {
		rows[i] = slices.Replace(rows[i], 0, replaced, addrs.InStack(stack, r.LogicalID, r.ConstructPath))
	}
	slices.SortStableFunc(rows, func(a, b []string) int { return cmp.Compare(a[0], b[0]) })
	s.table(slices.Replace(header, 0, replaced, "construct"), rows, "type")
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

// RunHeading prints a heading with a run's ID, command, stack and result. It shows the stack's account if the header has one.
func (s *Streams) RunHeading(h runlog.Header) {
	p := s.Out.palette()
	result := "still " + string(standing.OfRun(h, false))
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
