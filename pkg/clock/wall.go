package clock

import "time"

// Wall returns a function that computes how far c.Now advances during a sleep of a given duration. The two durations differ on a scaled
// clock, which shortens sleeps but reports real time.
func Wall(c Clock) func(pause time.Duration) time.Duration {
	if scaled, ok := c.(interface {
		Wall(time.Duration) time.Duration
	}); ok {
		return scaled.Wall
	}
	return func(pause time.Duration) time.Duration { return pause }
}

// Span returns a function that converts a simulated AWS duration to the time that elapses on c. See Scaled.Span.
func Span(c Clock) func(time.Duration) time.Duration {
	if scaled, ok := c.(interface {
		Span(time.Duration) time.Duration
	}); ok {
		return scaled.Span
	}
	return func(d time.Duration) time.Duration { return d }
}

// Played converts time elapsed on c to the simulated AWS duration. It is the inverse of Span.
func Played(c Clock, d time.Duration) time.Duration {
	return time.Duration(float64(d) * float64(time.Second) / float64(max(Span(c)(time.Second), 1))).Round(time.Millisecond)
}
