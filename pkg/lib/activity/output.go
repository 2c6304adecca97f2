package activity

import (
	"context"
	"io"
	"strings"
)

const (
	// maxShown is the length in bytes at which a line is truncated.
	maxShown = 2 << 10
	// maxKept is how much of a line is redacted before it is truncated. It is much larger than maxShown, so that the start of a secret
	// is not shown because its end was cut off.
	maxKept = 256 << 10
)

// Output returns the writer for the output of a command that builds the named asset. It reports each line that is not blank, after
// passing it through redact, which may be nil. Close reports an unfinished last line. The writer is not safe for concurrent use.
func Output(ctx context.Context, name string, redact func(string) string) io.WriteCloser {
	board, _ := ctx.Value(boardKey{}).(*Board)
	return &output{board: board, name: name, redact: redact}
}

type output struct {
	board  *Board
	name   string
	redact func(string) string
	line   []byte
}

func (o *output) Write(p []byte) (int, error) {
	if o.board == nil {
		return len(p), nil
	}
	for _, c := range p {
		switch {
		case c == '\n' || c == '\r': // A progress bar ends its lines with a carriage return.
			o.flush()
		case len(o.line) < maxKept:
			o.line = append(o.line, c)
		}
	}
	return len(p), nil
}

func (o *output) Close() error {
	o.flush()
	return nil
}

func (o *output) flush() {
	text := string(o.line)
	o.line = o.line[:0]
	if strings.TrimSpace(text) == "" {
		return
	}
	if o.redact != nil {
		text = o.redact(text)
	}
	if len(text) > maxShown {
		text = strings.ToValidUTF8(text[:maxShown], "") + "…"
	}
	o.board.add(Line{Name: o.name, Text: text})
}
