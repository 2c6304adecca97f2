package direct

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func (instant) Update(_ context.Context, req provider.Request) (provider.Progress, error) {
	return provider.Progress{Done: true, PhysicalID: req.PhysicalID}, nil
}

// Read takes one round trip, so that the reads of a plan count.
func (instant) Read(_ context.Context, req provider.Request) (provider.Snapshot, error) {
	time.Sleep(trip)
	return provider.Snapshot{PhysicalID: req.PhysicalID, Properties: req.Previous}, nil
}

// countedAssets is a publisher without latency that counts its calls.
type countedAssets struct{ atomic.Int32 }

func (c *countedAssets) Publish(context.Context, assembly.Asset, asset.Env) (asset.Outcome, error) {
	c.Add(1)
	return asset.Outcome{Status: asset.Published}, nil
}

// editedStack returns a stack with ten queues, each of which refers to an asset. Only the first asset changes with the version argument.
func editedStack(version int) []*assembly.Stack {
	s := &assembly.Stack{ID: "App", Name: "App"}
	var resources []string
	for i := range 10 {
		key := fmt.Sprint("code", i, "v", version)
		version = 0
		s.Assets = append(s.Assets, assembly.Asset{ID: key, Destinations: []assembly.Destination{{Bucket: "assets", Key: key}}})
		resources = append(resources, fmt.Sprintf(`"Q%d": {"Type": "AWS::SQS::Queue", "Properties": {"Tags": [{"Key": "code", "Value": "assets/%s"}]}}`, i, key))
	}
	s.Template = []byte(`{"Resources": {` + strings.Join(resources, ",") + `}}`)
	return []*assembly.Stack{s}
}

// TestTheCostOfAnEdit deploys a change to one of ten assets. It checks upper limits on the total number of requests to the state bucket,
// and on the number of sequential round trips.
func TestTheCostOfAnEdit(t *testing.T) {
	t.Run("short keys are answered first", func(t *testing.T) { checkCostOfAnEdit(t, shortKeysFirst, 74, false) })
	t.Run("under watch", func(t *testing.T) { checkCostOfAnEdit(t, shortKeysFirst, 74, true) })
	// In other orders, up to two prefetches are cancelled at the end of the plan, and the deploy repeats them.
	const prime = 7
	for factor := range prime {
		t.Run("another order", func(t *testing.T) {
			checkCostOfAnEdit(t, func(key string) int { return len(key) * factor % prime }, 75, false)
		})
	}
}

func checkCostOfAnEdit(t *testing.T, order responseOrder, mostRequests int32, watching bool) {
	mostTrips := time.Duration(11)
	if !watching {
		mostTrips++ // The plan reads the queue.
	}
	synctest.Test(t, func(t *testing.T) {
		var requests atomic.Int32
		p, assets := countingPlaneWithLatency(t, &requests, order), &countedAssets{}
		p.Engine.Assets = assets
		deploy := func(version int) (plan string) {
			for _, sub := range []run.Submission{{Command: runlog.CommandPlan, Of: runlog.CommandDeploy, Transient: true}, {Command: runlog.CommandDeploy}} {
				sub.Caller, sub.PlanRun = "me", plan
				sub.Options.SkipLiveReads = watching || plan != ""
				id, err := p.Submit(t.Context(), &assembly.Assembly{}, editedStack(version), sub)
				if err != nil {
					t.Fatal(err)
				}
				if h, err := p.Wait(t.Context(), id); err != nil || h.Result != runlog.ResultSucceeded {
					t.Fatalf("got result %s with %+v, %+v and error %v, want success", h.Result, h.Failure, h.Diagnostics, err)
				}
				if plan == "" {
					plan = id
				}
			}
			return plan
		}
		deploy(0)
		time.Sleep(5 * time.Second)
		requests.Store(0)
		assets.Store(0)
		began := time.Now()
		plan := deploy(1)
		if err := p.Close(); err != nil {
			t.Error(err)
		}
		trips := time.Since(began) / trip
		t.Logf("%d requests, %d in a row", requests.Load(), trips)
		if requests.Load() > mostRequests || trips > mostTrips || assets.Load() != 1 {
			t.Errorf("%d requests (at most %d), %d in a row (at most %d), %d assets", requests.Load(), mostRequests, trips, mostTrips, assets.Load())
		}
		stored, err := p.bucket.List(t.Context(), "", objectstore.Bounds{})
		if err != nil || slices.ContainsFunc(stored, func(o objectstore.Info) bool { return strings.Contains(o.Key, plan) }) {
			t.Errorf("the plan's run %s is stored: %+v, %v", plan, stored, err)
		}
	})
}
