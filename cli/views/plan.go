package views

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/constructnames"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/plan/planview"
)

// PlanStyle says how much of a plan is shown.
type PlanStyle int

// The Summary style has one line for each changed property. It is shown before a deploy's prompt. The Detail style also has the changed
// lines of lists, documents and scripts. It is shown by the diff command. With Verbose, both styles show everything.
// If standard input is not a terminal, nobody can ask for the details, so Summary has those lines too.
const (
	Summary PlanStyle = iota
	Detail
)

// valueLimit is the number of columns that one value takes in a line with its old and its new value.
const valueLimit = 60

// namedUnchanged is the maximum number of unchanged stacks that a plan lists by name. If there are more, the plan prints a count.
const namedUnchanged = 3

// Plan prints plans in human-readable form and returns their total counts.
func (s *Streams) Plan(to Stream, list []plan.StackView, style PlanStyle) plancheck.Counts {
	p := s.planPrinter(to, style)
	p.refusal = s.refusal
	p.oneLine = style == Summary && s.InTerminal
	s.refusal = ""
	s.planned = widthsOf(list)
	return p.plan(list)
}

type planPrinter struct {
	palette
	to      Stream
	width   int
	style   PlanStyle
	verbose bool
	names   *constructnames.Index
	refusal string
	// oneLine is true if each changed property takes one line.
	oneLine bool
}

func (s *Streams) planPrinter(to Stream, style PlanStyle) planPrinter {
	return planPrinter{to: to, palette: to.palette(), width: to.Width(), style: style, verbose: s.Verbose, names: &s.Names}
}

func (p planPrinter) plan(list []plan.StackView) plancheck.Counts {
	p.names.AddPlans(list)
	shown := slices.DeleteFunc(slices.Clone(list), Unchanged)
	if p.verbose || len(list)-len(shown) <= namedUnchanged {
		shown = list
	}
	for _, s := range planview.Of(shown, planview.Options{Unfolded: p.verbose, FullValues: p.verbose, NewProperties: p.verbose, Names: p.names}) {
		p.stack(s)
	}
	if n := len(list) - len(shown); n > 0 {
		p.line(texts.Plural(n, "stack") + " without changes" + p.dim(" (--verbose names them)"))
	}
	risks := RisksOf(list)
	// A plan without a command is rebuilt from a past run. It may be incomplete, and does not say which resources are stateful.
	rebuilt := slices.ContainsFunc(list, func(v plan.StackView) bool { return v.Command == "" })
	if risks.MayDestroy() && !risks.MayLoseData() && !rebuilt {
		p.line(noDataAtRisk(risks))
	}
	counts := plancheck.Count(list)
	label := "Plan: "
	if p.style == Detail {
		label = "Differences: "
	}
	rows := planview.CountRows(list)
	if p.verbose { // Each step of a rollback has a row.
		outputs := rows.Outputs
		rows = counts
		rows.Outputs = outputs
	}
	p.line(p.bold(label + rows.String() + "."))
	p.dataAtRisk(risks)
	return counts
}

// noDataAtRisk returns the line for a plan that deletes or replaces resources without a risk to data. Such a resource may still have a
// stateful type, as an instance of a database cluster does.
func noDataAtRisk(risks Risks) string {
	if slices.ContainsFunc(risks.Destructive, func(c planrisk.StackChange) bool { return c.StatefulExempt && !c.Retain }) {
		return "No data is at risk."
	}
	return "No stateful resource is deleted or replaced."
}

func (p planPrinter) line(s string) { p.to.printWrapped(s, tailIndent) }

func (p planPrinter) stack(s planview.Stack) {
	v := s.Plan
	where := Clean(v.Region)
	if v.Account != "" {
		where = Clean(v.Account) + ", " + where
	}
	p.line(p.bold("Stack "+p.title(v)) + p.dim(" ("+where+")"))
	p.revert(v)
	if why := planrisk.Undecided(v); why != "" {
		p.line("  not compared: " + Clean(why))
		p.line("")
		return
	}
	if v.Duplicate {
		p.line("  " + p.yellow("! CloudFormation manages this stack. The deploy creates a second copy, whose resources are empty."))
	}
	if v.Predecessor != "" {
		p.line("  " + p.yellow("! This stack seems to take the place of "+Clean(v.Predecessor)+", and starts with empty resources."))
	}
	if !p.verbose {
		s.Others = planview.FoldShared(s.Others)
	}
	for _, setting := range v.Settings {
		p.line("  " + p.yellow("~  update   ") + Clean(setting.Name+" of the stack: "+setting.Old+" → "+setting.New))
	}
	p.resources(s.Destructive)
	p.resources(s.Others)
	p.outputs(s)
	p.replay(v)
	p.access(s.Access)
	if len(s.Destructive)+len(s.Access)+len(s.Others)+len(s.Outputs)+len(s.Generated)+len(v.Replay)+len(v.Settings) == 0 {
		p.line("  no changes (" + texts.Plural(v.Unchanged, "resource") + " unchanged)")
	}
	p.line("")
}

// replay prints the changes of failed deploys that a rollback will not revert, each with its reason.
func (p planPrinter) replay(v plan.StackView) {
	words := map[plan.Fate]string{plan.EntryReverted: "skipped", plan.EntryLeft: "not reverted", plan.EntryLost: "can't be reverted"}
	// A rollback's plan has a separate entry for every failed deploy that changed the resource.
	printed := map[[2]string]bool{}
	reverted := map[string]bool{}
	for _, e := range v.Replay {
		reverted[e.LogicalID] = reverted[e.LogicalID] || e.Fate == plan.EntryUndone
	}

	for _, e := range v.Replay {
		if reverted[e.LogicalID] && e.Fate != plan.EntryLost {
			continue // The resource has its row among the changes.
		}

		key := [2]string{e.LogicalID, e.Reason}
		if !printed[key] && words[e.Fate] != "" {
			name := p.bold(Clean(p.names.Label(plan.StackOf(v), e.LogicalID)))
			p.line(fmt.Sprintf("  %s %s  %s  %s: %s", p.dim("·"), name, p.dim(Clean(e.Type)), words[e.Fate], Clean(e.Reason)))
		}
		printed[key] = true
	}
}

// stackTitle returns a stack's name for a heading, such as "Web / nested Auth".
func (p planPrinter) stackTitle(name string) string { return Clean(p.names.Title(name)) }

// title returns the display name of a plan's stack.
func (p planPrinter) title(v plan.StackView) string {
	if v.Pruned {
		return Clean(v.Stack) + ", not in the app any more"
	}
	if v.Nested == nil {
		return Clean(v.Stack)
	}
	t := p.stackTitle(v.Stack)
	if p.verbose && p.names.Stack(v.Stack) != v.Stack {
		t += " [" + Clean(v.Nested.LogicalID) + "]"
	}
	if v.Nested.Gone {
		t += ", not in the template any more"
	}
	return t
}

// symbol returns the sign and the word that a plan shows for an action, such as "~ " and "update". The sign is two columns wide.
func (p planPrinter) symbol(action string) (mark, word string) {
	switch action {
	case "create", "add":
		return p.green("+ "), p.green("create")
	case "update", "modify":
		return p.yellow("~ "), p.yellow("update")
	case "replace":
		return p.cyan("± "), p.cyan("replace")
	case "delete", "remove":
		return p.red("− "), p.red("delete")
	case "import", "move", "retain":
		return p.dim("· "), p.cyan(action)
	default:
		return p.dim("· "), p.dim("record")
	}
}

// outputs prints the changes to a stack's outputs.
func (p planPrinter) outputs(s planview.Stack) {
	for _, o := range s.Outputs {
		p.output(o)
	}
	for _, g := range s.Generated {
		mark, word := p.symbol(g.Kind)
		p.line(fmt.Sprintf("  %s %s  %s", mark, pad(word, 7), p.dim(generatedOutputs(g.Count))))
	}
}

func (p planPrinter) output(o diff.OutputChange) {
	mark, word := p.symbol(o.Kind)
	name := "output " + Clean(o.Name)
	if o.Export {
		name = "export " + Clean(o.Name)
	}
	width := valueLimit
	if p.verbose {
		width = 0
	}
	before, text := planview.OutputValues(o, width)
	if o.Kind != "add" && (before != "" || !o.Unknown) {
		text = cmp.Or(before, "(not set)") + " → " + cmp.Or(text, "(removed)")
	}
	p.line(fmt.Sprintf("  %s %s  %s: %s", mark, pad(word, 7), name, Clean(text)))
}
