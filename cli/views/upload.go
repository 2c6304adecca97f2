package views

import (
	"fmt"
	"sync"
	"time"

	"github.com/dustin/go-humanize"
)

const (
	// uploadQuiet is the size below which an upload is not logged, because it takes only a moment.
	uploadQuiet = 16 << 20
	// uploadEvery is how often the progress of an upload is logged.
	uploadEvery = 5 * time.Second
)

// Upload shows an upload's progress. On a terminal it redraws one line, and erases that line at the end. In a log it prints a line every
// few seconds, and only for large uploads.
//
// Call sent with the number of bytes sent so far and the total. It may be called repeatedly and concurrently. Call end afterwards, even if
// the upload fails.
func (s *Streams) Upload(now func() time.Time) (sent func(done, total int64), end func()) {
	u := &upload{streams: s, now: now}
	return u.sent, u.end
}

type upload struct {
	streams *Streams
	now     func() time.Time

	mu      sync.Mutex
	maxSent int64
	begun   bool
	meter   meter
	// drawn is the line that is on the terminal.
	drawn  string
	logged time.Time
}

func (u *upload) sent(done, total int64) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.begun && done <= u.maxSent {
		return // Concurrent calls can arrive out of order.
	}
	u.maxSent = done
	first := !u.begun
	u.begun = true
	text := fmt.Sprintf("Uploading %s…", size(total))
	progress := u.meter.read(u.now(), done, total)
	if done > 0 {
		text = "Uploading: " + progress
	}
	to := u.streams.Err
	switch {
	case text == u.drawn:
	case u.streams.Live:
		u.drawn = text
		_, _ = fmt.Fprint(to.Writer, "\r"+fit(text, to.Width()-1)+"\x1b[K")
	case total < uploadQuiet || u.streams.Quiet:
	case first || u.now().Sub(u.logged) >= uploadEvery || done == total:
		u.logged = u.now()
		_, _ = fmt.Fprintln(to, text)
	}
}

func (u *upload) end() {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.drawn != "" {
		_, _ = fmt.Fprint(u.streams.Err.Writer, "\r\x1b[K")
	}
}

// size formats a number of bytes in decimal units (kB, MB), as is usual for network transfers.
func size(n int64) string { return humanize.Bytes(uint64(max(n, 0))) }
