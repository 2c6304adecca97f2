package scheduler

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	// startPatience is how long throttled starts of a stack's execution are repeated without being counted.
	startPatience = 2 * time.Hour
	// errorPatience is how long the server errors of a wave's functions count as throttling. It is limited because an error that
	// Slipway does not know also counts as a server error, and may never end.
	errorPatience = 2 * time.Hour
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
		ev.Code = "throttled"
		ev.Wave = t.Number
		ev.Message = "AWS is throttling the control plane; the run waits, and continues by itself"
		if len(t.Unavailable) > 0 {
			ev.Message = "the control plane gets server errors from AWS; the run waits, and continues by itself"
		}
		t.Events.Write(ctx, ev)
	}
	return min(1<<min(t.Decision.ThrottledWaves, 5), int(maxWait/time.Second))
}

// forgiveStart keeps a throttled start of a stack's execution from being counted. DeploymentTurn.CheckChild adds a strike for every start
// that left no execution, so forgiveStart subtracts one first.
func (t *Turn) forgiveStart(item step.Item) {
	if item.Kind != plan.KindStack || !t.Throttled[item.Op] || t.Clock.Now().Sub(t.Ops[item.Op].StartedAt) >= startPatience {
		return
	}
	strikes := map[string]int{item.Op: 0}
	maps.Copy(strikes, t.Last.Strikes)
	strikes[item.Op]--
	t.Last.Strikes = strikes
}

// outwaitServerErrors treats the operations that have met server errors as throttled, so that they get no strikes.
func (t *Turn) outwaitServerErrors() {
	if t.Last.Step.Kind != step.Wave {
		t.Decision.FailingSince = t.Last.FailingSince
	}
	if len(t.Unavailable) == 0 {
		return
	}
	now := t.Clock.Now().UTC()
	t.Decision.FailingSince = cmp.Or(t.Last.FailingSince, now)
	for _, id := range t.Unavailable {
		t.Throttled[id] = now.Sub(t.Decision.FailingSince) < errorPatience
	}
}
