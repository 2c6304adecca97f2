package scheduler

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/step"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

const (
	// startPatience is how long throttled starts of a stack's execution are repeated without being counted.
	startPatience = 2 * time.Hour
	// warnAfter is the number of throttled waves in a row after which the user sees a warning.
	warnAfter = 5
)

// BackOff returns how many seconds the next wave waits. That is 0 unless every item of the last wave was throttled. The wait doubles with
// each such wave, up to 30 seconds.
func (t *Turn) BackOff(ctx context.Context) int {
	last := t.Last.Step
	if last.Kind != step.Wave || slices.ContainsFunc(last.Items, func(it step.Item) bool { return !t.Throttled[it.Op] }) {
		return 0
	}
	t.Decision.ThrottledWaves = t.Last.ThrottledWaves + 1
	if t.Decision.ThrottledWaves == warnAfter {
		ev := runstore.RunEvent(t.Header, t.Number, runlog.Warned)
		ev.ID = runlog.EventID(0, "throttled", runlog.Warned, 0) // once for each run
		ev.Wave, ev.Message = t.Number, "AWS is throttling the control plane; the run waits, and continues by itself"
		t.Events.Write(ctx, ev)
	}
	return min(1<<min(t.Decision.ThrottledWaves, 5), int(maxWait/time.Second))
}

// forgiveStart keeps a throttled start of a stack's execution from being counted. DeploymentTurn.CheckChild adds a strike for every start
// that left no execution, so forgiveStart subtracts one first.
func (t *Turn) forgiveStart(item step.Item) {
	if item.Kind != string(plan.KindStack) || !t.Throttled[item.Op] || t.Clock.Now().Sub(t.Ops[item.Op].StartedAt) >= startPatience {
		return
	}
	strikes := map[string]int{item.Op: 0}
	maps.Copy(strikes, t.Last.Strikes)
	strikes[item.Op]--
	t.Last.Strikes = strikes
}
