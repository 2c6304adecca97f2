package draft_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// throttledReads throttles every read in the stack App, and records its time.
type throttledReads struct {
	provider.Provider
	clock clock.Clock
	times []time.Time
}

func (p *throttledReads) Read(ctx context.Context, req provider.Request) (provider.Snapshot, error) {
	if req.Stack != "App" {
		return p.Provider.Read(ctx, req)
	}
	p.times = append(p.times, p.clock.Now())
	return provider.Snapshot{}, &provider.Error{Kind: provider.KindThrottled, Message: "slow down"}
}

func (p *throttledReads) pauses() (pauses []time.Duration) {
	for i := 1; i < len(p.times); i++ {
		pauses = append(pauses, p.times[i].Sub(p.times[i-1]))
	}
	return pauses
}

func TestThePausesOfAThrottledCheck(t *testing.T) {
	w := newWorld(t)
	w.inCloudFormation()
	reads := &throttledReads{Provider: w.cloud, clock: w.clock}
	w.engine.Providers = &provider.Registry{Fallback: reads}

	w.checkMigration(request.Stack{StackRef: addrs.StackRef{Account: account, Region: region, Name: "App"}})

	if got, want := fmt.Sprint(reads.pauses()), "[1s 2s 3s 4s 5s]"; got != want {
		t.Errorf("the pauses are %s, want %s", got, want)
	}
}
