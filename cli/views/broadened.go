package views

import (
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/plan"
)

// Broadened counts what plans allow beyond what was allowed before.
func Broadened(list []plan.StackView) int {
	n := 0
	for _, v := range list {
		n += len(v.Broadened)
	}
	return n
}

// Security prints nothing of plans but what they allow beyond what was allowed before.
func (s *Streams) Security(to Stream, list []plan.StackView) {
	p := planPrinter{to: to, palette: to.palette(), width: to.Width(), style: Detail, verbose: s.Verbose}
	for _, v := range list {
		if len(v.Broadened) > 0 {
			p.line(p.bold("Stack " + title(v)))
			p.broadened(v.Broadened)
			p.line("")
		}
	}
	p.line(p.bold(plural(Broadened(list), "new permission") + "."))
}

// broadened prints what is allowed anew: all of it where details are wanted, else how much it is.
func (p planPrinter) broadened(list []diff.Broadening) {
	if len(list) == 0 {
		return
	}
	if p.style != Detail && !p.verbose {
		p.line("  " + p.yellow("!") + " " + plural(len(list), "new permission") + p.dim(": `slipway diff --security-only` lists them"))
		return
	}
	p.line("  Allowed anew")
	for _, b := range list {
		line := "    " + p.yellow("＋") + " " + p.bold(Clean(b.LogicalID)) + "  " + Clean(b.Allows)
		for _, part := range []struct{ word, text string }{{"to", b.To}, {"on", b.On}, {"if", b.If}} {
			if part.text != "" {
				line += "  " + p.dim(part.word) + " " + Clean(part.text)
			}
		}
		p.line(line)
	}
}
