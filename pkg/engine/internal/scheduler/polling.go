package scheduler

import (
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// On a control plane, a provisioner that sleeps uses Lambda concurrency that other runs need. So a stack in which nothing has ended
// for idleAfter polls its operations in rounds. A round polls each operation once, and a Wait state separates it from the next round.
// If the run waits for nothing else, one provisioner makes a whole round, and the planner takes no part until an operation has ended.
const (
	idleAfter = 30 * time.Second
	// hostedSlice is the longest slice of a stack's wave on a control plane.
	hostedSlice = 30 * time.Second
	// shortestRound is the shortest pause between two rounds. The pause grows to a thirtieth of the idle time.
	shortestRound = 2 * time.Second
	// longestSeries is how long the provisioner polls without the planner, which has to renew the lock.
	longestSeries = state.LockTTL / 6
	// quickSlice lets a provisioner make its request and return.
	quickSlice = time.Second
)

// Round is a round of polls, in which a stack on a control plane polls each of its operations once.
type Round struct {
	// From is the first decision that belongs to the round, and At is the earliest time of its polls.
	From int       `json:"from,omitempty"`
	At   time.Time `json:"at,omitzero"`
	// Unfinished is true if the wave had no room for all of the round's operations.
	Unfinished bool `json:"unfinished,omitempty"`
}

// idle returns the time since an operation of the run last ended, or since the run started.
func (t *Turn) idle() time.Duration {
	last := t.Header.StartedAt
	if t.ended.After(last) {
		last = t.ended
	}
	return clock.Played(t.Clock, t.Clock.Now().Sub(last))
}

// inRounds reports whether the run polls in rounds now.
func (t *Turn) inRounds() bool {
	return t.Mode.Distributed && t.Header.Kind == runlog.KindStack && t.idle() >= idleAfter
}

// nextRound returns the round of this decision. A new round begins after the wave or the poll that finished the previous one.
func (t *Turn) nextRound() Round {
	last := t.Last.Round
	switch {
	case !t.inRounds():
		return Round{}
	case t.Polled != nil && t.Polled.Over:
	case t.Last.Step.Kind != step.Wave || last.Unfinished || last.At.After(t.Now()):
		return Round{From: last.From, At: last.At}
	}
	pause := min(max(t.idle()/30, shortestRound), maxWait)
	return Round{From: t.Number, At: t.Now().Add(clock.Wall(t.Clock)(pause))}
}

// Stabilizing reports whether AWS has accepted an operation, so that it only needs to be polled.
func Stabilizing(op runlog.Op) bool { return op.Status == runlog.OpRunning && op.Handle != nil }

// SliceOf returns the slice of the chosen wave: that of Slice, shortened on a control plane. cut is true if the wave had no room for all
// operations that were due.
func (t *Turn) SliceOf(next plan.Wave, items int, cut bool) time.Duration {
	if cut {
		return quickSlice
	}
	slice := t.Slice(items, len(t.Unended())+len(next.Start)+next.Delayed, next.Waiting)
	if !t.Mode.Distributed {
		leftOut := func(id string) bool { return retry.Pending(t.Ops[id]) && !slices.Contains(next.Poll, id) }
		if slices.ContainsFunc(t.Unended(), leftOut) {
			return min(slice, retry.LongestHoldup)
		}
		return slice
	}
	onlyPolls := len(next.Start) == 0
	for _, id := range next.Poll {
		onlyPolls = onlyPolls && Stabilizing(t.Ops[id])
	}
	if onlyPolls {
		return max(min(slice, idleAfter-t.idle()), quickSlice)
	}
	return min(slice, hostedSlice)
}

// waitForResources returns the wait of a stack that has nothing to start and no nested stack to follow.
func (s *StackTurn) waitForResources(next plan.Wave) step.Step {
	wait := s.WaitFor(next.Wait)
	if s.stopping {
		return wait // Only the planner notices a forced unlock, which may now follow.
	}

	ops := s.Unended()
	needsWave := func(id string) bool { return !Stabilizing(s.Ops[id]) || s.Decision.Strikes[id] > 0 }
	if !s.inRounds() || next.Delayed > 0 || s.Decision.Held > 0 || len(ops) == 0 || len(ops) > plan.MaxItems || slices.ContainsFunc(ops, needsWave) {
		return wait
	}
	series := longestSeries
	if len(s.Decision.Pending) > 0 {
		series = time.Minute // the state has to be saved then
	}
	now := s.Clock.Now().UTC()
	wait.Polling = &step.Polling{Decision: s.Number + 1, Ops: ops, Since: now.Add(-s.idle()), Until: now.Add(series)}
	return wait
}

// PollPause returns the pause before the next poll of an operation that has run for age, and usually takes usual. idle is the time since
// an operation of its run has ended. Polls are rare while an end is unlikely, most frequent around the usual duration, and rarer again
// when the operation is overdue.
func PollPause(age, usual, idle time.Duration) time.Duration {
	pause := min(age-usual, idle) / 30
	if likely := usual * 2 / 3; age < likely {
		pause = min(age/5, likely-age)
	}
	return min(max(pause, shortestRound), maxWait)
}
