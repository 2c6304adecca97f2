package valuediff

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/slipway-cdk/slipway/pkg/lib/texts"
)

// These limits apply unless Options.Verbose is set. The widths are in characters.
const (
	valueWidth = 60
	lineWidth  = 160
	mostLines  = 30
)

// finish names the unknown values of an entry, shortens it, and adds its summary.
func (o Options) finish(e Entry) Entry {
	e.Old = o.named(e.Old)
	e.New = o.named(e.New)
	for i, line := range e.Lines {
		e.Lines[i].Text = o.named(line.Text)
	}
	width := valueWidth
	if o.Verbose {
		width = 0
	}
	e.Old, e.New = cutPair(e.Old, e.New, width)
	e.Summary = summary(e, width)
	if !o.Verbose {
		e.Lines, e.More = firstLines(e.Lines)
		e.Lines = cutLines(e.Lines)
	}
	return e
}

func summary(e Entry, width int) string {
	switch {
	case e.Kind == List && len(e.Lines) == 1 && e.Lines[0].Op == Added:
		return "adds " + e.Lines[0].Text
	case e.Kind == List && len(e.Lines) == 1:
		return "removes " + cut(e.Lines[0].Text, 0, width)
	case e.Kind == List:
		return counts(e.Lines, "item")
	case e.Kind == Text:
		return counts(e.Lines, "line")
	case e.Kind == Value && len(e.Lines) > 0:
		e.Old, e.New = cutAtFirstDifference(flattened(e.Lines, Removed), flattened(e.Lines, Added), width) // The lines have the rest.
	}
	if e.Old == "" && e.New == "" {
		return e.Note
	}
	values := cmp.Or(e.Old, "(not set)") + " → " + cmp.Or(e.New, "(removed)")
	if e.Note != "" {
		values += " (" + e.Note + ")"
	}
	return values
}

// counts returns a text such as "4 items added, 1 removed".
func counts(lines []Line, noun string) string {
	var parts []string
	for _, op := range []Op{Added, Removed} {
		n := count(lines, op)
		if n == 0 {
			continue
		}
		if n > 1 && noun != "" {
			noun += "s"
		}
		parts = append(parts, texts.JoinNonEmpty(" ", fmt.Sprint(n), noun, map[Op]string{Added: "added", Removed: "removed"}[op]))
		noun = ""
	}
	return strings.Join(parts, ", ")
}

// count returns the number of items or lines of text that are added, or that are removed.
func count(lines []Line, op Op) (n int) {
	for _, line := range lines {
		if line.Op == op && line.Position > 0 {
			n++
		}
	}
	return n
}

// flattened puts the indented lines of a value on one line.
func flattened(lines []Line, op Op) string {
	var text strings.Builder
	for _, line := range lines {
		if line.Op == op {
			text.WriteString(strings.TrimSpace(line.Text))
		}
	}
	return text.String()
}

// CompactLines returns the entry's lines, with each bracket that has a line of its own moved to the line that it opens or closes. The
// lines of a text stay as they are.
func (e Entry) CompactLines() []Line {
	if e.Kind == Text {
		return e.Lines
	}

	var lines []Line
	opens := false
	for _, line := range e.Lines {
		text := strings.TrimSpace(line.Text)
		closes := slices.Contains([]string{"}", "]"}, strings.TrimSuffix(text, ","))
		if last := len(lines) - 1; (opens || closes) && last >= 0 && lines[last].Op == line.Op && line.Position == 0 {
			lines[last].Text += " " + text
		} else {
			lines = append(lines, line)
		}
		opens = text == "{" || text == "["
	}
	return lines
}

// firstLines returns at most mostLines lines, and the number of the others. Removed lines leave up to half of the room to added ones.
func firstLines(lines []Line) (first []Line, more int) {
	if len(lines) <= mostLines {
		return lines, 0
	}
	added := len(slices.DeleteFunc(slices.Clone(lines), func(l Line) bool { return l.Op != Added }))
	room := mostLines - min(added, mostLines/2)
	for _, line := range lines {
		if len(first) < mostLines && (line.Op == Added || room > 0) {
			first = append(first, line)
			if line.Op != Added {
				room--
			}
		}
	}
	return first, len(lines) - len(first)
}

// cutLines cuts long lines. A changed line keeps all in which it differs from the most similar line of the other side.
func cutLines(lines []Line) []Line {
	out := slices.Clone(lines)
	for i, line := range lines {
		var partner string
		for _, other := range lines {
			opposite := (line.Op == Added && other.Op == Removed) || (line.Op == Removed && other.Op == Added)
			if opposite && commonPrefix(line.Text, other.Text) >= commonPrefix(line.Text, partner) {
				partner = other.Text
			}
		}
		if line.Op == Added {
			_, out[i].Text = cutPair(partner, line.Text, lineWidth)
		} else {
			out[i].Text, _ = cutPair(line.Text, partner, lineWidth)
		}
	}
	return out
}

// Pair returns two values on one line each. A value that is longer than width is cut, but never where the two differ. A width of 0 means
// no limit. The text of a nil value is empty.
func Pair(old, new any, width int) (string, string) {
	text := func(v any) string {
		if v == nil {
			return ""
		}
		return oneLine(v)
	}
	return cutPair(text(old), text(new), width)
}

// cutPair leaves out only what an old and a new value have in common, or the end of an old value that has no known successor.
func cutPair(old, is string, width int) (string, string) {
	if width <= 0 || is == "" || strings.HasPrefix(is, unknownPrefix) {
		return cutAtFirstDifference(old, is, width)
	}

	a := []rune(old)
	b := []rune(is)
	start := commonPrefix(old, is)
	end := 0
	for start+end < min(len(a), len(b)) && a[len(a)-1-end] == b[len(b)-1-end] {
		end++
	}

	shorten := func(text []rune) string {
		if len(text) <= width {
			return string(text)
		}
		if start > width*2/3 {
			text = append([]rune("…"), text[start-width/3:]...)
		}
		return texts.Fit(string(text), max(width, len(text)-end+min(end, 2)))
	}
	return shorten(a), shorten(b)
}

func cutAtFirstDifference(a, b string, width int) (string, string) {
	shared := commonPrefix(a, b)
	if strings.HasPrefix(b, unknownPrefix) {
		return cut(a, shared, width), b
	}
	return cut(a, shared, width), cut(b, shared, width)
}

// cut shortens a text to width characters, which include the one at the index keep. A width of 0 means no limit.
func cut(text string, keep, width int) string {
	const narrowest = 8 // leaves room for two ellipses around the kept character
	if width <= 0 || utf8.RuneCountInString(text) <= width {
		return text
	}
	width = max(width, narrowest)
	if keep > width*2/3 {
		text = "…" + string([]rune(text)[keep-width/3:])
	}
	return texts.Fit(text, width)
}

// commonPrefix returns the number of characters with which both texts begin.
func commonPrefix(a, b string) int {
	n := 0
	for _, x := range a {
		y, size := utf8.DecodeRuneInString(b)
		if size == 0 || x != y {
			break
		}
		b = b[size:]
		n++
	}
	return n
}
