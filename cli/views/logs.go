package views

import (
	"cmp"
	"errors"
	"io"
	"strings"
	"time"
)

// LogEntry is one event of a log group. `slipway logs --json` prints one on each line.
type LogEntry struct {
	Time time.Time `json:"time"`
	// Source is the address of the resource that has logged the event, or else the address or the name of the log group.
	Source    string `json:"source"`
	Account   string `json:"account"`
	Region    string `json:"region"`
	LogGroup  string `json:"logGroup"`
	LogStream string `json:"logStream"`
	// Message is the text as it was logged.
	Message string `json:"message"`
}

// ErrPipeClosed means that the program which read Out has exited, as `head` does.
var ErrPipeClosed = errors.New("the output's pipe is closed")

// Log prints a log event on Out. It returns ErrPipeClosed if nobody reads Out any more.
func (s *Streams) Log(e LogEntry, asJSON bool) (err error) {
	if asJSON {
		err = writeJSONLine(s.Out, e)
	} else {
		_, err = io.WriteString(s.Out.Writer, logLines(s.Out.palette(), e.Time.UTC().Format(time.DateTime)+"Z", e.Source, e.Message))
	}
	if err == nil && s.outPipe != nil && s.outPipe.readerClosed.Load() {
		return ErrPipeClosed
	}
	return err
}

// LogEvent prints a log event on Err, for the watch command.
func (s *Streams) LogEvent(label string, at time.Time, message string) {
	_, _ = io.WriteString(cmp.Or(s.unfiltered, s.Err.Writer), logLines(s.Err.palette(), at.UTC().Format(time.TimeOnly), label, message))
}

// logLines formats a log event without its control characters. Every line of the message starts with the time and the label, so that no
// line can be mistaken for Slipway's own output.
func logLines(p palette, at, label, message string) string {
	prefix := p.dim(at) + "  " + p.cyan("["+Clean(label)+"]") + " "
	return prefix + strings.ReplaceAll(strings.TrimRight(CleanLines(message), "\n"), "\n", "\n"+prefix) + "\n"
}
