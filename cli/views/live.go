package views

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/charmbracelet/x/ansi"

	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Live draws progress in place on a terminal. Finished lines scroll up as ordinary output. Below them is a block of lines that lists the
// operations in flight. The block is redrawn at every tick.
//
// Live does not use Bubble Tea. The view takes no input, so raw mode, an input reader and an event loop would only interfere with Ctrl-C
// and later prompts. It draws on the caller's goroutine with the caller's clock, which makes every frame testable. Each frame is one write
// that restores the terminal modes it changes, so a killed process leaves the terminal intact.
//
// The block is written with automatic wrapping turned off. Each line therefore takes exactly one row, even if the terminal computes a
// character's width differently, and the cursor can move up by exactly the block's height. Between frames, the cursor rests on an empty
// row above the block. The cursor stays on that row after a resize, whether or not the terminal reflows lines. A frame can therefore erase
// from the cursor down, without knowing how many rows the block now occupies.
type Live struct {
	to      Stream
	palette palette
	p       *progress
	title   string
	spin    int
	// nameWidth is the width of the column of names, or 0 if the plan is not known.
	nameWidth int

	pending []string // permanent lines that the next frame prints above the redrawn block
	drawn   []string // the block that is on the terminal now
	now     time.Time
}

// verbWidth is the width of the longest verb, "publishing".
const verbWidth = 10

// maxBlock is the maximum height of the redrawn block. The block then fits on a 24-row screen even if the window is narrowed and each line
// wraps onto a second row.
const maxBlock = 11

// spinner uses only ASCII characters, because every terminal font has them and they are always one column wide.
var spinner = [...]string{"|", "/", "-", `\`}

// NewLive returns a view that draws on the given stream. title describes the run, such as "Deploying 2 stacks".
func NewLive(to Stream, title string, expect Expectation) *Live {
	return &Live{to: to, palette: to.palette(), p: newProgress(expect), title: title}
}

// Events implements Renderer.
func (l *Live) Events(list []runlog.Event) {
	for _, e := range list {
		ln, ok := l.p.apply(e)

		// The command's result follows on the same screen. It says which stacks have succeeded, and counts what a cancellation has skipped.
		inResult := (ln.endsStack && ln.tone == toneGood) || (e.Type == runlog.OpSkip && e.Code == codes.Cancelled)
		if ok && (!inResult || l.p.verbose) {
			l.pending = append(l.pending, l.finished(ln))
		}
	}
}

// Notice prints a line that stays on the screen, above the progress rows that each frame redraws.
func (l *Live) Notice(text string) { l.pending = append(l.pending, l.palette.bold(Clean(text))) }

// Tick implements Renderer: it draws one frame.
func (l *Live) Tick(now time.Time) {
	l.now = now
	if l.p.started.IsZero() {
		l.p.started = now
	}
	l.spin++
	width, height := l.to.size()
	l.draw(l.block(width, height), width)
}

// Finish implements Renderer. It erases the rows that show operations in progress, and leaves the lines of finished operations on the
// screen.
func (l *Live) Finish() {
	width, _ := l.to.size()
	l.draw(nil, width)
}

// Failures are the failed operations so far, in the order in which they failed.
func (l *Live) Failures() []runlog.Event { return l.p.failures }

// finished formats a line that is printed once and never redrawn, such as the result of an operation.
func (l *Live) finished(ln line) string {
	mark, paint := l.style(ln.tone)
	if l.nameWidth > 0 && ln.kind != "" && ln.tone == toneGood {
		ln.name = pad(ln.name, l.nameWidth)
		ln.took = pad(ln.took, tookWidth)
	}
	parts := []string{paint(mark + " " + pad(ln.verb, verbWidth)), ln.name}
	if ln.took != "" {
		parts = append(parts, l.palette.dim(ln.took))
	}
	if ln.detail != "" {
		parts = append(parts, ln.detail)
	}
	// The plan already showed the resource type. For a successful operation, omit the type if it would need a second row.
	if fits := ansi.StringWidth(strings.Join(parts, "  ")+"  "+ln.kind) < l.to.Width(); ln.kind != "" && (fits || ln.tone != toneGood || l.p.verbose) {
		parts = append(parts, l.palette.dim(ln.kind))
	}
	if ln.logicalID != "" {
		parts = append(parts, l.palette.dim(ln.logicalID))
	}
	return strings.TrimRight(strings.Join(parts, "  "), " ")
}

func (l *Live) style(t tone) (mark string, paint func(string) string) {
	switch t {
	case toneBad:
		return "×", l.palette.red
	case toneWarn:
		return "!", l.palette.yellow
	case toneQuiet:
		return "-", l.palette.dim
	default:
		return "√", l.palette.green
	}
}

// block returns the rows that are redrawn: a status line, and a line for each operation in progress. It uses about a third of the
// terminal's height at most. If the user narrows the window to a third of its width, each row wraps into three. The rows then still fit on
// the screen, so the next frame can erase them.
func (l *Live) block(width, height int) []string {
	rows := min(height-1, max((height-1)/3, 4), maxBlock)
	if l.p.quiet {
		rows = min(rows, 1)
	}
	if rows == 0 {
		return nil
	}
	flights := l.p.activeOps()
	ended, total := l.p.counts()

	head := fmt.Sprintf("%s %d/%d done, %d in flight", spinner[l.spin%len(spinner)], ended, total, len(flights))
	if n := len(l.p.failures); n > 0 {
		head += ", " + l.palette.red(fmt.Sprintf("%d failed", n))
	}
	if l.p.rollingBack() {
		head += ", " + l.palette.yellow("rolling back")
	}
	head = texts.JoinNonEmpty(", ", head, Elapsed(l.now.Sub(l.p.started)), l.p.timeLeft(l.now)) + "  " + Clean(l.title)
	lines := []string{l.palette.bold(head)}

	room := rows - 1
	shown := flights
	if len(flights) > room {
		shown = flights[:max(0, room-1)]
	}
	name := 0
	for _, f := range shown {
		name = max(name, ansi.StringWidth(f.name))
	}
	name = min(name, max(10, width/2)) // limit the name's width, to leave room for the rest of the line
	for _, f := range shown {
		text := fmt.Sprintf("  %s  %s  %s", l.palette.dim(pad(Elapsed(l.now.Sub(f.since)), 7)), pad(f.verb, verbWidth), pad(fitEnd(f.name, name), name))
		text = texts.JoinNonEmpty("  ", text, f.message, f.transfer)
		lines = append(lines, text+"  "+l.palette.dim(f.kind))
	}
	if left := len(flights) - len(shown); left > 0 && room > 0 {
		lines = append(lines, l.palette.dim(fmt.Sprintf("  and %d more", left)))
	}
	return lines
}

// draw erases the status rows that the previous frame drew. It then prints the permanent lines in l.pending, and draws block below them.
func (l *Live) draw(block []string, width int) {
	if len(l.pending) == 0 && len(block) == 0 && len(l.drawn) == 0 {
		return
	}
	// Leave the last column empty, because after writing to it, a terminal may wrap at the next character.
	limit := max(1, width-1)
	var b strings.Builder
	b.WriteString("\x1b[?2026h") // begins synchronized output, if the terminal supports it
	if len(l.drawn) > 0 {
		// Erase from the second column, because tmux copies the screen to its scrollback when an erase starts in the top left corner.
		b.WriteString("\r \x1b[J\r")
	}
	for _, s := range l.pending {
		b.WriteString(strings.ReplaceAll(wrap(s, limit, tailIndent)+"\n", "\n", "\r\n"))
	}
	l.pending = nil
	l.drawn = block
	if len(block) > 0 {
		b.WriteString("\x1b[?7l")
		for _, s := range block {
			b.WriteString("\r\n" + fit(s, limit))
		}
		b.WriteString("\r" + ansi.CursorUp(len(block)) + "\x1b[?7h")
	}
	b.WriteString("\x1b[?2026l")
	_, _ = io.WriteString(l.to.Writer, b.String())
}
