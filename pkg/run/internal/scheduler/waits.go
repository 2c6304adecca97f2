package scheduler

import (
	"time"

	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run/step"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

const (
	// The slices of a wave: short while other work could be unblocked, long when nothing else can start.
	shortSlice = 5 * time.Second
	// LongSlice is how long provisioners may stay at most.
	LongSlice = 5 * time.Minute
	// maxWait is the longest wait between two looks at operations in flight. A run that is cancelled meanwhile notices
	// it then.
	maxWait = 30 * time.Second
)

// Ahead is how long before its next poll an operation is taken along in a wave, where that does not hold the wave back.
func (t *Turn) Ahead() time.Duration { return clock.Span(t.Clock)(shortSlice) }

// WaitFor is a decision to wait until the next poll or attempt is due. Nothing can happen before: everything in
// flight is polled by the waves that this decides.
func (t *Turn) WaitFor(d time.Duration) step.Step {
	second := max(clock.Wall(t.Clock)(time.Second), 1)
	seconds := max(1, int(min((d+second-1)/second, maxWait/time.Second)))
	t.Decision.Until = t.Now().Add(clock.Wall(t.Clock)(time.Duration(seconds) * time.Second))
	return step.Step{Kind: step.Wait, Seconds: seconds}
}

// Now is the time, and at least the end of the wait that has just been.
func (t *Turn) Now() time.Time {
	if now := t.Clock.Now(); now.After(t.Last.Until) {
		return now
	}
	return t.Last.Until
}

// WaitForStacks is a decision to wait for the runs of stacks, which may end at any time: 1, 1, 2, 3, then 5 seconds, and later a
// twentieth of the time that has been waited, up to a minute. Where their end wakes who waits, that one looks less
// often: at a quarter of the time, and up to two minutes if it is a deployment, which has no lock to renew and no cancellation to pass on.
func (t *Turn) WaitForStacks() step.Step {
	part, longest := 20, 60
	if t.Await != nil {
		part = 4
		if t.Header.Kind == runlog.KindDeployment {
			longest = 120
		}
	}
	t.Decision.Idle = t.Last.Idle + 1
	seconds, waited := 0, 0
	for n := range t.Decision.Idle {
		seconds = min(max(waited/part, 5), longest)
		if first := []int{1, 1, 2, 3}; n < len(first) {
			seconds = first[n]
		}
		waited += seconds
	}
	wait := step.Step{Kind: step.Wait, Seconds: seconds}
	if t.Tokens {
		for _, id := range t.Unended() {
			if op := t.Ops[id]; op.ChildRun != "" && !op.Status.Ended() {
				wait.Stacks = append(wait.Stacks, op.ChildRun)
			}
		}
	}
	return wait
}

// Slice is how long the provisioners of a wave may stay: long when nothing but they can unblock what waits. Else
// they come back soon, so that what ends early is followed up; but the longer nothing has ended, the less often
// it pays to look. A twentieth of that time costs at most 5 %. A wave of several turns of the Map gets less per
// item, so that the whole stays well within the time of the lock.
func (t *Turn) Slice(items, inFlight, waiting int) time.Duration {
	turns := (items + plan.MapWidth - 1) / plan.MapWidth
	most := max(LongSlice/time.Duration(max(turns, 1)), shortSlice)
	if waiting == 0 || items == 1 && inFlight <= 1 {
		return most
	}
	return min(max(t.idle()/20, shortSlice), most)
}
