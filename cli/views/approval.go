package views

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/charmbracelet/x/ansi"

	"github.com/slipway-cdk/slipway/internal/core/planrisk"
	"github.com/slipway-cdk/slipway/internal/model/addrs/planaddrs"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/plan"
)

// Risks are the changes in a plan that may need approval.
type Risks struct{ planrisk.Risks }

// RisksOf finds the risks in the plans of all stacks.
func RisksOf(list []plan.StackView) Risks { return Risks{planrisk.Of(list)} }

// deletesData reports whether a change deletes a stateful resource from AWS, alone or as part of a replacement.
func deletesData(c diff.Change) bool {
	return c.Stateful && !c.Retain && (c.Action == diff.ActionDelete || c.Action == diff.ActionReplace)
}

// losses returns the names of the stateful resources that will be deleted.
func (r Risks) losses() (names []string) {
	for _, c := range r.Destructive {
		if deletesData(c.Change) {
			names = append(names, stackTitle(c.Stack)+"/"+Clean(c.Label(c.LogicalID)))
		}
	}
	return names
}

// namedLosses is the maximum number of resource names in the warning that stateful resources will be deleted. The limit hides nothing,
// because the printed plan marks each of those deletions.
const namedLosses = 5

// lossWarning returns a sentence that lists the stateful resources to be deleted, or "" if there are none.
func (r Risks) lossWarning() string {
	names := r.losses()
	if len(names) == 0 {
		return ""
	}
	named := strings.Join(names[:min(len(names), namedLosses)], ", ")
	if len(names) > namedLosses {
		named += " and " + plural(len(names)-namedLosses, "other")
	}
	return "This deletes " + plural(len(names), "stateful resource") + ": " + named + "."
}

// Broadened returns the number of new permissions in the given plans.
//
// Deprecated: Use the field Broadened of the result of [RisksOf].
func Broadened(list []plan.StackView) int { return RisksOf(list).Broadened }

// Security prints only the IAM and security group changes of plans. It also lists the stacks that could not be compared.
func (s *Streams) Security(to Stream, list []plan.StackView) {
	p := planPrinter{to: to, palette: to.palette(), width: to.Width(), style: Detail, verbose: s.Verbose}
	among := planaddrs.Set(list)
	for _, v := range list {
		if len(v.Broadened) > 0 {
			heading := p.bold("Stack " + title(v))
			if among.SeveralAccounts() {
				heading += p.dim(" (" + Clean(among.Environment(planaddrs.Stack(v))) + ")")
			}
			p.line(heading)
			p.broadened(v)
			p.line("")
		}
	}
	r := RisksOf(list)
	total := plural(r.Broadened, "new permission")
	for _, n := range r.NotCompared {
		p.line(p.bold("Stack " + stackTitle(n.Stack)))
		p.line("  not compared: " + Clean(n.Why))
		p.line("")
	}
	if len(r.NotCompared) > 0 {
		total += ", and " + plural(len(r.NotCompared), "stack") + " not compared, which counts as broadening"
	}
	p.line(p.bold(total + "."))
}

// Destructive prints one line for each destructive change, and one for each existing stack that could not be compared.
func (s *Streams) Destructive(to Stream, r Risks) {
	p := planPrinter{to: to, palette: to.palette(), width: to.Width()}
	p.line(p.bold("Destructive changes"))
	for _, c := range r.Destructive {
		impact := "will be deleted"
		var losses []string
		for _, loss := range c.Losses() {
			losses = append(losses, Clean(loss.Summary))
		}
		switch {
		case len(losses) > 0:
			impact = "is updated, which " + strings.Join(losses, " and ")
		case c.Action == diff.ActionUpdate, c.Action == diff.ActionReplace && c.Speculative:
			impact = "may be replaced"
		case c.Action == diff.ActionReplace:
			impact = "will be replaced"
		case c.Retain:
			impact = "will be removed from the stack and stay in AWS"
		case c.Speculative:
			impact = "may be deleted"
		}
		if deletesData(c.Change) {
			impact += "  " + p.dataLoss(c.Change)
		}
		p.line("  " + stackTitle(c.Stack) + "/" + p.bold(Clean(c.Label(c.LogicalID))) + "  " + p.dim(Clean(cmp.Or(c.OldType, c.Type))) + "  " + impact)
	}
	for _, n := range r.NotCompared {
		if !n.New {
			p.line("  " + stackTitle(n.Stack) + "  not compared: " + Clean(n.Why))
		}
	}
}

// dataLoss returns the warning label for a change that deletes a stateful resource.
func (p planPrinter) dataLoss(c diff.Change) string {
	policy := c.DeletionPolicy
	if c.Action == diff.ActionReplace || c.Leftover != "" && c.UpdateReplacePolicy != "" {
		policy = c.UpdateReplacePolicy
	}
	if policy == "Snapshot" {
		return p.red("(stateful: its policy asks for a final snapshot)")
	}
	return p.red("(stateful: its data is deleted)")
}

// broadened prints a stack's IAM and security group changes, with one table for each affected resource.
func (p planPrinter) broadened(v plan.StackView) {
	resource := ""
	for i, g := range planrisk.Grants(v) {
		if i == 0 {
			p.line("  " + p.yellow("!") + " IAM and security group changes: " + plural(len(v.Broadened), "new permission"))
		}
		if g.LogicalID != resource {
			resource = g.LogicalID
			p.line("    " + p.bold(Clean(g.Resource)))
		}
		mark := p.yellow("＋")
		for _, row := range [][2]string{{"allows", g.Allows}, {"to", g.To}, {"on", g.On}, {"if", g.If}, {"for", g.Holder}} {
			if row[1] != "" {
				head := "      " + mark + " " + p.dim(pad(row[0], 8))
				_, _ = fmt.Fprintln(p.to, hanging(head, Clean(row[1]), p.width))
				mark = "  "
			}
		}
	}
}

// hanging puts text beside a heading, and wraps the text with a hanging indent. A width of 0 means no limit.
func hanging(head, text string, width int) string {
	indent := ansi.StringWidth(head)
	if width > indent {
		text = wrap(text, width-indent, 0)
	}
	return head + strings.ReplaceAll(text, "\n", "\n"+pad("", indent))
}
