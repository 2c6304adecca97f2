package policyfile

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/plan/jsondiff"
)

// contextLines is how many unchanged lines are shown before and after a change.
const contextLines = 3

// Diff returns the lines that differ between two files, with a few lines of context. Each line begins with "- ", "+ " or two spaces, and
// "…" stands for omitted lines. The result is empty if the files have the same lines.
func Diff(before, after []byte) []string {
	lines := align(linesOf(before), linesOf(after))
	var shown []string
	for i, line := range lines {
		near := lines[max(i-contextLines, 0):min(i+contextLines+1, len(lines))]
		switch {
		case slices.ContainsFunc(near, func(line string) bool { return line[0] != ' ' }):
			shown = append(shown, line)
		case len(shown) > 0 && shown[len(shown)-1] != "…":
			shown = append(shown, "…")
		}
	}
	return shown
}

func linesOf(text []byte) (lines []string) {
	for line := range strings.Lines(string(text)) {
		lines = append(lines, strings.TrimRight(line, "\r\n"))
	}
	return lines
}

// align marks each line of two files as removed, added or unchanged, based on their longest common subsequence.
func align(a, b []string) (lines []string) {
	mark := func(sign string, these ...string) {
		for _, line := range these {
			lines = append(lines, sign+line)
		}
	}

	var next jsondiff.Pair
	for _, same := range jsondiff.Common(a, b) {
		mark("- ", a[next.Old:same.Old]...)
		mark("+ ", b[next.New:same.New]...)
		mark("  ", a[same.Old])
		next = jsondiff.Pair{Old: same.Old + 1, New: same.New + 1}
	}

	mark("- ", a[next.Old:]...)
	mark("+ ", b[next.New:]...)
	return lines
}
