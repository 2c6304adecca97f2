package standby

import (
	"io"
	"sync"
)

// heldOutput holds back a process's output until it is wanted. The output of a process whose result is not used would only mislead.
type heldOutput struct {
	wanted func() bool

	mu       sync.Mutex
	to       io.Writer
	held     []byte
	released bool
}

func (h *heldOutput) sendTo(out io.Writer) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.to = out
}

// Write implements io.Writer.
func (h *heldOutput) Write(p []byte) (int, error) {
	h.mu.Lock()
	h.held = append(h.held, p...)
	h.mu.Unlock()
	h.release()
	return len(p), nil
}

// release reports whether the output is wanted, and forwards the output so far if it is.
func (h *heldOutput) release() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.released && h.to != nil {
		h.released = h.wanted()
	}
	if h.released && len(h.held) > 0 {
		_, _ = h.to.Write(h.held) // A closed output must not stop the app.
		h.held = nil
	}
	return h.released
}
