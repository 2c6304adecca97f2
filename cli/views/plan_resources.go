package views

import (
	"fmt"
	"strings"

	"github.com/charmbracelet/x/ansi"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan/planview"
	"github.com/slipway-cdk/slipway/pkg/plan/valuediff"
)

const (
	// below is the indentation of the lines under a resource's heading.
	below = "       "
	// alignedName is the width of the longest name that widens the column of names if the output is not a terminal.
	alignedName = 40
)

// resources prints changes, each with its risk, its properties and its followers.
func (p planPrinter) resources(list []planview.Resource) {
	for i, heading := range p.headings(list) {
		r := list[i]
		_, _ = fmt.Fprintln(p.to, heading)
		if r.Risk != "" {
			p.to.printWrapped(below+p.risk("! "+r.Risk, r.DeletesData), 2)
		}
		if len(r.SharedBy) > 0 {
			names := Clean(strings.Join(r.SharedBy, ", "))
			if i > 0 && r.SameResources(list[i-1]) {
				names = "the same resources"
			}
			p.list(below+p.dim("on")+" ", names)
		}
		if !r.SharedTag { // The heading of a tag has its values.
			for _, property := range r.Properties {
				p.property(property)
			}
		}
		listed, counted := r.Listed()
		for _, f := range listed {
			p.line(p.follower(f.Action) + p.bold(Clean(f.Name)) + "  " + p.typeAndNotes(f))
		}
		for _, c := range counted {
			p.list(p.follower(c.Action), Clean(c.Text))
		}
	}
}

func (p planPrinter) follower(action string) string {
	_, word := p.symbol(action)
	return below + p.dim("└ ") + word + "  "
}

// headings returns the first line of each change, with the names and the types in columns.
func (p planPrinter) headings(list []planview.Resource) []string {
	nameWidth := 0
	rows := collections.Map(list, func(r planview.Resource) []string {
		mark, word := p.symbol(r.Action)
		name := Clean(r.Name)
		if w := ansi.StringWidth(name); w <= alignedName {
			nameWidth = max(nameWidth, w)
		}
		return []string{"  " + mark + " " + pad(word, 7), p.bold(name), p.typeAndNotes(r)}
	})
	if p.width > 0 {
		return columns(rows, p.width)
	}
	return collections.Map(rows, func(cells []string) string { return cells[0] + "  " + pad(cells[1], nameWidth) + "  " + cells[2] })
}

func (p planPrinter) typeAndNotes(r planview.Resource) string {
	if r.SharedTag && len(r.Properties) > 0 {
		return p.dim(r.Type+":") + " " + Clean(r.Properties[0].Summary)
	}

	text := r.Type
	if p.verbose && r.LogicalID != r.Name {
		text += "  [" + r.LogicalID + "]"
	}
	for _, note := range r.Notes {
		text += "  (" + note + ")"
	}
	if r.Risk != "" {
		text = texts.JoinNonEmpty("  ", text, lineOfCode(r.Origin))
	}
	return p.dim(Clean(text))
}

func (p planPrinter) property(c planview.Property) {
	title := below + Clean(c.Path)
	if c.Effect != "" {
		title += p.cyan(" (" + c.Effect + ")")
	}
	brief := p.oneLine || c.Because != "" || c.InAccess || len(c.Lines) == 0 || (c.Kind == valuediff.List && len(c.Lines) == 1)
	if brief && !p.verbose {
		p.line(title + ": " + Clean(c.Brief()))
		return
	}
	if c.Because != "" {
		title += p.dim(" (because " + Clean(c.Because) + ")")
	}
	if len(c.Lines) == 0 {
		p.line(title + ": " + Clean(c.Summary))
		return
	}
	if c.Note != "" {
		title += p.dim(" (" + Clean(c.Note) + ")")
	}
	p.line(title)
	lines := c.Lines
	if !p.verbose {
		lines = c.CompactLines()
	}
	for _, line := range lines {
		text := Clean(line.Text)
		switch line.Op {
		case valuediff.Added:
			text = p.green("+  " + text)
		case valuediff.Removed:
			text = p.red("−  " + text)
		case valuediff.Gap:
			text = p.dim("…")
		default:
			text = p.dim("   " + text)
		}
		p.line(below + "  " + text)
	}
	if c.More > 0 {
		p.line(below + "  " + p.dim("… "+texts.Plural(c.More, "more line")+": --verbose shows all, --json too"))
	}
}
