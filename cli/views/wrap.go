package views

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/charmbracelet/x/ansi"

	"github.com/slipway-cdk/slipway/pkg/lib/texts"
)

// wrapWord matches a word and its leading spaces. A command in backticks counts as one word, and so do a duration such as "3 s" and
// the possible answers to a question.
var wrapWord = regexp.MustCompile(" *(?:`[^`]*`|[0-9] s\\b|\\[y/N\\] \\([^)]*\\)|[^ ])+")

// copied matches the words that users copy: commands, URLs and ARNs.
var copied = regexp.MustCompile("`|://|arn:")

// wrap breaks a line between words into rows of the given width. A width of 0 means no limit. Every row after the first is indented by hang
// columns. A word that is longer than a row is split, unless it is a command, a URL or an ARN. Those are left for the terminal to wrap, so
// that the user can still copy them in one piece.
func wrap(line string, width, hang int) string {
	if width <= 0 || ansi.StringWidth(line) <= width {
		return line
	}
	hang = min(hang, width/4)
	next := "\n" + strings.Repeat(" ", hang)
	var b strings.Builder
	column := 0
	for i, spaced := range wrapWord.FindAllString(line, -1) {
		if w := ansi.StringWidth(spaced); column+w <= width {
			b.WriteString(spaced)
			column += w
			continue
		}
		word := strings.TrimLeft(spaced, " ")
		spaces := len(spaced) - len(word)
		switch {
		case i == 0:
			column = min(hang, spaces)
			b.WriteString(spaced[:column])
		case column+spaces <= hang: // The row has only a label such as "why:", so the next row would have no more room.
			column += spaces
			b.WriteString(spaced[:spaces])
		default:
			column = hang
			b.WriteString(next)
		}
		rows := []string{word}
		if !copied.MatchString(word) {
			rows = strings.Split(ansi.Hardwrap(word, width-hang, true), "\n")
		}
		b.WriteString(strings.Join(rows, next))
		if len(rows) > 1 {
			column = hang
		}
		column += ansi.StringWidth(rows[len(rows)-1])
	}
	return painted.ReplaceAllStringFunc(b.String(), func(run string) string {
		return strings.ReplaceAll(run, "\n", "\x1b[0m\n"+run[:strings.IndexByte(run, 'm')+1])
	})
}

// painted matches an ANSI colour code and the text that follows it. wrap uses it to reset the colour at the end of each row.
var painted = regexp.MustCompile(`\x1b\[[1-9]\d*m[^\x1b]*`)

// printWrapped prints text, and wraps each line if the stream is a terminal. If a line wraps, its further rows are indented by hang columns
// more than the line itself. The caller must already have removed control characters from the text.
func (s Stream) printWrapped(text string, hang int) {
	width := s.Width()
	for line := range strings.SplitSeq(text, "\n") {
		_, _ = fmt.Fprintln(s.Writer, fitLine(line, width, indentOf(line)+hang))
	}
}

const (
	columnGap = 2
	// minTailWidth applies to the cells of a table row that don't fit into columns. They are wrapped in the space at the right of the line
	// only if that space is at least this wide.
	minTailWidth = 24
	// tailIndent is the indentation of the remainder of a table row, when it does not fit and moves to the next line.
	tailIndent = 4
)

// columns formats a table, and returns one string for each row. It never truncates a cell. If the table would be wider than width (0 means
// no limit), very long cells don't widen their column. Instead, the cells that follow such a cell move to the next line, where they stay
// aligned with their columns. Cells that still don't fit are appended as wrapped text.
func columns(rows [][]string, width int) []string {
	starts := columnStarts(rows, 0)
	if width > 0 && starts[len(starts)-1]-columnGap > width {
		starts = columnStarts(rows, width*9/20)
	}
	lines := make([]string, len(rows))
	for i, cells := range rows {
		lines[i] = columnRow(cells, starts, width)
	}
	return lines
}

// columnStarts returns the horizontal position at which each column of a table starts. An extra last element is the position at which a
// further column would start. If limit is not 0, cells wider than limit don't widen their column.
func columnStarts(rows [][]string, limit int) []int {
	starts := []int{0}
	for _, cells := range rows {
		for i, cell := range cells {
			if i+1 == len(starts) {
				starts = append(starts, 0)
			}
			if w := ansi.StringWidth(cell); limit == 0 || w <= limit {
				starts[i+1] = max(starts[i+1], w)
			}
		}
	}
	for i := 1; i < len(starts); i++ {
		starts[i] += starts[i-1] + columnGap
	}
	return starts
}

func columnRow(cells []string, starts []int, width int) string {
	above := ""
	line := ""
	for i, cell := range cells {
		if cell == "" {
			continue
		}
		crowded := line != "" && ansi.StringWidth(line)+columnGap > starts[i]
		if width > 0 && starts[i]+ansi.StringWidth(cell) > width {
			return above + columnTail(line, texts.JoinNonEmpty("  ", slices.Clone(cells[i:])...), starts[i], width, crowded)
		}
		if crowded {
			above = above + line + "\n"
			line = ""
		}
		line = pad(line, starts[i]) + cell
	}
	return above + line
}

// columnTail appends the free text at the end of a table row (`rest`) to the row's columns (`line`). The text is wrapped between the
// position `start` and the right edge. It goes on the next line if that space is too narrow, or if `crowded` is true.
func columnTail(line, rest string, start, width int, crowded bool) string {
	room := width - start
	switch {
	case line == "":
		return wrap(rest, width, tailIndent)
	case crowded || room < minTailWidth || hasWiderWord(rest, room):
		return line + "\n" + wrap(pad("", tailIndent)+rest, width, tailIndent)
	}
	return pad(line, start) + strings.ReplaceAll(wrap(rest, room, 0), "\n", "\n"+pad("", start))
}
