// Package child manages the processes that Slipway starts, such as a CDK app or an image builder. It stops a process together with its
// children, and keeps the end of its output for error messages.
package child

import (
	"io"
	"strings"
	"sync"
)

// TailBytes is how much of the output is kept, in bytes.
const TailBytes = 4 * 1024

// Output forwards a process's output and keeps the last TailBytes of it. Both stdout and stderr may write to it.
type Output struct {
	// To receives all output. It may be nil.
	To io.Writer
	// Wrote, when set, is called after every write.
	Wrote func()

	mu   sync.Mutex
	last []byte
	cut  bool
}

// Write implements io.Writer. It ignores errors from To, so that a closed pipe does not stop the process.
func (o *Output) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.To != nil {
		_, _ = o.To.Write(p)
	}
	o.last = append(o.last, p...)
	if over := len(o.last) - TailBytes; over > 0 {
		o.last = append(o.last[:0], o.last[over:]...)
		o.cut = true
	}
	if o.Wrote != nil {
		o.Wrote()
	}
	return len(p), nil
}

// Tail returns the end of the output in whole lines, without terminal control characters.
func (o *Output) Tail() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	text := string(o.last)
	if o.cut {
		if _, rest, ok := strings.Cut(text, "\n"); ok {
			text = "…\n" + rest
		}
	}
	text = strings.Map(func(r rune) rune {
		if r == '\n' || r == '\t' || r >= ' ' && r != 0x7f && (r < 0x80 || r > 0x9f) {
			return r
		}
		return -1
	}, strings.ToValidUTF8(text, "�"))
	return strings.TrimSpace(text)
}
