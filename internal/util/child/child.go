// Package child is about the processes that Slipway starts for others, an app or a builder of images: ending one with all
// that it has started, and keeping the end of what it has printed for the message that it has failed.
package child

import (
	"io"
	"strings"
	"sync"
)

// TailBytes is how much of the output is kept, in bytes.
const TailBytes = 4 * 1024

// Output passes on what a process prints and keeps its end. Both streams may be written to it.
type Output struct {
	// To gets everything; nil is nobody.
	To io.Writer
	// Wrote, when set, is called after every write.
	Wrote func()

	mu   sync.Mutex
	last []byte
	cut  bool
}

// Write implements io.Writer. A reader that has gone away does not stop the process.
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

// Tail returns the end of the output in whole lines, without control characters that a terminal would obey.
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
