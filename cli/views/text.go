package views

import (
	"fmt"
	"strings"
	"time"
	"unicode"

	"github.com/charmbracelet/x/ansi"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Clean makes untrusted text safe to print on one line. It removes escape sequences and control characters, and replaces newlines and tabs
// with spaces. It also removes Unicode bidirectional controls (UAX #9), which can reorder a line to mislead the reader.
func Clean(s string) string {
	return strings.ReplaceAll(strings.Trim(CleanLines(s), "\n"), "\n", " ")
}

// CleanLines is like Clean, but keeps newlines. A tab becomes four spaces.
func CleanLines(s string) string {
	if plainASCII(s) {
		return s
	}
	s = strings.ToValidUTF8(s, "\uFFFD")
	s = strings.ReplaceAll(s, "\r\n", "\n")
	s = ansi.Strip(s)
	var b strings.Builder
	b.Grow(len(s))
	for _, r := range s {
		switch {
		case r == '\n':
			b.WriteRune(r)
		case r == '\t':
			b.WriteString("    ")
		case r == '\u2028' || r == '\u2029' || r == '\r':
			b.WriteRune('\n')
		case unicode.IsControl(r), isBidiControl(r):
		default:
			b.WriteRune(r)
		}
	}
	return b.String()
}

func plainASCII(s string) bool {
	return !strings.ContainsFunc(s, func(r rune) bool { return r < 0x20 || r > 0x7e })
}

func isBidiControl(r rune) bool {
	return r >= '\u202a' && r <= '\u202e' || r >= '\u2066' && r <= '\u2069' ||
		r == '\u200e' || r == '\u200f' || r == '\u061c'
}

// fit truncates a line to width columns and marks the cut with "…". Wide characters count as two columns, and escape sequences as none.
// Width 0 means no limit.
func fit(s string, width int) string {
	if width <= 0 {
		return s
	}
	return ansi.Truncate(s, width, "…")
}

// fitEnd is like fit, but truncates the beginning, because the end of a path matters most.
func fitEnd(s string, width int) string {
	if over := ansi.StringWidth(s) - width; over > 0 {
		return fit(ansi.TruncateLeft(s, over+1, "…"), width)
	}
	return s
}

// pad appends spaces to s until s is as wide as the given number of columns.
func pad(s string, width int) string {
	if n := width - ansi.StringWidth(s); n > 0 {
		return s + strings.Repeat(" ", n)
	}
	return s
}

// indent puts the prefix before every line of s.
func indent(s, prefix string) string {
	return prefix + strings.ReplaceAll(strings.TrimRight(s, "\n"), "\n", "\n"+prefix)
}

// Elapsed formats a duration in human-readable form: "0.4 s", "12 s", "3m 05s", "1h 02m".
func Elapsed(d time.Duration) string {
	switch {
	case d < 0:
		return "0.0 s"
	case d < 10*time.Second:
		return fmt.Sprintf("%.1f s", d.Seconds())
	case d < time.Minute:
		return fmt.Sprintf("%d s", int(d.Seconds()))
	case d < time.Hour:
		return fmt.Sprintf("%dm %02ds", int(d.Minutes()), int(d.Seconds())%60)
	default:
		return fmt.Sprintf("%dh %02dm", int(d.Hours()), int(d.Minutes())%60)
	}
}

// value formats a JSON value on one line, without control characters. It truncates the text to the given number of columns, unless that
// number is 0.
func value(v any, limit int) string {
	text, err := jsonvalue.Encode(v, "")
	if err != nil {
		return "(not a JSON value)"
	}
	return fit(Clean(string(text)), limit)
}

// CountsLine formats the nonzero counts, such as "3 created, 1 failed". It says "no changes" if nothing changed.
func CountsLine(c runlog.Counts) string {
	var parts []string
	add := func(n int, word string) {
		if n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, word))
		}
	}
	add(max(c.Moved, c.MovedOut), "moved")
	add(c.Created, "created")
	add(c.Updated, "updated")
	add(c.Replaced, "replaced")
	add(c.Deleted, "deleted")
	add(c.Retained, "left in AWS")
	add(c.Unfinished, "unfinished")
	add(c.Failed, "failed")
	add(c.Skipped, "skipped")
	add(c.Drifted, "drifted")
	changesNoResource := len(parts) == 0
	if changesNoResource && c.Outputs > 0 {
		parts = append(parts, texts.Plural(c.Outputs, "output")+" changed")
	}
	if changesNoResource && c.Settings > 0 {
		parts = append(parts, texts.Plural(c.Settings, "stack setting")+" changed")
	}
	if len(parts) == 0 {
		parts = append(parts, "no changes")
	}
	add(c.Unchanged, "unchanged")
	return strings.Join(parts, ", ")
}

// addCounts adds up two sets of resource counts (created, updated and so on), field by field.
func addCounts(a, b runlog.Counts) runlog.Counts {
	a.Created += b.Created
	a.Updated += b.Updated
	a.Replaced += b.Replaced
	a.Deleted += b.Deleted
	a.Unchanged += b.Unchanged
	a.Unfinished += b.Unfinished
	a.Failed += b.Failed
	a.Skipped += b.Skipped
	a.Retained += b.Retained
	a.Drifted += b.Drifted
	a.Moved += b.Moved
	a.Settings += b.Settings
	a.MovedOut += b.MovedOut
	a.Outputs += b.Outputs
	return a
}
