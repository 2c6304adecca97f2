package views

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/charmbracelet/x/ansi"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

// table prints rows in columns without a frame. In a pipe, every row is one line. On a terminal that is too narrow for that, the widest
// columns move below their row, as "name: value". The first column stays, and the columns that important names are the last to move.
func (s *Streams) table(header []string, rows [][]string, important ...string) {
	cells := [][]string{collections.Map(header, strings.ToUpper)}
	for _, row := range rows {
		cells = append(cells, collections.Map(row, func(cell string) string { return strings.TrimRight(Clean(cell), " ") }))
	}
	width := s.Out.Width()
	shown := fittingColumns(cells, width, func(column int) bool { return slices.Contains(important, header[column]) })
	kept := collections.Map(cells, func(row []string) []string {
		return collections.Map(shown, func(column int) string { return row[column] })
	})
	starts := columnStarts(kept, 0)
	for i, row := range cells {
		lines := []string{columnRow(kept[i], starts, width)}
		for column, cell := range row {
			if i > 0 && cell != "" && cell != "-" && !slices.Contains(shown, column) {
				lines = appendMovedCell(lines, indentOf(row[0])+2, header[column]+":", cell, width)
			}
		}
		_, _ = fmt.Fprintln(s.Out.Writer, strings.Join(lines, "\n"))
	}
}

// fittingColumns returns the indexes of the columns that are printed side by side, in their order.
func fittingColumns(cells [][]string, width int, important func(column int) bool) []int {
	starts := columnStarts(cells, 0)
	all := make([]int, len(starts)-1)
	for i := range all {
		all[i] = i
	}
	last := len(all) - 1
	if width == 0 || starts[last+1]-columnGap <= width || wrapsInPlace(cells, last, width-starts[last]) {
		return all
	}
	span := func(column int) int { return starts[column+1] - starts[column] }
	rank := func(column int) int {
		if important(column) {
			return 0
		}
		return 1
	}
	others := all[1:]
	slices.SortStableFunc(others, func(a, b int) int { return cmp.Or(rank(a)-rank(b), span(a)-span(b)) })
	shown := []int{0}
	used := span(0) - columnGap
	for _, column := range others {
		if used+span(column) <= width {
			shown = append(shown, column)
			used += span(column)
		}
	}
	slices.Sort(shown)
	return shown
}

// wrapsInPlace reports whether the cells of a column can be wrapped between their words in the given room.
func wrapsInPlace(cells [][]string, column, room int) bool {
	return room >= minTailWidth && !slices.ContainsFunc(cells, func(row []string) bool { return hasWiderWord(row[column], room) })
}

func hasWiderWord(text string, width int) bool {
	return slices.ContainsFunc(strings.Fields(text), func(word string) bool { return ansi.StringWidth(word) > width })
}

// appendMovedCell adds a cell with its label to the lines of a row. Cells share a line if they fit.
func appendMovedCell(lines []string, margin int, label, cell string, width int) []string {
	last := len(lines) - 1
	if joined := lines[last] + "  " + label + " " + cell; last > 0 && !strings.Contains(joined, "\n") && ansi.StringWidth(joined) <= width {
		lines[last] = joined
		return lines
	}
	label = pad("", margin) + label
	if strings.Contains(cell, " ") {
		return append(lines, wrap(label+" "+cell, width, margin+2))
	}
	return append(lines, labelledValue(label, cell, width))
}

// fits reports whether a table has one line for each row.
func (s *Streams) fits(cells [][]string) bool {
	starts := columnStarts(cells, 0)
	return s.Out.Width() == 0 || starts[len(starts)-1]-columnGap <= s.Out.Width()
}
