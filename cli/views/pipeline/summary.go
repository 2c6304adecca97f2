package pipeline

import (
	"fmt"
	"html"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/constructnames"
	"github.com/slipway-cdk/slipway/pkg/plan/planview"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// SummaryLimit is the size above which GitHub drops a step's summary altogether.
const SummaryLimit = 1 << 20

const (
	// tableRows is the maximum number of rows in a table.
	tableRows = 500
	// openRows is the number of rows above which a table is shown collapsed.
	openRows = 20
	// cellBytes is the maximum size of a cell's text.
	cellBytes = 2000
	// frameBytes is the part of the summary's size limit that is reserved for headings and all other text outside the table rows.
	frameBytes = 4096
)

// Summary returns the GitHub job summary, limited to the given number of bytes. Failures come first, and replacements and deletions
// precede other changes.
//
// Text from users goes into <code> elements inside HTML blocks, where GitHub renders no Markdown, links or mentions.
func (r *Report) Summary(room int) string { return r.markdown(room, style{}) }

func (r *Report) markdown(room int, as style) string {
	if room < frameBytes {
		return ""
	}
	s := &summary{room: room - frameBytes}
	s.WriteString(r.heading())
	if r.Simulated {
		s.WriteString("**This was simulated in a local sandbox, without AWS.**\n\n")
	}
	s.WriteString(r.previewLine())
	var problems, stacks, outputs, allowed []string
	names := r.stacks()
	constructs := r.constructs()
	stackCell := func(ref addrs.StackRef) string { return code(constructs.Stack(names.Label(ref))) }
	findings := r.findings()
	if r.Run.RunID == "" || r.Run.Result == runlog.ResultSucceeded {
		shown := planview.ShownBy(r.Plans)
		if refusal := shown.Refusal(findings); refusal != "" {
			s.WriteString("**" + refusal + "**\n\n")
		}
		findings = shown.Others(findings)
	}
	for _, d := range findings {
		if as.hidesValues() {
			d.Detail = ""
		}
		problems = append(problems, row(code(string(d.Severity)), code(constructnames.Where(d)), code(d.Summary, d.Detail, d.Next)))
	}
	for _, o := range r.Stacks {
		h := o.Header
		stacks = append(stacks, row(stackCell(h.Stack), code(h.Stack.Region), string(standing.OfRun(h, false)), views.OutcomeLine(h)))
		if as.hidesValues() && r.Preview == "" {
			continue
		}
		generated := 0
		for _, name := range slices.Sorted(maps.Keys(o.Outputs)) {
			if constructs.GeneratedOutput(h.Stack.Name, name) {
				generated++
				continue
			}
			outputs = append(outputs, row(stackCell(h.Stack), code(name), code(fmt.Sprint(o.Outputs[name]))))
		}
		if generated > 0 {
			outputs = append(outputs, row(stackCell(h.Stack), fmt.Sprint(generated, " generated for other stacks"), ""))
		}
	}
	var destructive, others []string
	options := planview.Options{NewProperties: as.values, NoValues: as.hidesValues(), Hide: resourcetype.SuggestsSecret, Names: constructs}
	for _, view := range planview.Of(plan.WithoutSecrets(r.Plans), options) {
		stack := stackCell(plan.StackOf(view.Plan))
		if view.Plan.Pruned {
			stack += " (pruned)"
		}
		destructive = append(destructive, changeRows(stack, view.Destructive, as)...)
		for _, setting := range view.Plan.Settings {
			others = append(others, row("update", stack, code(setting.Name), "stack setting", code(setting.Old+" → "+setting.New)))
		}
		others = append(others, changeRows(stack, view.Others, as)...)
		for _, a := range view.Access {
			allowed = append(allowed, row(stack, code(a.Who...), a.Verb(), code(a.Actions...), code(a.On...), code(a.If, a.Note)))
		}
	}
	for _, n := range views.RisksOf(r.Plans).NotCompared {
		allowed = append(allowed, row(code(constructs.Stack(n.Stack)), "", "", code("not compared: "+n.Why), "", ""))
	}
	s.table("Problems", problems, "", "where", "what")
	s.table("Stacks", stacks, "stack", "region", "result", "resources")
	s.table("Planned replacements and deletions", destructive, "action", "stack", "resource", "type", "properties")
	s.table("IAM and security group changes", allowed, "stack", "who", "", "what", "on", "if")
	s.table("Planned changes", others, "action", "stack", "resource", "type", "properties")
	s.table("Outputs", outputs, "stack", "name", "value")
	return s.String()
}

// changeRows returns a row for each resource, followed by the rows of the changes that are folded under it.
func changeRows(stack string, list []planview.Resource, as style) (rows []string) {
	cell := pathsCell
	if as.values {
		cell = valuesCell
	}
	for _, r := range list {
		action := r.Action
		if r.Risk != "" {
			action += ", <strong>data at risk</strong>"
		}
		rows = append(rows, row(action, stack, code(r.Name, r.Risk, notes(r), sharedBy(r)), code(r.Type), cell(r.Properties)))
		listed, counted := r.Listed()
		for _, f := range listed {
			rows = append(rows, row("└ "+f.Action, stack, code(f.Name, notes(f)), code(f.Type), cell(f.Properties)))
		}
		for _, c := range counted {
			rows = append(rows, row("└ "+c.Action, stack, code(c.Text), "", ""))
		}
	}
	return rows
}

func notes(r planview.Resource) string {
	if len(r.Notes) == 0 {
		return ""
	}
	return "(" + strings.Join(r.Notes, "; ") + ")"
}

func sharedBy(r planview.Resource) string {
	if len(r.SharedBy) == 0 {
		return ""
	}
	return "on " + strings.Join(r.SharedBy, ", ")
}

// pathsCell names the changed properties without their values.
func pathsCell(properties []planview.Property) string {
	var paths []string
	for _, p := range properties {
		paths = append(paths, p.Title())
	}
	return code(strings.Join(slices.Compact(paths), ", "))
}

type summary struct {
	strings.Builder
	// room is the number of bytes left for rows.
	room int
}

// table writes rows into at most half of the remaining space, which leaves room for later tables.
func (s *summary) table(title string, rows []string, columns ...string) {
	if len(rows) == 0 {
		return
	}
	open := ""
	if len(rows) <= openRows {
		open = " open"
	}
	fmt.Fprintf(s, "<details%s><summary>%s (%d)</summary>\n<table>\n<tr><th>%s</th></tr>\n", open, title, len(rows), strings.Join(columns, "</th><th>"))
	kept := s.room / 2
	for i, r := range rows {
		if i == tableRows || s.room-len(r) < kept {
			fmt.Fprintf(s, "<tr><td colspan=\"%d\">and %d more</td></tr>\n", len(columns), len(rows)-i)
			break
		}
		s.room -= len(r)
		s.WriteString(r)
	}
	s.WriteString("</table>\n</details>\n\n")
}

func row(cells ...string) string {
	return "<tr><td>" + strings.Join(cells, "</td><td>") + "</td></tr>\n"
}

// code escapes each text, wraps it in <code>, and joins them with <br>. It emits no newline, because an empty line would end the HTML
// block.
func code(cells ...string) string {
	cells = slices.Clone(cells)
	for i, text := range cells {
		text = texts.Clip(views.Clean(text), cellBytes)
		cells[i] = ""
		if text != "" {
			cells[i] = "<code>" + html.EscapeString(text) + "</code>"
		}
	}
	return texts.JoinNonEmpty("<br>", cells...)
}
