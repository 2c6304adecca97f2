package executor

import (
	"maps"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Only the next wave repeats a request. If another operation of the wave hangs, each attempt would wait for a whole slice, and so would
// the rollback after the last one. A control plane does not need this file, because its slices are short.

// waveID identifies a wave of a run.
type waveID struct {
	runID string
	wave  int
}

// noteRetry records that a wave has an operation whose request has to be repeated. It does nothing for any other operation.
func (a *AtWork) noteRetry(o Invocation, op runlog.Op, now time.Time) {
	if o.RunStatus != runlog.StatusOpen || !retry.Pending(op) {
		return
	}

	a.mu.Lock()
	defer a.mu.Unlock()
	id := waveID{o.RunID, o.Wave}
	if _, noted := a.retries[id]; noted {
		return
	}

	if a.retries == nil {
		a.retries = map[waveID]time.Time{}
	}
	maps.DeleteFunc(a.retries, func(_ waveID, since time.Time) bool { return now.Sub(since) > time.Hour }) // No wave lasts that long.
	a.retries[id] = now
}

// delaysRetry reports whether the waiting operations of a wave have to return, so that a request can be repeated.
func (a *AtWork) delaysRetry(o Invocation, now time.Time) bool {
	if o.RunStatus != runlog.StatusOpen {
		return false
	}

	a.mu.Lock()
	defer a.mu.Unlock()
	since, noted := a.retries[waveID{o.RunID, o.Wave}]
	return noted && now.Sub(since) >= retry.LongestHoldup
}
