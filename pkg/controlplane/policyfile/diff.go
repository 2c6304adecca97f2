package policyfile

import (
	"slices"
	"strings"
)

const (
	// contextLines is how many unchanged lines are shown before and after a change.
	contextLines = 3
	// maxCells limits the size of the table that the diff algorithm allocates. If the table would be larger, all lines between the first and
	// the last change are treated as changed.
	maxCells = 1 << 22
)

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
	for len(a) > 0 && len(b) > 0 && a[0] == b[0] {
		mark("  ", a[0])
		a = a[1:]
		b = b[1:]
	}
	same := 0
	for same < min(len(a), len(b)) && a[len(a)-1-same] == b[len(b)-1-same] {
		same++
	}
	a, b, end := a[:len(a)-same], b[:len(b)-same], b[len(b)-same:]
	i := 0
	j := 0
	if len(a)*len(b) <= maxCells {
		for common := commonLengths(a, b); i < len(a) && j < len(b); {
			switch {
			case a[i] == b[j]:
				mark("  ", a[i])
				i++
				j++
			case common[i+1][j] >= common[i][j+1]:
				mark("- ", a[i])
				i++
			default:
				mark("+ ", b[j])
				j++
			}
		}
	}
	mark("- ", a[i:]...)
	mark("+ ", b[j:]...)
	mark("  ", end...)
	return lines
}

// commonLengths returns, for each i and j, the length of the longest common subsequence of a[i:] and b[j:].
func commonLengths(a, b []string) [][]int32 {
	common := make([][]int32, len(a)+1)
	common[len(a)] = make([]int32, len(b)+1)
	for i := len(a) - 1; i >= 0; i-- {
		common[i] = make([]int32, len(b)+1)
		for j := len(b) - 1; j >= 0; j-- {
			common[i][j] = max(common[i+1][j], common[i][j+1])
			if a[i] == b[j] {
				common[i][j] = common[i+1][j+1] + 1
			}
		}
	}
	return common
}
