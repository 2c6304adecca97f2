// Package views renders all output of the slipway command: plans, progress, results, tables, JSON documents, diagnostics and prompts. It
// makes none of the engine's decisions and knows no flags. A command passes it the data and chooses the format.
//
// Data goes to Streams.Out. Progress and problems go to Streams.Err. Both wrap their lines at the terminal's width (see Stream.Write).
// Colour and cursor movement are used only on a terminal, and a status is always shown as a word too. The package removes control
// characters from all text that comes from a template, an app or a lock file (see Clean), so callers don't have to.
package views

import (
	"cmp"
	"io"
	"os"
	"runtime"
	"strconv"
	"sync"

	"golang.org/x/term"

	"github.com/slipway-cdk/slipway/pkg/aws/requestlog"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/constructnames"
)

// These sizes apply if the terminal does not report its own.
const (
	defaultWidth  = 80
	defaultHeight = 24
)

// Stream is an output stream and its terminal capabilities.
type Stream struct {
	io.Writer
	// Terminal is true if the stream is a terminal, which supports cursor movement.
	Terminal bool
	// Color enables ANSI colours.
	Color bool
	// Size returns the terminal's columns and rows. It is called for every frame, so a resize needs no signal handler.
	Size func() (width, height int)

	// columns is the width that the user has set, or 0.
	columns int
}

// Width returns the maximum line width. It is 0 (no limit) if the stream is not a terminal, unless the user has set a width.
func (s Stream) Width() int {
	if !s.Terminal {
		return s.columns
	}
	w, _ := s.size()
	return w
}

func (s Stream) size() (width, height int) {
	if s.Size != nil {
		width, height = s.Size()
	}
	if width <= 0 {
		width = cmp.Or(s.columns, defaultWidth)
	}
	if s.columns > 0 {
		width = min(width, s.columns)
	}
	if height <= 0 {
		height = defaultHeight
	}
	return width, height
}

func (s Stream) palette() palette { return palette{on: s.Color} }

// Streams holds a command's input and output streams, and the settings for its output.
type Streams struct {
	Out, Err Stream
	In       io.Reader
	// InTerminal is true if In is a terminal, so that the user can answer prompts.
	InTerminal bool
	// Live is true if progress may be redrawn in place on Err. It is false without a terminal, in CI and on a dumb terminal.
	Live bool
	// Verbose shows extra detail and untruncated values.
	Verbose bool
	// Quiet hides progress, but not warnings, failures or results.
	Quiet bool
	// Names has the constructs of the app and of the plans that the command has read. The views name resources after them.
	Names constructnames.Index
	// Told is an optional callback that receives every diagnostic that is printed.
	Told func(diag.Diagnostic)
	// Asking is an optional callback that is called before each prompt. The function that it returns is called once the user has answered.
	Asking func() (answered func())
	// Complete is an optional callback that adds the user's mode, app and stacks to each advised command before it is printed.
	Complete func(diag.Command) diag.Command

	// log is Err's underlying writer if Err is a log, such as a pipe or a file. It is nil if Live is true.
	log *pipeWriter
	// outPipe is Out's underlying writer, unless Out is a terminal.
	outPipe *pipeWriter
	// oneDestination is true if Out and Err are known to lead to the same terminal, pipe or file.
	oneDestination bool
	// unfiltered is the writer that Err had before Filter was called.
	unfiltered io.Writer
	// notices lets concurrent runs call Notice.
	notices sync.Mutex
	// answers is nil until the first question.
	answers *answers
	// refusal is the sentence with which the next plan ends, if a deploy would refuse that plan.
	refusal string
	// planned has the widths of the names in the latest plan, by which the progress aligns its columns.
	planned nameWidths
	// watch is nil unless the command is a watch.
	watch *watchMemory
	// Simulated is true if the command's result comes from the sandbox. saidSimulated is true if the latest result has said so.
	Simulated     bool
	saidSimulated bool
}

// NewStreams returns the Streams for this process, and reads its settings with getenv. NO_COLOR disables colours (https://no-color.org).
// Setting CI or TERM=dumb disables redrawing in place. SLIPWAY_COLUMNS limits the width of lines, also without a terminal.
func NewStreams(in, out, errs *os.File, getenv func(string) string) *Streams {
	dumb := getenv("TERM") == "dumb"
	colourless := getenv("NO_COLOR") != ""
	ci := isSet(getenv("CI"))
	columns, _ := strconv.Atoi(getenv("SLIPWAY_COLUMNS")) // Anything but a positive number sets no limit.
	stream := func(f *os.File) Stream {
		fd := int(f.Fd())
		terminal := term.IsTerminal(fd)
		return Stream{
			Writer:   f,
			Terminal: terminal,
			Color:    terminal && !dumb && !colourless && enableEscapes(f),
			Size: func() (int, int) {
				w, h, err := term.GetSize(fd)
				if err != nil {
					return 0, 0
				}
				return w, h
			},
			columns: max(columns, 0),
		}
	}
	s := &Streams{Out: stream(out), Err: stream(errs), In: in, InTerminal: term.IsTerminal(int(in.Fd()))}
	s.oneDestination = (s.Out.Terminal && s.Err.Terminal) || sameFile(out, errs)
	logged := requestlog.Enabled(getenv) // The live display would overwrite the logged requests.
	s.Live = s.Err.Terminal && !dumb && !ci && !logged && enableEscapes(errs)
	if !s.Out.Terminal {
		s.outPipe = &pipeWriter{to: out}
		s.Out.Writer = s.outPipe
	}
	if !s.Live {
		s.log = &pipeWriter{to: errs}
		s.Err.Writer = s.log
	}
	return s
}

// sameFile reports whether two open files are known to be one, as after 2>&1. On Windows, os.SameFile takes any two pipes for one.
func sameFile(a, b *os.File) bool {
	first, errFirst := a.Stat()
	second, errSecond := b.Stat()
	if errFirst != nil || errSecond != nil {
		return false
	}
	return os.SameFile(first, second) && (runtime.GOOS != "windows" || first.Mode().IsRegular())
}

// Filter passes Slipway's own output on Err through a filter. The output of child processes is not filtered.
func (s *Streams) Filter(through func(io.Writer) io.Writer) {
	s.unfiltered, s.Err.Writer = s.Err.Writer, through(s.Err.Writer)
}

// hint returns a message with its advised commands as the user has to type them.
func (s *Streams) hint(message string, advised diag.Advised) string {
	return advised.Of(message).Complete(s.Complete).Plain
}

// isSet reports whether an environment variable's value means true. As in CI systems, that is any value except "", "0" and "false".
func isSet(v string) bool { return v != "" && v != "0" && v != "false" }

// palette adds colour to text, or leaves the text unchanged when colours are off.
type palette struct{ on bool }

func (p palette) paint(code, s string) string {
	if !p.on || s == "" {
		return s
	}
	return "\x1b[" + code + "m" + s + "\x1b[0m"
}

func (p palette) bold(s string) string   { return p.paint("1", s) }
func (p palette) dim(s string) string    { return p.paint("2", s) }
func (p palette) red(s string) string    { return p.paint("31", s) }
func (p palette) green(s string) string  { return p.paint("32", s) }
func (p palette) yellow(s string) string { return p.paint("33", s) }
func (p palette) cyan(s string) string   { return p.paint("36", s) }
