package views

import (
	"cmp"
	"fmt"
	"strings"
	"time"
)

// LogEvent prints an event from a Lambda function's log on Err. Every line of the message starts with the time and the label, so that no
// line can be mistaken for Slipway's own output.
func (s *Streams) LogEvent(label string, at time.Time, message string) {
	prefix := s.Err.palette().dim(at.UTC().Format(time.TimeOnly)) + "  " + s.Err.palette().cyan("["+Clean(label)+"]")
	out := cmp.Or(s.unfiltered, s.Err.Writer)
	for line := range strings.SplitSeq(strings.TrimRight(CleanLines(message), "\n"), "\n") {
		_, _ = fmt.Fprintln(out, prefix, line)
	}
}
