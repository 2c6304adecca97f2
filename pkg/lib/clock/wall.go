package clock

import "time"

// Wall returns a function that says how much real time c.Sleep takes for a given duration. The result equals that duration unless c
// shortens waits, as Scaled does.
func Wall(c Clock) func(pause time.Duration) time.Duration {
	if scaled, ok := c.(interface {
		Wall(time.Duration) time.Duration
	}); ok {
		return scaled.Wall
	}
	return func(pause time.Duration) time.Duration { return pause }
}

// Span returns a function that converts a duration in simulated AWS time to real time. If c runs ten times as fast, ten seconds become one.
// For a clock that is not sped up, the function returns the duration unchanged. See Scaled.Span.
func Span(c Clock) func(time.Duration) time.Duration {
	if scaled, ok := c.(interface {
		Span(time.Duration) time.Duration
	}); ok {
		return scaled.Span
	}
	return func(d time.Duration) time.Duration { return d }
}

// Played converts real elapsed time to simulated AWS time. If c runs ten times as fast, one second becomes ten. It is the inverse of Span.
func Played(c Clock, d time.Duration) time.Duration {
	return time.Duration(float64(d) * float64(time.Second) / float64(max(Span(c)(time.Second), 1))).Round(time.Millisecond)
}
