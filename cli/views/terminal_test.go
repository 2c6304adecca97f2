package views

import (
	"strconv"
	"strings"
	"testing"

	"github.com/mattn/go-runewidth"
)

// terminal is a terminal emulator for tests. It supports what the live progress display uses: printing, CR, LF, cursor up, erase below,
// colour codes (SGR) and private modes. As a cross-check, it measures character widths with a different library than the display does.
// Unless automatic wrapping is turned off, it wraps long lines and counts the wraps.
type terminal struct {
	t             *testing.T
	width, height int
	lines         []string // all lines, including the scrollback
	row           int
	col           int
	noWrap        bool
	wrapped       int
	escapes       int
	// top is the first visible line. Earlier lines are scrollback, which the cursor can't reach.
	top int
}

func newTerminal(t *testing.T, width, height int) *terminal {
	return &terminal{t: t, width: width, height: height, lines: []string{""}}
}

func (v *terminal) stream() Stream {
	return Stream{Writer: v, Terminal: true, Size: func() (int, int) { return v.width, v.height }}
}

func (v *terminal) Write(p []byte) (int, error) {
	s := string(p)
	for s != "" {
		if strings.HasPrefix(s, "\x1b[") {
			end := strings.IndexFunc(s[2:], func(r rune) bool { return r >= '@' && r <= '~' })
			if end < 0 {
				v.t.Fatalf("an escape sequence is split over two writes: %q", s)
			}
			v.escape(s[2:2+end], s[2+end])
			s = s[3+end:]
			continue
		}
		r := []rune(s)[0]
		s = s[len(string(r)):]
		switch r {
		case '\r':
			v.col = 0
		case '\n':
			v.col = 0 // A terminal's driver turns LF into CR LF.
			v.feed()
		default:
			v.put(r)
		}
	}
	return len(p), nil
}

func (v *terminal) escape(param string, final byte) {
	v.escapes++
	switch {
	case final == 'A':
		n := 1
		if param != "" {
			n, _ = strconv.Atoi(param)
		}
		v.row = max(v.top, v.row-n)
	case final == 'J' && (param == "" || param == "0"):
		v.lines = v.lines[:v.row+1]
		v.lines[v.row] = cutColumns(v.lines[v.row], v.col)
	case final == 'm', strings.HasPrefix(param, "?2026"):
	case param == "?7" && final == 'l':
		v.noWrap = true
	case param == "?7" && final == 'h':
		v.noWrap = false
	default:
		v.t.Fatalf("the emulator does not know ESC[%s%c", param, final)
	}
}

func (v *terminal) feed() {
	v.row++
	if v.row == len(v.lines) {
		v.lines = append(v.lines, "")
	}
	v.top = max(v.top, v.row+1-v.height)
}

// resize changes the terminal's size. If the height shrinks, the rows below the cursor are dropped first. If the width shrinks and reflow
// is true, long lines wrap and push the top lines into the scrollback, as in tmux. If reflow is false, long lines are cut off, as in
// xterm.
func (v *terminal) resize(width, height int, reflow bool) {
	v.width, v.height = width, height
	var lines []string
	row, top := v.row, v.top
	for i, line := range v.lines[:min(len(v.lines), max(row+1, top+height))] {
		if i == top {
			v.top = len(lines)
		}
		if i == row {
			v.row = len(lines)
		}
		for reflow && runewidth.StringWidth(line) > width {
			first := cutColumns(line, width)
			lines, line = append(lines, first), line[len(first):]
		}
		lines = append(lines, line)
	}
	v.lines, v.top = lines, max(v.top, len(lines)-height)
	v.row = max(v.row, v.top)
}

func (v *terminal) put(r rune) {
	w := runewidth.RuneWidth(r)
	if w == 0 {
		v.lines[v.row] += string(r)
		return
	}
	if v.col+w > v.width {
		if v.noWrap {
			v.wrapped++ // The line does not wrap, but count it anyway, because the renderer should have truncated it.
			return
		}
		v.wrapped++
		v.col = 0
		v.feed()
	}
	v.lines[v.row] = cutColumns(v.lines[v.row], v.col) + string(r)
	v.col += w
}

// cutColumns is the first n columns of s.
func cutColumns(s string, n int) string {
	col := 0
	for i, r := range s {
		if w := runewidth.RuneWidth(r); col+w > n {
			return s[:i]
		} else {
			col += w
		}
	}
	return s
}

// screen returns the visible lines, without trailing blank lines.
func (v *terminal) screen() []string {
	return v.lines[v.top:]
}

// text returns the terminal's whole content, including the scrollback.
func (v *terminal) text() string { return strings.TrimRight(strings.Join(v.lines, "\n"), "\n ") + "\n" }
