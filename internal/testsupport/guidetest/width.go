package guidetest

import (
	"regexp"
	"strings"

	"github.com/charmbracelet/x/ansi"
)

// Columns is the width of the terminal that all output must fit.
const Columns = 80

// maxRows is the greatest number of rows into which a line of a page may be wrapped.
const maxRows = 12

var (
	// unbreakable matches a line that may be wider than the terminal: one value, one command to copy, or a line of a JSON document.
	unbreakable = regexp.MustCompile("^ *(?:(?:`[^`]*`|\\S)+|(?:slipway|aws|cdk) .*|\"[^\"]*\": .*|\".*\",?)$")
	// printsTable matches the commands that print tables. None of them changes anything.
	printsTable = regexp.MustCompile(`^slipway (list|ls|schema|rehearse|migrate .*--check|\w+ (list|show|versions))\b`)
)

// TooWide returns the lines of a text that are wider than Columns, although they could have been broken.
func TooWide(text string) (lines []string) {
	for line := range strings.SplitSeq(text, "\n") {
		if ansi.StringWidth(line) > Columns && !unbreakable.MatchString(line) {
			lines = append(lines, line)
		}
	}
	return lines
}

// checkWidth fails the test if the latest command has printed a line that is too wide.
func (r *Reader) checkWidth(command string) {
	if lines := TooWide(r.Output); len(lines) > 0 {
		r.t.Errorf("%s prints lines of more than %d columns:\n%s", command, Columns, strings.Join(lines, "\n"))
	}
}

// unwrapped returns the texts that the first row may have been before it was wrapped: the row alone, the row with the next one, and so on.
// Only an indented row can continue another.
func unwrapped(rows []string) []string {
	texts := []string{rows[0]}
	for i, row := range rows[1:] {
		if !strings.HasPrefix(row, " ") {
			break
		}
		separator := " "
		if above := rows[i]; ansi.StringWidth(above) == Columns && len(strings.Fields(above)) == 1 {
			separator = "" // The word was longer than a row.
		}
		texts = append(texts, texts[i]+separator+strings.TrimLeft(row, " "))
	}
	return texts
}
