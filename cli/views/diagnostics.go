package views

import (
	"context"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan/constructnames"
	"github.com/slipway-cdk/slipway/pkg/plan/planview"
)

// Diagnostics prints errors and warnings on Err, each with its summary, cause, location and next step. The summary and the cause name
// constructs, unless Verbose asks for the logical IDs.
func (s *Streams) Diagnostics(list diag.Diagnostics) {
	for _, d := range list {
		if d.Severity != diag.Warning || !s.watch.repeats(d.Error()) {
			s.diagnostic(d)
		}
		if s.Told != nil {
			s.Told(d)
		}
	}
}

// WarningsBeside is like Diagnostics, but does not print the warnings that a printed plan shows. shown is nil if no plan is printed. If one
// of those warnings means that a deploy would be refused, the next plan ends with that.
func (s *Streams) WarningsBeside(shown planview.Shown, list diag.Diagnostics) {
	s.refusal = shown.Refusal(list)
	for _, d := range list {
		if !shown.Has(d) {
			s.Diagnostics(diag.Diagnostics{d})
		} else if s.Told != nil {
			s.Told(d)
		}
	}
}

func (s *Streams) diagnostic(d diag.Diagnostic) {
	if !s.Verbose {
		d = s.Names.Diagnostic(d)
	}
	p := s.Err.palette()
	head := p.red("Error: ")
	if d.Severity == diag.Warning {
		head = p.yellow("Warning: ")
	}
	summary := strings.TrimSpace(CleanLines(s.hint(d.Summary, d.Advised)))
	first, rest, _ := strings.Cut(summary, "\n")
	s.Err.printWrapped(head+p.bold(first), 2)
	if rest != "" {
		s.Err.printWrapped(indent(rest, "  "), 0)
	}
	part := func(label, text string) {
		text = strings.TrimSpace(CleanLines(text))
		if text == "" {
			return
		}
		first, rest, _ := strings.Cut(text, "\n")
		s.Err.printWrapped("  "+p.dim(pad(label+":", 7))+first, 7)
		if rest != "" {
			s.Err.printWrapped(indent(rest, "         "), 0)
		}
	}
	part("why", s.hint(d.Detail, d.Advised))
	if s.Verbose {
		part("where", d.Where())
		part("code", texts.JoinNonEmpty(", ", d.ConstructPath, lineOfCode(d.Origin)))
	} else {
		if where := constructnames.Where(d); d.ConstructPath == "" || !slices.Contains(strings.Fields(first), where) {
			part("where", where)
		}
		part("code", lineOfCode(d.Origin))
	}
	part("next", s.hint(d.Next, d.Advised))
}

// lineOfCode returns where the app creates a construct, such as "lib/shop.ts:12", or "" if that is not known.
func lineOfCode(o construct.Origin) string { return Clean(o.SourceIn(os.DirFS("."))) }

// Notice prints one line of information on Err. Its arguments may advise commands, like those of diag.Sayf. Calls may be concurrent.
func (s *Streams) Notice(format string, args ...any) {
	s.notices.Lock()
	defer s.notices.Unlock()

	message := diag.Sayf(format, args...)
	s.Err.printWrapped(Clean(s.hint(message.Plain, message.Advised)), 2)
}

// Working prints the current activity on an interactive terminal. It prints nothing if the output goes to a log, because logs are read
// only after the fact.
func (s *Streams) Working(on string) {
	if s.Live && !s.Quiet {
		s.Notice("%s…", on)
	}
}

// waitingInterval is the interval at which Waiting prints the elapsed time.
const waitingInterval = 10 * time.Second

// Waiting is like Working, for a step that may take long. It also prints the elapsed time periodically until done is called.
func (s *Streams) Waiting(on string, clk clock.Clock) (done func()) {
	s.Working(on)
	if !s.Live || s.Quiet {
		return func() {}
	}
	began := clk.Now()
	ctx, stop := context.WithCancel(context.Background())
	over := make(chan struct{})
	go func() {
		defer close(over)
		for clk.Sleep(ctx, waitingInterval) == nil {
			s.Notice("%s: %s", on, clk.Now().Sub(began).Round(time.Second))
		}
	}()
	return func() {
		stop()
		<-over
	}
}

// Passthrough returns a writer for the output of a child process, such as a CDK app. The writer removes control characters, and forwards
// each line to Err immediately.
func (s *Streams) Passthrough() io.Writer {
	if s.unfiltered != nil {
		return &lineCleaner{to: s.unfiltered}
	}
	return &lineCleaner{to: s.Err.Writer}
}

type lineCleaner struct {
	to   io.Writer
	rest []byte
}

func (c *lineCleaner) Write(p []byte) (int, error) {
	c.rest = append(c.rest, p...)
	for {
		i := strings.IndexByte(string(c.rest), '\n')
		if i < 0 {
			return len(p), nil
		}
		line := CleanLines(strings.TrimRight(string(c.rest[:i]), "\r"))
		c.rest = c.rest[i+1:]
		if _, err := io.WriteString(c.to, line+"\n"); err != nil {
			return len(p), err
		}
	}
}

// Note prints an informational message and its location, formatted like a diagnostic.
func (s *Streams) Note(summary, where string) {
	if s.Quiet {
		return
	}
	p := s.Err.palette()
	s.Err.printWrapped(p.cyan("Info: ")+Clean(summary), 2)
	if where = Clean(where); where != "" {
		s.Err.printWrapped("  "+p.dim(pad("where:", 7))+where, 7)
	}
}
