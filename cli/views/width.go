package views

import (
	"io"
	"regexp"
	"strings"

	"github.com/charmbracelet/x/ansi"
)

// Write prints text, and wraps each line that is wider than the stream. A view therefore fits the terminal without any work of its own.
// Data that must arrive unchanged, such as JSON, a script or a value to copy, is written to s.Writer instead.
func (s Stream) Write(p []byte) (int, error) {
	width := s.Width()
	if width == 0 || len(p) <= width {
		return s.Writer.Write(p)
	}
	lines := strings.Split(string(p), "\n")
	for i, line := range lines {
		lines[i] = fitLine(line, width, hangOf(line, width))
	}
	if _, err := io.WriteString(s.Writer, strings.Join(lines, "\n")); err != nil {
		return 0, err
	}
	return len(p), nil
}

// verbatim returns a writer with the same destination as w that wraps no lines.
func verbatim(w io.Writer) io.Writer {
	if s, ok := w.(Stream); ok {
		return s.Writer
	}
	return w
}

var (
	// commandLine matches a line that consists of a command for the user to copy.
	commandLine = regexp.MustCompile(`^ *(slipway|aws|cdk) `)
	// leadingLabel matches a label, such as a time or a status, and the two or more spaces that separate it from the rest of its line.
	leadingLabel = regexp.MustCompile(`^ *\S.*?  +`)
)

// fitLine is like wrap, but leaves a command in one piece.
func fitLine(line string, width, hang int) string {
	if width > 0 && commandLine.MatchString(ansi.Strip(line)) {
		return line
	}
	return wrap(line, width, hang)
}

// hangOf returns the indentation of a line's further rows. They start below the text that follows a short label, or else two columns to
// the right of the line.
func hangOf(line string, width int) int {
	line = ansi.Strip(line)
	if label := ansi.StringWidth(leadingLabel.FindString(line)); label > 0 && label <= width/4 {
		return label
	}
	return indentOf(line) + 2
}

func indentOf(line string) int { return len(line) - len(strings.TrimLeft(line, " ")) }

// labelledValue returns a label and a value that the user may want to copy. If they don't fit on one line, the value gets a line of its
// own. The value is never broken, so the result must be printed verbatim.
func labelledValue(label, value string, width int) string {
	if line := label + " " + value; width == 0 || ansi.StringWidth(line) <= width {
		return line
	}
	margin := indentOf(label) + 2
	return wrap(label, width, margin) + "\n" + pad("", margin) + value
}
