package direct

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// slowTargets is a fake that checks whether an asset bucket or repository exists. Each check takes one simulated round trip. Like
// accounts.AssetStorage, it remembers what it has found.
type slowTargets struct {
	checks atomic.Int32
	found  sync.Map
}

func (d *slowTargets) CheckTarget(_ context.Context, t asset.Target) error {
	if _, ok := d.found.Load(t); !ok {
		d.checks.Add(1)
		time.Sleep(trip)
		d.found.Store(t, true)
	}
	return nil
}

func TestCheckingAssetDestinationsAddsNoRoundTripToAPlan(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, targets := planeWithLatency(t), &slowTargets{}
		p.Engine.AssetTargets = targets
		stacks := []*assembly.Stack{{ID: "App", Name: "App", Template: []byte(`{"Resources":{"Queue":{"Type":"AWS::SQS::Queue"}}}`), Assets: []assembly.Asset{
			{ID: "code", Destinations: []assembly.Destination{{Bucket: "one", Key: "code"}, {Bucket: "two", Key: "code"}}},
			{ID: "image", Destinations: []assembly.Destination{{Repository: "images", Tag: "image"}}},
		}}}
		began := time.Now()
		id, err := p.Submit(t.Context(), &assembly.Assembly{}, stacks, run.Submission{Command: runlog.CommandPlan, Of: runlog.CommandDeploy, Caller: "me"})
		if err != nil {
			t.Fatal(err)
		}
		h, err := p.Wait(t.Context(), id)
		if trips := time.Since(began) / trip; err != nil || h.Result != runlog.ResultSucceeded || trips > 1 || targets.checks.Load() != 3 {
			t.Errorf("%s after %d round trips in a row and %d checks: %v", h.Result, trips, targets.checks.Load(), err)
		}
		if err := p.Close(); err != nil {
			t.Error(err)
		}
	})
}
