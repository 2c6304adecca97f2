package clock

import "time"

// Wall returns a function that converts a pause to the time by which c.Now advances during it. A scaled clock shortens its sleeps, but
// reports real time.
func Wall(c Clock) func(pause time.Duration) time.Duration {
	if scaled, ok := c.(interface {
		Wall(time.Duration) time.Duration
	}); ok {
		return scaled.Wall
	}
	return func(pause time.Duration) time.Duration { return pause }
}

// Span returns a function that converts a duration in AWS to a duration on c. See Scaled.Span.
func Span(c Clock) func(time.Duration) time.Duration {
	if scaled, ok := c.(interface {
		Span(time.Duration) time.Duration
	}); ok {
		return scaled.Span
	}
	return func(d time.Duration) time.Duration { return d }
}

// Played converts a duration on c to the duration in AWS. It is the inverse of Span.
func Played(c Clock, d time.Duration) time.Duration {
	return time.Duration(float64(d) * float64(time.Second) / float64(max(Span(c)(time.Second), 1))).Round(time.Millisecond)
}
