package views

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/charmbracelet/x/ansi"

	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/constructnames"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/plan/planview"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// Risks are the changes in a plan that may need approval.
type Risks struct{ planrisk.Risks }

// RisksOf finds the risks in the plans of all stacks.
func RisksOf(list []plan.StackView) Risks { return Risks{planrisk.Of(list)} }

// namedLosses is the maximum number of resources that the end of a plan names. The limit hides nothing, because the printed plan marks
// each of them.
const namedLosses = 5

// dataAtRisk ends a plan with the resources whose data is at risk, because the start of a long plan has scrolled off the screen.
func (p planPrinter) dataAtRisk(r Risks) {
	if len(r.Stateful) == 0 {
		return
	}
	deletes := slices.ContainsFunc(r.Stateful, func(risk planrisk.DataRisk) bool { return risk.Deletes })
	text := "Data at risk: " + texts.FirstFew(planview.AtRisk(r.Stateful), namedLosses) + "."
	p.line(texts.JoinNonEmpty(" ", p.risk(text, deletes), p.refusal))
}

// reason returns why a resource's data is at risk. Its stack begins with the account if the plans span several.
func (p planPrinter) reason(risk planrisk.DataRisk) string {
	return planview.Reason(risk, addrs.ParseStack(risk.Stack).Account, p.names)
}

// Security prints only the IAM and security group changes of plans. It also lists the stacks that could not be compared.
func (s *Streams) Security(to Stream, list []plan.StackView) {
	p := s.planPrinter(to, Detail)
	p.securityTotal(p.securityOfStacks(list), RisksOf(list))
}

// Broadening prints on Err why printed plans reach the level broadening. planOnErr says whether they were printed there, or on Out. It
// repeats their IAM and security group changes only if the reader of Err has not seen the plans.
func (s *Streams) Broadening(list []plan.StackView, planOnErr bool) {
	if !planOnErr && !s.oneDestination {
		s.Security(s.Err, list)
		return
	}

	p := s.planPrinter(s.Err, Detail)
	var all []planview.Access
	for _, view := range planview.Of(list, planview.Options{Unfolded: p.verbose, Names: p.names}) {
		all = append(all, view.Access...)
	}
	p.securityTotal(all, RisksOf(list))
}

// securityOfStacks prints the changes of access of each stack, and returns them all.
func (p planPrinter) securityOfStacks(list []plan.StackView) []planview.Access {
	among := plan.StackSet(list)
	var all []planview.Access
	for _, view := range planview.Of(list, planview.Options{Unfolded: p.verbose, Names: p.names}) {
		v := view.Plan
		access := view.Access
		all = append(all, access...)
		if len(access) > 0 {
			heading := p.bold("Stack " + p.title(v))
			if among.SeveralAccounts() {
				heading += p.dim(" (" + Clean(among.Environment(plan.StackOf(v))) + ")")
			}
			p.line(heading)
			p.access(access)
			p.line("")
		}
	}
	for _, n := range RisksOf(list).NotCompared {
		p.line(p.bold("Stack " + p.stackTitle(n.Stack)))
		p.line("  not compared: " + Clean(n.Why))
		p.line("")
	}
	return all
}

// securityTotal prints the counts of the changes of access, and what else counts as broadening.
func (p planPrinter) securityTotal(all []planview.Access, r Risks) {
	total := accessCounts(all)
	if len(r.NotCompared) > 0 {
		total += ", and " + texts.Plural(len(r.NotCompared), "stack") + " not compared, which counts as broadening"
	}
	p.line(p.bold(total + "."))
	if !slices.ContainsFunc(all, func(a planview.Access) bool { return a.Gains }) && slices.ContainsFunc(all, isKept) {
		p.line("Access to a replacement counts as broadening, because it is granted for a new ARN.")
	}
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
			impact = p.risk(p.reason(risk), risk.Deletes)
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

func isKept(a planview.Access) bool { return a.Kind == planview.Kept }

// accessCounts returns a text such as "2 new permissions, 1 removed".
func accessCounts(list []planview.Access) string {
	counts := map[planview.AccessKind]int{}
	for _, a := range list {
		counts[a.Kind] += len(a.Resources)
	}
	gains := counts[planview.Gained] + counts[planview.NewRole] + counts[planview.Opened]
	losses := counts[planview.Lost] + counts[planview.DeletedRole]
	var parts []string
	if gains > 0 || losses+counts[planview.Denied]+counts[planview.Lifted] == 0 {
		parts = append(parts, texts.Plural(gains, "new permission"))
	}
	if losses > 0 && gains > 0 {
		parts = append(parts, fmt.Sprint(losses, " removed"))
	} else if losses > 0 {
		parts = append(parts, texts.Plural(losses, "permission")+" removed")
	}
	if n := counts[planview.Lifted]; n > 0 {
		parts = append(parts, texts.Plural(n, "restriction")+" removed")
	}
	if n := counts[planview.Denied]; n > 0 {
		parts = append(parts, texts.Plural(n, "new restriction"))
	}
	return strings.Join(parts, ", ")
}

// access prints a stack's IAM and security group changes, as one sentence each. Only a gain gives their heading an alarm.
func (p planPrinter) access(list []planview.Access) {
	if len(list) == 0 {
		return
	}
	alarm := ""
	if slices.ContainsFunc(list, func(a planview.Access) bool { return a.Gains }) {
		alarm = p.yellow("!") + " "
	}
	p.line("  " + alarm + "IAM and security group changes: " + accessCounts(list))
	for _, a := range list {
		mark := p.dim("− ")
		if a.Gains {
			mark = p.yellow("+ ")
		} else if isKept(a) {
			mark = p.dim("~ ")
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
	for i, item := range listItems(text, pipeWidth-ansi.StringWidth(head)) {
		if i > 0 && ansi.StringWidth(line+item) > pipeWidth {
			p.line(strings.TrimRight(line, " "))
			line = pad("", ansi.StringWidth(head))
		}
		line += item
	}
	p.line(line)
}

// listItems splits a text after its commas. Items in braces, as in "s3:{GetObject, PutObject}", stay together if they fit into a width.
func listItems(text string, width int) (items []string) {
	opened := func(part string) int { return strings.Count(part, "{") - strings.Count(part, "}") }
	parts := strings.SplitAfter(text, ", ")
	for len(parts) > 0 {
		n := 1
		for depth := opened(parts[0]); depth > 0 && n < len(parts); n++ {
			depth += opened(parts[n])
		}

		// The last part may go on with a long ARN or condition, which no break could shorten.
		if ansi.StringWidth(strings.Join(parts[:n-1], "")) > width {
			items = append(items, parts[:n]...)
		} else {
			items = append(items, strings.Join(parts[:n], ""))
		}
		parts = parts[n:]
	}
	return items
}

// hanging puts text beside a heading, and wraps the text with a hanging indent. A width of 0 means no limit.
func hanging(head, text string, width int) string {
	indent := ansi.StringWidth(head)
	if width > indent {
		text = wrap(text, width-indent, 0)
	}
	return head + strings.ReplaceAll(text, "\n", "\n"+pad("", indent))
}
