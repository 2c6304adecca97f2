package plan

import (
	"math"
	"slices"
	"time"
)

// These constants bound the rate limit of a Pace, in operations per second.
const (
	minPace = 0.5
	maxPace = MapWidth
	// shrink is the factor by which the rate limit is multiplied after the AWS service has throttled requests in a batch of operations.
	shrink = 0.5
)

// Pace limits how fast operations of one AWS service start while that service throttles requests. It is the state of a token bucket, which
// is kept from one batch of operations to the next. The workers that call AWS are separate processes and can't share a bucket. The process
// that schedules them keeps it instead, because that process sees all their results. The zero value sets no limit.
type Pace struct {
	// PerSecond is the rate. Zero means no limit.
	PerSecond float64 `json:"perSecond"`
	// Tokens is the content of a token bucket: how many operations may start at the time in the field At.
	Tokens float64   `json:"tokens"`
	At     time.Time `json:"at"`
}

// Limited reports whether there is a rate limit.
func (p Pace) Limited() bool { return p.PerSecond > 0 }

// Learn returns the adjusted rate limit after a wave (a set of operations that started together). The wave lasted d. "throttled" counts the
// operations that the AWS service throttled, and "taken" counts those that it accepted.
//
// Learn uses additive increase and multiplicative decrease. The first throttled wave sets the limit to half the rate that the service
// accepted. Each later throttled wave halves the limit. A wave without throttling raises the limit by one operation per second. The limit
// is removed when it reaches MapWidth operations per second.
func (p Pace) Learn(throttled, taken int, d time.Duration) Pace {
	switch {
	case throttled > 0 && !p.Limited():
		p.PerSecond = float64(taken) / max(d.Seconds(), 1)
		p.PerSecond = min(max(p.PerSecond*shrink, minPace), maxPace*shrink)
		p.Tokens = 0
	case throttled > 0:
		p.PerSecond = max(p.PerSecond*shrink, minPace)
		p.Tokens = min(p.Tokens, 0)
	case taken > 0 && p.Limited():
		if p.PerSecond++; p.PerSecond >= maxPace {
			return Pace{}
		}
	}
	return p
}

// Refill adds the tokens that the rate limit has earned by the time now, and returns the result. The token bucket holds at most the tokens
// of two seconds, but always has room for one token.
func (p Pace) Refill(now time.Time) Pace {
	if !p.Limited() {
		return p
	}
	if !p.At.IsZero() {
		p.Tokens += max(now.Sub(p.At).Seconds(), 0) * p.PerSecond
	}
	p.Tokens = min(p.Tokens, max(2*p.PerSecond, 1))
	p.At = now
	return p
}

// wait returns the time until the next operation may start.
func (p Pace) wait() time.Duration {
	missing := 1 - p.Tokens
	if missing <= 0 || !p.Limited() {
		return 0
	}
	return time.Duration(math.Ceil(missing / p.PerSecond * float64(time.Second)))
}

// Paced applies each AWS service's rate limit to the wave w, which lists the operations to start and poll now. It returns the updated
// limits. It removes the operations that would exceed a limit, starting from the end of the wave. The "begins" callback reports whether an
// operation sends a new request. Operations that only poll an earlier request are never held back. If no operations remain, the wave's Wait
// field is the time until the next one may start.
func (w Wave) Paced(paces map[string]Pace, service func(id string) string, begins func(id string) bool, now time.Time) (Wave, map[string]Pace) {
	left := make(map[string]Pace, len(paces))
	for s, p := range paces {
		if p.Limited() {
			left[s] = p.Refill(now)
		}
	}
	if len(left) == 0 {
		return w, left
	}
	held := 0
	var soonest time.Duration
	hold := func(id string) bool {
		s := service(id)
		p, limited := left[s]
		switch {
		case !limited || !begins(id):
			return false
		case p.Tokens >= 1:
			p.Tokens--
			left[s] = p
			return false
		}
		if until := p.wait(); held == 0 || until < soonest {
			soonest = until
		}
		held++
		return true
	}
	w.Poll = slices.DeleteFunc(slices.Clone(w.Poll), hold)
	w.Start = slices.DeleteFunc(slices.Clone(w.Start), hold)
	w.Waiting += held
	if held > 0 && len(w.Poll)+len(w.Start) == 0 {
		w.Wait = soonest
	}
	return w, left
}
