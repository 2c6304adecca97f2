package views

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/charmbracelet/x/ansi"

	"github.com/slipway-cdk/slipway/internal/core/planrisk"
	"github.com/slipway-cdk/slipway/internal/core/planview"
	"github.com/slipway-cdk/slipway/internal/model/addrs/planaddrs"
	"github.com/slipway-cdk/slipway/internal/model/constructnames"
	"github.com/slipway-cdk/slipway/internal/util/texts"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/plan"
)

// Risks are the changes in a plan that may need approval.
type Risks struct{ planrisk.Risks }

// RisksOf finds the risks in the plans of all stacks.
func RisksOf(list []plan.StackView) Risks { return Risks{planrisk.Of(list)} }

// dataAtRisk returns the names of the stateful resources that will be deleted, and those of the other resources whose data is at risk.
func (r Risks) dataAtRisk() (deleted, others []string) {
	for _, risk := range r.Stateful {
		name := Clean(constructnames.Resource(risk.Stack, risk.LogicalID, risk.Origin))
		if risk.Deletes && risk.Action != diff.ActionUpdate {
			deleted = append(deleted, name)
		} else {
			others = append(others, name)
		}
	}
	return deleted, others
}

// namedLosses is the maximum number of resource names in a sentence of dataSummary. The limit hides nothing, because the printed plan
// marks each of those resources.
const namedLosses = 5

// dataSummary ends a plan with the resources whose data is at risk, because the start of a long plan has scrolled off the screen.
func (p planPrinter) dataSummary(list []plan.StackView) {
	r := RisksOf(list)
	named := func(names []string) string {
		text := strings.Join(names[:min(len(names), namedLosses)], ", ")
		if len(names) > namedLosses {
			text += " and " + texts.Plural(len(names)-namedLosses, "other")
		}
		return text
	}
	deleted, others := r.dataAtRisk()
	if len(deleted) > 0 {
		p.line(p.red("This deletes " + texts.Plural(len(deleted), "stateful resource") + ": " + named(deleted) + "."))
	}
	if len(others) > 0 {
		p.line(p.yellow("The app may lose data, or the use of it: " + named(others) + "."))
	}
	// A plan without a command is rebuilt from a past run. It may be incomplete, and does not say which resources are stateful.
	rebuilt := slices.ContainsFunc(list, func(v plan.StackView) bool { return v.Command == "" })
	if r.MayDestroy() && !r.MayLoseData() && !rebuilt {
		p.line("No stateful resource is deleted or replaced.")
	}
}

// Broadened returns the number of new permissions in the given plans.
//
// Deprecated: Use the field Broadened of the result of [RisksOf].
func Broadened(list []plan.StackView) int { return RisksOf(list).Broadened }

// Security prints only the IAM and security group changes of plans. It also lists the stacks that could not be compared.
func (s *Streams) Security(to Stream, list []plan.StackView) {
	p := s.planPrinter(to, Detail)
	p.names.AddPlans(list)
	among := planaddrs.Set(list)
	var all []planview.Access
	for _, v := range list {
		access := planview.OfStack(v, planview.Options{Unfolded: p.verbose, Names: p.names}).Access
		all = append(all, access...)
		if len(access) > 0 {
			heading := p.bold("Stack " + p.title(v))
			if among.SeveralAccounts() {
				heading += p.dim(" (" + Clean(among.Environment(planaddrs.Stack(v))) + ")")
			}
			p.line(heading)
			p.access(access)
			p.line("")
		}
	}
	r := RisksOf(list)
	total := accessCounts(all)
	for _, n := range r.NotCompared {
		p.line(p.bold("Stack " + p.stackTitle(n.Stack)))
		p.line("  not compared: " + Clean(n.Why))
		p.line("")
	}
	if len(r.NotCompared) > 0 {
		total += ", and " + texts.Plural(len(r.NotCompared), "stack") + " not compared, which counts as broadening"
	}
	p.line(p.bold(total + "."))
}

// Destructive prints one line for each destructive change, and one for each existing stack that could not be compared.
func (s *Streams) Destructive(to Stream, r Risks) {
	p := s.planPrinter(to, Summary)
	reasons := map[[3]string]planrisk.DataRisk{}
	for _, risk := range r.Stateful {
		reasons[[3]string{risk.Stack, risk.LogicalID, risk.Leftover}] = risk
	}
	p.line(p.bold("Destructive changes"))
	for _, c := range r.Destructive {
		impact := "will be deleted"
		switch risk := reasons[[3]string{c.Stack, c.LogicalID, c.Leftover}]; {
		case risk.Reason != "":
			impact = p.risk(risk.Reason, risk.Deletes)
		case c.Action == diff.ActionUpdate, c.Action == diff.ActionReplace && c.Speculative:
			impact = "may be replaced"
		case c.Action == diff.ActionReplace:
			impact = "will be replaced"
		case c.Retain:
			impact = "will be removed from the stack and stay in AWS"
		case c.Speculative:
			impact = "may be deleted"
		}
		p.line("  " + p.bold(Clean(constructnames.Resource(c.Stack, c.LogicalID, c.Origin))) + "  " + p.dim(Clean(cmp.Or(c.OldType, c.Type))) + "  " + impact)
	}
	for _, n := range r.NotCompared {
		if !n.New {
			p.line("  " + p.stackTitle(n.Stack) + "  not compared: " + Clean(n.Why))
		}
	}
}

// risk paints a text about data that is at risk.
func (p planPrinter) risk(text string, deletes bool) string {
	if deletes {
		return p.red(Clean(text))
	}
	return p.yellow(Clean(text))
}

// accessCounts returns a text such as "2 new permissions, 1 removed".
func accessCounts(list []planview.Access) string {
	var gains, losses int
	for _, a := range list {
		if a.Gains {
			gains += len(a.Resources)
		} else {
			losses += len(a.Resources)
		}
	}
	if losses == 0 {
		return texts.Plural(gains, "new permission")
	}
	return fmt.Sprintf("%s, %d removed", texts.Plural(gains, "new permission"), losses)
}

// access prints a stack's IAM and security group changes, as one sentence each.
func (p planPrinter) access(list []planview.Access) {
	if len(list) > 0 {
		p.line("  " + p.yellow("!") + " IAM and security group changes: " + accessCounts(list))
	}
	for _, a := range list {
		mark := p.dim("− ")
		if a.Gains {
			mark = p.yellow("+ ")
		}
		text := a.Sentence()
		if p.verbose {
			text += "  [" + a.LogicalID + "]"
		}
		p.list("    "+mark+" ", Clean(text))
	}
}

// pipeWidth is the width at which a long list in a plan is wrapped if the output is not a terminal.
const pipeWidth = 160

// list prints a text with lists beside a heading. In a pipe, it breaks the text only between items, so that a search finds each item.
func (p planPrinter) list(head, text string) {
	if p.width > 0 {
		_, _ = fmt.Fprintln(p.to, hanging(head, text, p.width))
		return
	}
	line := head
	for i, item := range strings.SplitAfter(text, ", ") {
		if i > 0 && ansi.StringWidth(line+item) > pipeWidth {
			p.line(strings.TrimRight(line, " "))
			line = pad("", ansi.StringWidth(head))
		}
		line += item
	}
	p.line(line)
}

// hanging puts text beside a heading, and wraps the text with a hanging indent. A width of 0 means no limit.
func hanging(head, text string, width int) string {
	indent := ansi.StringWidth(head)
	if width > indent {
		text = wrap(text, width-indent, 0)
	}
	return head + strings.ReplaceAll(text, "\n", "\n"+pad("", indent))
}
