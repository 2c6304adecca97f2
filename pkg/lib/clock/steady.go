package clock

import (
	"context"
	"sync"
	"time"
)

// Steady is a clock that never goes backward. If the underlying clock is set back, Steady keeps advancing from its own last reading until
// the underlying clock is corrected. It is safe for concurrent use.
type Steady struct {
	source Clock

	mu           sync.Mutex
	read         time.Time // the last time read from the underlying clock
	lastReturned time.Time // the last value that Now returned
}

var _ Clock = (*Steady)(nil)

// NewSteady returns a Steady clock that wraps the given clock.
func NewSteady(source Clock) *Steady { return &Steady{source: source} }

// Now implements Clock.
func (s *Steady) Now() time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.source.Now()
	// Sub uses the monotonic clock, so it returns the elapsed time even if the wall clock was changed.
	passed := max(now.Sub(s.read), 0)
	s.read = now
	// Round(0) strips Go's monotonic clock reading. A timestamp loses that reading anyway when it is stored. Stripping it here makes two
	// times compare the same way before and after they are stored.
	if wall := now.Round(0); s.lastReturned.IsZero() || wall.After(s.lastReturned.Add(passed)) {
		s.lastReturned = wall
	} else {
		s.lastReturned = s.lastReturned.Add(passed)
	}
	return s.lastReturned
}

// AtLeast advances the clock to t if the clock is behind t. Use it with a timestamp from another process.
func (s *Steady) AtLeast(t time.Time) {
	s.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	if t.After(s.lastReturned) {
		s.lastReturned = t.Round(0)
	}
}

// Sleep implements Clock by calling the underlying clock's Sleep.
func (s *Steady) Sleep(ctx context.Context, d time.Duration) error { return s.source.Sleep(ctx, d) }
