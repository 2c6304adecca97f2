package sim

import (
	"context"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// outageEvery is how many background writes there are for each one that meets an outage, in the histories that have failing calls.
const outageEvery = 60

// meetsOutage reports whether a background write of --direct fails because its object is out of reach. That lasts for up to 150 seconds,
// so it may use up all the attempts of the write, while later writes would succeed. The caller holds mu.
func (s *scheduler) meetsOutage(g *gate) bool {
	if !g.p.writesBehind || g.p.noFaults || s.faults.off || s.faults.rate[Broken] == 0 {
		return false
	}
	if s.now.Before(g.p.unreachableUntil) {
		return g.detail == g.p.unreachable
	}
	if s.faults.rng.IntN(outageEvery) != 0 {
		return false
	}
	lasts := time.Duration(1+s.faults.rng.IntN(150)) * time.Second
	if !s.faults.take(Broken) {
		return false
	}
	g.p.unreachable = g.detail
	g.p.unreachableUntil = s.now.Add(lasts)
	return true
}

// loseRun is called after a failed background write. If that has stopped the store, the process gives up its runs, as --direct does.
func (pl *executionHost) loseRun(runID string) {
	pl.logCache.Lost(runID)
	if pl.writeBehind.Failure("") != nil {
		pl.kill()
	}
}

// diesBeforeUnlock reports whether a process dies just before an update or a delete, after which somebody removes the locks. Independent
// faults would hardly ever do that. The caller holds mu.
func (s *scheduler) diesBeforeUnlock(g *gate) bool {
	changes := g.kind&provides != 0 && g.kind&writes != 0 && !strings.Contains(strings.ToLower(g.method), "create")
	if !changes || g.p.noFaults || g.p.host || s.faults.rate[ForceUnlock] == 0 {
		return false
	}
	s.unlockDue = s.faults.rng.IntN(10) == 0 && s.faults.take(ForceUnlock)
	return s.unlockDue
}

type functionKey struct{}

// watchExisting checks an update or a delete.
func (w *world) watchExisting(ctx context.Context, t *liveResource) {
	runID := acting.Of(ctx).RunID
	if w.unlocked[runID] && ctx.Value(functionKey{}) == janitor {
		w.violate("a recovery that has lost its lock changes no existing resource", "the recovery of run %s changes %s", runID, t.id)
	}
	if len(w.unlocked) == 0 {
		return
	}

	h, err := w.log.Header(context.Background(), runID)
	if err != nil || h.Status != runlog.StatusClosed {
		return
	}
	_, lostLock := w.unlocked[runID]
	withParent := h.LockLost && w.wasUnlocked(h)
	if !lostLock && withParent { // A nested stack's run loses its lock when that of its outermost stack is forced.
		w.unlocked[runID] = false
	}
	if lostLock || withParent {
		w.changedAfterRecovery = append(w.changedAfterRecovery, t.id)
	}
}
