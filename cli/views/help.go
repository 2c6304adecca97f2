package views

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"github.com/charmbracelet/x/ansi"
)

const (
	// maxHelpWidth limits the help on a wide terminal, because longer lines are hard to read.
	maxHelpWidth = 120
	// minDescriptionWidth is the least room in which a description is printed beside its term.
	minDescriptionWidth = 30
	// descriptionIndent is the indentation of a description that is printed below its term.
	descriptionIndent = 10
)

// helpEntry matches an indented term, such as a flag or a command, and its description. At least three spaces separate them.
var helpEntry = regexp.MustCompile(`^( +\S.*?   +)(\S.*)$`)

// Help prints a command's help on Out, because requested help is the command's regular output. It wraps paragraphs, the descriptions of
// flags and commands, and the comments of examples. Any other indented line is code, and stays as it is. Without a terminal, the help has
// 80 columns, which suits a pager.
func (s *Streams) Help(text string) {
	width := min(cmp.Or(s.Out.Width(), defaultWidth), maxHelpWidth)
	var b strings.Builder
	for line := range strings.Lines(text) {
		b.WriteString(helpLine(strings.TrimSuffix(line, "\n"), width) + "\n")
	}
	_, _ = fmt.Fprint(s.Out.Writer, b.String())
}

func helpLine(line string, width int) string {
	margin := line[:indentOf(line)]
	if margin == "" {
		return wrap(line, width, 0)
	}
	if comment, ok := strings.CutPrefix(line, margin+"# "); ok {
		return indent(wrap(comment, width-len(margin+"# "), 0), margin+"# ")
	}
	entry := helpEntry.FindStringSubmatch(line)
	if entry == nil || commandLine.MatchString(line) {
		return line
	}
	term := entry[1]
	description := entry[2]
	start := ansi.StringWidth(term)
	if width-start < minDescriptionWidth {
		return strings.TrimRight(term, " ") + "\n" + wrap(pad("", descriptionIndent)+description, width, descriptionIndent)
	}
	return term + strings.ReplaceAll(wrap(description, width-start, 0), "\n", "\n"+pad("", start))
}
