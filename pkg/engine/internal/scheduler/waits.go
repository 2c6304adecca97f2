package scheduler

import (
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	// shortSlice is the slice of a wave while other operations are waiting for its results.
	shortSlice = 5 * time.Second
	// longSlice is the longest slice of a wave.
	longSlice = 5 * time.Minute
	// maxWait is the longest wait between two polls of the operations in flight. It also bounds how long a waiting run takes to notice a
	// cancellation.
	maxWait = 30 * time.Second
	// cancellationCheck is how long the pause before a retry may go on after a cancellation, in real time.
	cancellationCheck = 3 * time.Second
	// recoveryCheckSeconds is the longest wait for a stack whose run is being recovered. Its execution has ended, and so wakes nobody.
	recoveryCheckSeconds = 15
)

// Ahead returns how long before its next poll an operation may be included in a wave, provided that it does not delay the wave.
func (t *Turn) Ahead() time.Duration { return clock.Span(t.Clock)(shortSlice) }

// WaitFor returns a step that waits until the next poll or attempt is due in d, but at most maxWait. Nothing can change earlier, because
// only this run's waves poll its operations.
//
// A cancellation ends the pause before a retry. On a control plane it sends the task token. Elsewhere it may come from another process, so
// the run checks for it at short intervals.
func (t *Turn) WaitFor(d time.Duration) step.Step {
	second := max(clock.Wall(t.Clock)(time.Second), 1)
	seconds := max(1, int(min((d+second-1)/second, maxWait/time.Second)))

	check := max(int(cancellationCheck/second), 1)
	interruptible := seconds > check && t.Stop == nil && slices.ContainsFunc(t.Unended(), func(id string) bool { return retry.Due(t.Ops[id]) })
	if interruptible && !t.Mode.Distributed {
		seconds = check
	}

	t.Decision.Until = t.Now().Add(clock.Wall(t.Clock)(time.Duration(seconds) * time.Second))
	return step.Step{Kind: step.Wait, Seconds: seconds, Park: interruptible && t.Mode.Distributed}
}

// Now returns the current time, or the end of the previous wait if that is later.
func (t *Turn) Now() time.Time {
	if now := t.Clock.Now(); now.After(t.Last.Until) {
		return now
	}
	return t.Last.Until
}

// WaitForStacks returns a step that waits for the runs of stacks, which may end at any time. Consecutive waits last 1, 1, 2, 3 and 5
// seconds, and later a twentieth of the time waited so far, up to a minute.
//
// If the end of a stack's run wakes the waiting run, the waits grow to a quarter of the time waited. A deployment then waits up to two
// minutes, because it has no lock to renew and no cancellation to pass on.
func (t *Turn) WaitForStacks() step.Step {
	part := 20
	longest := 60
	if t.Await != nil {
		part = 4
		if t.Header.Kind == runlog.KindDeployment {
			longest = 120
		}
	}
	t.Decision.Idle = t.Last.Idle + 1
	seconds := 0
	waited := 0
	for n := range t.Decision.Idle {
		seconds = min(max(waited/part, 5), longest)
		if first := []int{1, 1, 2, 3}; n < len(first) {
			seconds = first[n]
		}
		waited += seconds
	}
	wait := step.Step{Kind: step.Wait, Seconds: seconds}
	if t.Mode.Distributed {
		for _, id := range t.Unended() {
			if op := t.Ops[id]; op.ChildRun != "" && !op.Status.Ended() {
				wait.Stacks = append(wait.Stacks, op.ChildRun)
			}
		}
	}
	return wait
}

// Slice returns how long the provisioners of a wave may keep polling. The slice is long if an early return could not start anything.
// Otherwise it is short, so that the dependents of a fast operation start soon. It grows to a twentieth of the time since an operation last
// ended, which adds at most 5% to that time.
//
// If the Map state needs several batches for the wave, each item gets less time, so that the wave ends well before the lock expires.
func (t *Turn) Slice(items, inFlight, waiting int) time.Duration {
	batches := (items + plan.MapWidth - 1) / plan.MapWidth
	most := max(longSlice/time.Duration(max(batches, 1)), shortSlice)
	if waiting == 0 || items == 1 && inFlight <= 1 {
		return most
	}
	return min(max(t.idle()/20, shortSlice), most)
}
