package retention

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAPassInBatchesDeletesTheSameAsOneSearch(t *testing.T) {
	const age = 30 * 24 * time.Hour
	ctx := t.Context()
	check := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	now := time.Date(2027, time.January, 1, 0, 0, 0, 0, time.UTC)
	clock := func() time.Time { return now }
	bucket := &memory.Objects{Now: clock}
	log := &memory.RunLog{}
	random := rand.New(rand.NewPCG(1, 2))
	template := func(n int) string { return fmt.Sprintf("slipway/templates/%064d.json", n) }
	for n := range 2 * runsPerBatch {
		now = now.Add(time.Duration(random.IntN(3)) * time.Hour) // The step may be 0, so some start times are equal.
		root := state.DeploymentRunID(now, uint32(2*n))
		child := state.DeploymentRunID(now, uint32(2*n+1))
		end := now.Add(time.Duration(random.IntN(100)) * time.Hour)
		h := runlog.Header{RunID: root, Root: root, Kind: runlog.KindDeployment, Status: runlog.StatusClosed, CreatedAt: now, FinishedAt: end}
		check(log.CreateRun(ctx, h))
		h = runlog.Header{RunID: child, Root: root, Kind: runlog.KindStack, Status: runlog.StatusClosed, CreatedAt: end, FinishedAt: end}
		switch n % 10 {
		case 1:
			h.Status = runlog.StatusOpen
		case 2:
			check(bucket.Put(ctx, fmt.Sprintf("slipway/stacks/S%d/r/sidecar.json", n), []byte(child), objectstore.Condition{}))
		case 3:
			check(bucket.Put(ctx, fmt.Sprintf("cdkd/_accounts/%d/deployments/r/lock.json", n), []byte(root), objectstore.Condition{}))
		}
		check(log.CreateRun(ctx, h))
		check(bucket.Put(ctx, template(n/3), nil, objectstore.Condition{}))
		check(bucket.Put(ctx, "slipway/runs/"+child+"/request.json", []byte(template(n/3)), objectstore.Condition{}))
	}
	// A run is submitted with an old template just as the pass deletes that template.
	late := "slipway/runs/" + state.DeploymentRunID(now, 1<<30) + "/request.json"
	wantBucket := bucket.Clone()
	wantLog := log.Clone()
	check(wantBucket.Put(ctx, late, []byte(template(2)), objectstore.Condition{}))
	whole, err := Find(ctx, wantBucket, wantLog, now, age)
	check(whole, err)
	check(whole, whole.Delete(ctx))

	unavailable := errors.New("unavailable")
	var deletes atomic.Int64
	faulty := intercept.Objects(func(c intercept.Call, do func(objectstore.Store) error) error {
		if c.Name == "delete" && deletes.Add(1)%90 == 0 {
			return unavailable
		}
		if c.Name == "delete" && c.Of == template(2) {
			if _, err := bucket.Put(ctx, late, []byte(c.Of), objectstore.Condition{}); err != nil {
				return err
			}
		}
		return do(bucket)
	})
	var pass Pass
	// A garbage collection pass that fails may delete a deployment's top-level run but not all its child runs. The second pass deletes the
	// rest.
	for range 2 {
		pass = Pass{}
		pass.Begin(now, age)
		for !pass.Done() {
			if _, err := pass.Continue(ctx, faulty, log, clock, time.Time{}); err != nil && !errors.Is(err, unavailable) {
				t.Fatal(err)
			}
			stored, err := json.Marshal(pass)
			check(stored, err)
			pass = Pass{}
			check(nil, json.Unmarshal(stored, &pass))
		}
	}
	if got, want := bucket.Bodies(""), wantBucket.Bodies(""); !maps.Equal(got, want) || len(whole.Templates) == 0 {
		t.Errorf("the pass has left %d objects, want the %d that remain after %d templates were deleted", len(got), len(want), len(whole.Templates))
	}
	got, err := log.ListRuns(ctx, runlog.Filter{})
	if want := 4*runsPerBatch - len(whole.Runs); err != nil || len(got) != want {
		t.Errorf("the pass has left %d runs (%v), want %d", len(got), err, want)
	}
}
