package views

import (
	"fmt"
	"slices"
	"sort"
	"strings"

	"github.com/charmbracelet/x/ansi"

	"github.com/slipway-cdk/slipway/internal/core/planrisk"
	"github.com/slipway-cdk/slipway/internal/model/addrs"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/internal/util/jsonvalue"
	"github.com/slipway-cdk/slipway/internal/util/texts"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/schema"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// PlanStyle says how much of a plan is shown.
type PlanStyle int

// The Summary style has one line for each changed property. It is shown before a deploy's prompt. The Detail style has the full old and new
// values on separate lines. It is shown by the diff command.
const (
	Summary PlanStyle = iota
	Detail
)

// valueLimit is the number of columns that one value takes in the Summary style.
const valueLimit = 60

// maxValueLines is the maximum number of lines shown for a value in the Detail style. It does not apply if Verbose is set.
const maxValueLines = 30

// namedUnchanged is the maximum number of unchanged stacks that a plan lists by name. If there are more, the plan prints a count.
const namedUnchanged = 3

// Plan prints plans in human-readable form and returns their total counts.
func (s *Streams) Plan(to Stream, list []plan.StackView, style PlanStyle) PlanCounts {
	p := planPrinter{to: to, palette: to.palette(), width: to.Width(), style: style, verbose: s.Verbose}
	shown := slices.DeleteFunc(slices.Clone(list), Unchanged)
	if s.Verbose || len(list)-len(shown) <= namedUnchanged {
		shown = list
	}
	for _, v := range shown {
		p.stack(v)
	}
	if n := len(list) - len(shown); n > 0 {
		p.line(plural(n, "stack") + " without changes" + p.dim(" (--verbose names them)"))
	}
	if loss := RisksOf(list).lossWarning(); loss != "" {
		p.line(p.red(loss))
	}
	counts := CountPlan(list)
	label := "Plan: "
	if style == Detail {
		label = "Differences: "
	}
	p.line(p.bold(label + counts.String() + "."))
	return counts
}

type planPrinter struct {
	palette
	to      Stream
	width   int
	style   PlanStyle
	verbose bool
	// preview is true if the plan being printed destroys a preview (a group of temporary stacks).
	preview bool
}

func (p planPrinter) line(s string) { p.to.printWrapped(s, tailIndent) }

func (p planPrinter) stack(v plan.StackView) {
	p.preview = v.Preview != ""
	where := Clean(v.Region)
	if v.Account != "" {
		where = Clean(v.Account) + ", " + where
	}
	p.line(p.bold("Stack "+title(v)) + p.dim(" ("+where+")"))
	if why := planrisk.Undecided(v); why != "" {
		p.line("  not compared: " + Clean(why))
		p.line("")
		return
	}
	var changes []diff.Change
	var headings [][]string
	actions := map[string]diff.Action{}
	for _, c := range v.Changes {
		if c.Leftover == "" {
			actions[c.LogicalID] = c.Action
		}
		if c.Action != diff.ActionNone || c.RecordOnly {
			changes, headings = append(changes, c), append(headings, p.heading(c))
		}
	}
	for i, heading := range columns(headings, p.width) {
		_, _ = fmt.Fprintln(p.to, heading)
		p.change(changes[i], actions)
	}
	shown := p.outputs(slices.DeleteFunc(slices.Clone(v.Outputs), func(o diff.OutputChange) bool { return !outputDiffers(o, len(changes)) }))
	p.broadened(v)
	printed := map[[2]string]bool{}
	for _, e := range v.Replay {
		// Print each resource and reason only once. A rollback's plan has a separate entry for every failed deploy that changed the
		// resource.
		if key := [2]string{e.LogicalID, e.Reason}; !printed[key] {
			printed[key] = true
			p.entry(e)
		}
	}
	if len(changes) == 0 && !shown && len(v.Replay) == 0 {
		p.line("  no changes (" + plural(v.Unchanged, "resource") + " unchanged)")
	}
	p.line("")
}

// entry prints one line of a rollback plan: a change that a failed deploy made, and why the rollback will not revert it. It prints nothing
// if the rollback will revert the change.
func (p planPrinter) entry(e plan.Entry) {
	word := map[plan.Fate]string{
		plan.EntryReverted: "skipped", plan.EntryLeft: "not reverted", plan.EntryLost: "can't be reverted",
	}[e.Fate]
	if word == "" {
		return
	}
	p.line(fmt.Sprintf("  %s %s  %s", p.dim("·"), p.bold(Clean(e.LogicalID))+"  "+p.dim(Clean(e.Type)), word+": "+Clean(e.Reason)))
}

// stackTitle returns a stack's display name. A nested stack is stored under a name such as "Parent~Child", which is shown as a path. That
// is unambiguous, because the name of a top-level stack can't contain "~".
func stackTitle(name string) string { return addrs.Title(Clean(name)) }

// title returns the display name of a plan's stack.
func title(v plan.StackView) string {
	if v.Pruned {
		return Clean(v.Stack) + ", not in the app any more"
	}
	if v.Nested == nil {
		return Clean(v.Stack)
	}
	t := stackTitle(v.Stack)
	if v.Nested.Gone {
		t += ", not in the template any more"
	}
	return t
}

// symbol returns the sign and the word that a plan shows for an action, such as "~ " and "update". The sign is two columns wide.
func (p planPrinter) symbol(action string) (mark, word string) {
	switch action {
	case "create", "add":
		return p.green("＋"), p.green("create")
	case "update", "modify":
		return p.yellow("~ "), p.yellow("update")
	case "replace":
		return p.cyan("± "), p.cyan("replace")
	case "delete", "remove":
		return p.red("− "), p.red("delete")
	default:
		return p.dim("· "), p.dim("record")
	}
}

// heading returns the cells of the first line that a plan prints for a changed resource. If the output is not a terminal, the line starts
// with the logical ID, because people search logs for that ID. On a terminal, the line starts with the shorter construct path, and the
// Summary style omits the logical ID of a new resource.
func (p planPrinter) heading(c diff.Change) []string {
	action := string(c.Action)
	mark, word := p.symbol(action)
	notes := ""
	note := func(s string) { notes += "  " + p.dim("("+s+")") }
	if c.Imported != "" {
		if c.Action == diff.ActionNone {
			word = p.cyan("import")
		}
		note("imports the existing " + Clean(c.Imported))
	} else if c.Adopted {
		note("reused: an earlier run left it in AWS")
	} else if c.TakesOver != "" {
		note("takes over from " + Clean(c.TakesOver) + ", which is not deleted")
	} else if c.SharedWith != "" {
		note("shared with " + Clean(c.SharedWith) + ", no call to AWS")
	} else if c.RecordOnly {
		note("policies or dependencies only, no call to AWS")
	}
	if c.Leftover != "" {
		note("no longer in use: " + Clean(c.Leftover))
	}
	if len(c.RebuiltIndexes) > 0 {
		note("deletes and rebuilds the index " + Clean(strings.Join(c.RebuiltIndexes, ", ")))
	}
	if c.MayReplace {
		if template.IsCustomResource(c.Type) {
			note("may replace: its handler decides")
		} else {
			note("may replace: the deploy decides")
		}
	}
	if c.Speculative {
		note("only if its new value differs")
	}
	switch {
	case c.HeldBy != "":
		note("stays in AWS: held by " + Clean(c.HeldBy))
	case c.Retain && c.Action == diff.ActionReplace:
		note("the old one stays in AWS: UpdateReplacePolicy")
	case c.Retain && c.Leftover != "":
		note("stays in AWS: UpdateReplacePolicy")
	case c.Retain:
		note("stays in AWS: DeletionPolicy")
	case p.preview && diff.Retained(c.DeletionPolicy):
		note("a preview retains nothing")
	case c.Action == diff.ActionDelete && diff.Retained(c.DeletionPolicy):
		note("its DeletionPolicy would keep it in AWS; a simulated account keeps nothing")
	case c.MayReplace && c.Stateful && c.UpdateReplacePolicy != "Retain":
		notes += "  " + p.red("(stateful: a replacement deletes its data)")
	case deletesData(c):
		notes += "  " + p.dataLoss(c)
	}
	if c.RetainedID != "" && c.Leftover == "" {
		note(Clean(c.RetainedID))
	}
	switch {
	case len(c.DeletedBefore) > 0 && c.Action == diff.ActionReplace:
		note("a part of " + Clean(c.DeletedBefore[0]) + ": deleted before it and created after it")
	case len(c.DeletedBefore) > 0:
		note("deleted before the change of " + Clean(c.DeletedBefore[0]))
	case c.DeleteFirst:
		note("the old one is deleted before the new one is created")
	}
	name := c.LogicalID
	other := ""
	switch label := c.Label(c.LogicalID); {
	case label == c.LogicalID:
	case p.width == 0:
		other = "[" + label + "]"
	case c.Action == diff.ActionCreate && p.style == Summary && !p.verbose:
		name = label
	default:
		name = label
		other = c.LogicalID
	}
	return []string{"  " + mark + " " + pad(word, 7), p.bold(Clean(name)), p.dim(Clean(texts.JoinNonEmpty("  ", c.Type, other))) + notes}
}

// change prints the details of one resource's change: why it is replaced, if it is, and its changed properties.
func (p planPrinter) change(c diff.Change, actions map[string]diff.Action) {
	if c.OldType != "" && c.OldType != c.Type {
		p.line("       " + p.cyan("replaced because the type changes") + ": " + Clean(c.OldType) + " → " + Clean(c.Type))
	}
	if c.Action == diff.ActionReplace && c.OldType == "" && !namesReplacement(c) {
		p.line("       " + p.cyan("replaced: it can't be updated in place"))
	}
	if c.Action == diff.ActionCreate && p.style == Summary && !p.verbose {
		return // Omit a new resource's property values, because they are the same as in the template.
	}
	for _, ch := range c.Changes {
		p.property(c, ch, actions)
	}
}

func namesReplacement(c diff.Change) bool {
	return slices.ContainsFunc(c.Changes, func(ch diff.PropertyChange) bool { return ch.Replacement != schema.ReplaceNever })
}

func (p planPrinter) property(c diff.Change, ch diff.PropertyChange, actions map[string]diff.Action) {
	reason := ""
	if c.Action == diff.ActionReplace || c.MayReplace {
		switch ch.Replacement {
		case schema.ReplaceAlways:
			reason = p.cyan(" (forces replacement)")
		case schema.ReplaceMaybe:
			reason = p.cyan(" (may force replacement)")
		}
	}
	if ch.Cause != "" {
		how := "changes"
		switch actions[ch.Cause] {
		case diff.ActionReplace:
			how = "is replaced"
		case diff.ActionUpdate:
			how = "is updated"
		case diff.ActionCreate:
			how = "is created"
		}
		reason += p.dim(" (because " + valueSource(ch.Cause) + " " + how + ")")
	}
	path := Clean(ch.Path)
	if p.style == Summary {
		p.line("       " + path + reason + ": " + p.old(ch.Old) + " → " + p.new(ch))
		return
	}
	p.line("       " + path + reason)
	if ch.Old != nil {
		p.block(p.red, "−  ", ch.Old)
	}
	switch {
	case ch.Unknown:
		p.line("         " + p.green("＋ "+p.new(ch)))
	case ch.New != nil:
		p.block(p.green, "＋ ", ch.New)
	}
}

// value formats a value on one line, and truncates it unless verbose is set.
func (p planPrinter) value(v any) string {
	if p.verbose {
		return value(v, 0)
	}
	return value(v, valueLimit)
}

func (p planPrinter) old(v any) string {
	if v == nil {
		return p.dim("(not set)")
	}
	return p.value(v)
}

func (p planPrinter) new(ch diff.PropertyChange) string {
	if ch.Unknown {
		from := ""
		if len(ch.NewRefs) > 0 {
			refs := collections.Map(ch.NewRefs, valueSource)
			sort.Strings(refs)
			from = " from " + strings.Join(refs, ", ")
		}
		return "(known after deploy" + from + ")"
	}
	if ch.New == nil {
		return p.dim("(removed)")
	}
	return p.value(ch.New)
}

// block prints a value in full, as indented JSON.
func (p planPrinter) block(paint func(string) string, mark string, v any) {
	text, err := jsonvalue.Encode(v, "  ")
	if err != nil {
		return
	}
	lines := strings.Split(strings.TrimRight(string(text), "\n"), "\n")
	cut := 0
	if !p.verbose && len(lines) > maxValueLines {
		cut = len(lines) - maxValueLines
		lines = lines[:maxValueLines]
	}
	for i, l := range lines {
		lead := pad("", ansi.StringWidth(mark))
		if i == 0 {
			lead = mark
		}
		p.line("         " + paint(lead+strings.TrimRight(CleanLines(l), "\n")))
	}
	if cut > 0 {
		p.line("         " + p.dim("… "+plural(cut, "more line")+": --verbose shows all, --json too"))
	}
}

// outputs prints the changes to a stack's outputs, and reports whether there are any. New CDK-generated outputs are counted instead of
// listed. Updated or removed CDK-generated outputs affect other stacks, so they are listed after the app's own outputs.
func (p planPrinter) outputs(list []diff.OutputChange) bool {
	if len(list) == 0 {
		return false
	}
	p.line("  Outputs")
	var generated []diff.OutputChange
	added := map[string]bool{}
	for _, o := range list {
		// The CDK names its generated exports "Stack:Output", so keep only the part after the colon.
		name := o.Name[strings.LastIndexByte(o.Name, ':')+1:]
		switch {
		case !generatedOutput.MatchString(name):
			p.output(o)
		case o.Kind == "add" && !p.verbose:
			added[name] = true
		default:
			generated = append(generated, o)
		}
	}
	for _, o := range generated {
		p.output(o)
	}
	if len(added) > 0 {
		mark, word := p.symbol("add")
		p.line(fmt.Sprintf("  %s %s  %s", mark, pad(word, 7), p.dim(generatedOutputs(len(added)))))
	}
	return true
}

func valueSource(ref string) string { return Clean(planrisk.ValueSource(ref)) }

func (p planPrinter) output(o diff.OutputChange) {
	mark, word := p.symbol(o.Kind)
	name := Clean(o.Name)
	if o.Export {
		name += " (export)"
	}
	oldText := p.old(o.Old)
	newText := ""
	if o.Withheld {
		oldText = "(withheld: it may be a secret)"
	}
	switch {
	case o.Unknown:
		newText = "(known after deploy)"
	case o.Kind == "remove":
		newText = "(removed)"
	default:
		newText = p.value(o.New)
	}
	text := oldText + " → " + newText
	if o.Kind == "add" {
		text = newText
	}
	p.line(fmt.Sprintf("  %s %s  %s: %s", mark, pad(word, 7), name, text))
}
