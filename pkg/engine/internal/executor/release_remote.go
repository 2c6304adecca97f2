package executor

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Provisioners in different processes end a wave early through an object in the store (release.go does it within one process). The
// provisioner whose operation unblocks another one writes the object, and the others poll for it. If the write or the read fails, the wave
// ends when its slice does.

// waveEnd is waves/{n}.end.json. It has the time at which the wave should end.
type waveEnd struct {
	At time.Time `json:"at"`
}

// leastPause is the shortest interval between two checks for a waveEnd. The interval is also at least the wave's grace, because an earlier
// check would only wait for the rest of that, and it grows to a hundredth of the time spent waiting.
const leastPause = 200 * time.Millisecond

// waveEnding ends a wave early on behalf of one of its provisioners, and tells that provisioner when another one has done so.
type waveEnding struct {
	Executor
	runID string
	// stored is true if the provisioners of the wave are in different processes, and so use the object key.
	stored bool
	key    string
	grace  time.Duration
	// own are the awaited groups that the provisioner can complete.
	own       [][]string
	announced atomic.Bool
}

// watchWave returns the waveEnding for the provisioner of an operation. If another process can end the wave, it sets o.released.
func (e Executor) watchWave(ctx context.Context, o *Invocation, w runstore.Wave, opID string) *waveEnding {
	items := len(w.Operations) - len(w.Itemless())
	end := &waveEnding{
		Executor: e, runID: o.RunID, stored: len(w.Operations) > 1 && e.AtWork.released(o.RunID) == nil,
		key: runstore.WaveEndKey(o.RunID, o.Wave), grace: gracePerOperation * time.Duration(items-1),
	}
	var others bool
	if end.own, others = earlyGroups(w, opID); others && end.stored {
		o.released = e.watch(ctx, end.key, end.grace, &end.announced)
	}
	return end
}

// unblockedBy reports whether the end of an operation lets another one start. In one process, Execute has already acted on that.
func (w *waveEnding) unblockedBy(ctx context.Context, opID string) bool {
	groups := slices.DeleteFunc(slices.Clone(w.own), func(g []string) bool { return !slices.Contains(g, opID) })
	return !w.announced.Load() && w.unblocks(ctx, w.runID, opID, groups)
}

// begun reports whether this process knows that the wave is ending.
func (w *waveEnding) begun() bool { return w.announced.Load() || w.AtWork.ending(w.runID) }

// announce ends the wave.
func (w *waveEnding) announce(ctx context.Context) {
	w.releaseIn(w.AtWork.end(w.runID))
	if !w.stored || w.announced.Load() {
		return
	}
	if body, err := runstore.Encode(w.key, &waveEnd{At: w.Clock.Now().Add(clock.Wall(w.Clock)(w.grace))}); err == nil {
		_, _ = w.Waves.Objects.Put(ctx, w.key, body, objectstore.Condition{IfNoneMatch: true})
	}
}

// earlyGroups returns the awaited groups with which the provisioner of an operation can end its wave early. Those are the groups that
// contain the operation or one of its links or siblings, except a group whose end is the end of the wave anyway. others is true if
// another provisioner can end the wave while this one is at work.
func earlyGroups(w runstore.Wave, opID string) (own [][]string, others bool) {
	mine := []string{opID}
	for _, link := range w.Chains[opID] {
		mine = append(mine, link.Op)
	}
	others = len(w.Chains) > min(len(mine)-1, 1) // another chain may break
	// Siblings may stop at any time, and those among them that wait for AWS have to return then too.
	others = others || len(w.Siblings) > 0 && w.Awaited != nil
	mine = append(mine, w.Siblings[opID].All()...)
	for _, g := range w.Awaited {
		inWave := 0
		for _, id := range g {
			if _, ok := w.Operations[id]; ok {
				inWave++
			}
		}
		switch {
		case !slices.ContainsFunc(g, func(id string) bool { return slices.Contains(mine, id) }):
			others = others || inWave > 0
		case len(w.Chains)+len(w.Siblings) > 0:
			own = append(own, g)
			others = others || len(mine) > 1 && len(g) > 1
		case inWave < len(w.Operations):
			own = append(own, g)
		}
	}
	return own, others
}

// isFinal reports whether an operation has ended and will not be retried.
func isFinal(op runlog.Op) bool { return op.Status.Ended() && !retry.Due(op) }

// unblocks reports whether an operation was the last of one of its groups to end. It reads each other operation at most once, and tries
// the smallest groups first.
func (e Executor) unblocks(ctx context.Context, runID, opID string, groups [][]string) bool {
	ended := map[string]bool{opID: true}
	open := func(id string) bool {
		if _, known := ended[id]; !known {
			op, err := e.Log.Op(ctx, runID, id)
			ended[id] = err == nil && isFinal(op)
		}
		return !ended[id]
	}
	slices.SortStableFunc(groups, func(a, b []string) int { return len(a) - len(b) })
	return slices.ContainsFunc(groups, func(g []string) bool { return !slices.ContainsFunc(g, open) })
}

// watch returns a channel that is closed when the wave should end. The writer's clock may be wrong, so watch waits at most grace after it
// has found the object. It sets announced as soon as it has found it.
func (e Executor) watch(ctx context.Context, key string, grace time.Duration, announced *atomic.Bool) <-chan struct{} {
	released := make(chan struct{})
	began := e.Clock.Now()
	go func() {
		for e.Clock.Sleep(ctx, max(leastPause, grace, clock.Played(e.Clock, e.Clock.Now().Sub(began))/100)) == nil {
			var end waveEnd
			if runstore.Get(ctx, e.Waves.Objects, key, &end) == nil {
				announced.Store(true)
				_ = e.Clock.Sleep(ctx, min(max(clock.Played(e.Clock, end.At.Sub(e.Clock.Now())), 0), grace))
				close(released)
				return
			}
		}
	}()
	return released
}
