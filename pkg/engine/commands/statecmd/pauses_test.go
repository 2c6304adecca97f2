package statecmd_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// throttledReads throttles every read, and records its time.
type throttledReads struct {
	provider.Provider
	clock clock.Clock
	times []time.Time
}

func (p *throttledReads) Read(context.Context, provider.Request) (provider.Snapshot, error) {
	p.times = append(p.times, p.clock.Now())
	return provider.Snapshot{}, &provider.Error{Kind: provider.KindThrottled, Message: "slow down"}
}

func (p *throttledReads) pauses() (pauses []time.Duration) {
	for i := 1; i < len(p.times); i++ {
		pauses = append(pauses, p.times[i].Sub(p.times[i-1]))
	}
	return pauses
}

func TestThePausesOfAThrottledDriftCheck(t *testing.T) {
	w := newWorld(t)
	w.engine.Clock.(*clocktest.Fake).AutoAdvance = true
	reads := &throttledReads{clock: w.engine.Clock}
	w.engine.Providers = &provider.Registry{Fallback: reads}
	queue := &state.Resource{PhysicalID: "jobs", ResourceType: "AWS::SQS::Queue", ObservedProperties: map[string]any{"DelaySeconds": "1"}}
	_, err := w.engine.States.Save(t.Context(), &state.Record{StackName: "Jobs", Region: region, Resources: map[string]*state.Resource{"Queue": queue}}, "")
	w.must(err)

	w.must(w.carry(w.submitFor("Jobs", "", tasks.Drift, request.Task{}, 0)))

	// The check reads the resource three more times before it gives up.
	if got, want := fmt.Sprint(reads.pauses()), "[1s 2s 3s 4s 0s 1s 2s 3s 4s 0s 1s 2s 3s 4s 0s 1s 2s 3s 4s]"; got != want {
		t.Errorf("the pauses are %s, want %s", got, want)
	}
}
