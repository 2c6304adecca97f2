package direct

import (
	"context"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/lib/asl/asltest"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/localdb"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	locals "github.com/slipway-cdk/slipway/pkg/store/objectstore/sqlitestore"
)

// bucket is an object store whose clock is clk.
func bucket(t *testing.T, clk clock.Clock) objectstore.Store {
	t.Helper()
	db, err := localdb.Open(filepath.Join(t.TempDir(), "objects.db"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() })
	store, err := locals.New(db, clk)
	if err != nil {
		t.Fatal(err)
	}
	return store
}

func TestExecutionsInTheBucketKeepTheContract(t *testing.T) {
	asltest.RunStore(t, func(t *testing.T) asl.Store { return asltest.Remember(&executions{objects: bucket(t, nil)}) })
}

// lostResponseStore is an object store that drops the response to every second successful conditional write. The client's retry then gets a
// precondition error.
type lostResponseStore struct {
	objectstore.Store
	n atomic.Int64
}

func (f *lostResponseStore) Put(ctx context.Context, key string, body []byte, cond objectstore.Condition) (string, error) {
	etag, err := f.Store.Put(ctx, key, body, cond)
	if err == nil && cond.HasPrecondition() && f.n.Add(1)%2 == 0 {
		return f.Store.Put(ctx, key, body, cond)
	}
	return etag, err
}

func TestLostResponsesKeepTheContract(t *testing.T) {
	asltest.RunStore(t, func(t *testing.T) asl.Store {
		return asltest.Remember(&executions{objects: &lostResponseStore{Store: bucket(t, nil)}})
	})
}

func TestAnotherProcessCanSeeAndEndARunningExecution(t *testing.T) {
	b := bucket(t, nil)
	here, there := &executions{objects: b}, &executions{objects: b}
	e := asl.Execution{
		ARN: "arn:aws:states:us-east-1:000000000000:execution:m:n", Machine: "arn:aws:states:us-east-1:000000000000:stateMachine:m", Name: "n",
		Status: asl.StatusRunning, Input: []byte(`{}`), StartedAt: time.Unix(1_900_000_000, 0).UTC(), Holder: "h",
	}
	if _, created, err := here.Create(t.Context(), e, []asl.Event{{ID: 1, Type: asl.ExecutionStarted}}); err != nil || !created {
		t.Fatalf("Create returned %t, %v, want true and no error", created, err)
	}
	if _, created, err := there.Create(t.Context(), e, []asl.Event{{ID: 1, Type: asl.ExecutionStarted}}); err != nil || created {
		t.Errorf("the name was taken twice: %t, %v", created, err)
	}
	running, err := there.List(t.Context(), asl.Query{Status: asl.StatusRunning})
	if err != nil || len(running) != 1 || running[0].Holder != "h" {
		t.Fatalf("%v run, %v", running, err)
	}
	if _, err := there.Finish(t.Context(), e.ARN, asl.Outcome{Status: asl.StatusAborted}, []asl.Event{{Type: asl.ExecutionAborted}}); err != nil {
		t.Fatal(err)
	}
	if _, err := here.Finish(t.Context(), e.ARN, asl.Outcome{Status: asl.StatusSucceeded}, nil); err == nil {
		t.Error("an execution has ended twice")
	}
	if running, err = here.List(t.Context(), asl.Query{Status: asl.StatusRunning}); err != nil || len(running) != 0 {
		t.Errorf("%v run, %v", running, err)
	}
	// Simulate a process that died before deleting the execution's "running" marker.
	if _, err := b.Put(t.Context(), runningKey(e.ARN), nil, objectstore.Condition{}); err != nil {
		t.Fatal(err)
	}
	if running, err = here.List(t.Context(), asl.Query{Status: asl.StatusRunning}); err != nil || len(running) != 0 {
		t.Errorf("%v run, %v", running, err)
	}
	if left, err := b.List(t.Context(), "slipway/log/running/", objectstore.Bounds{}); err != nil || len(left) != 0 {
		t.Errorf("got the markers %v and error %v, want none", left, err)
	}
}
