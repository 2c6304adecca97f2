package sqlitelog_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/pkg/store/localdb"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/runlogtest"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/sqlitelog"
)

func open(t testing.TB, path string) *sqlitelog.Store {
	t.Helper()
	db, err := localdb.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() })
	s, err := sqlitelog.New(db)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestTheLocalRunLogKeepsTheContract(t *testing.T) {
	runlogtest.Run(t, func(t *testing.T) runlog.Store { return open(t, filepath.Join(t.TempDir(), "slipway.db")) })
}

// alternating spreads the calls over two connections to one file, as two processes would.
func alternating(t testing.TB) runlog.Store {
	path := filepath.Join(t.TempDir(), "slipway.db")
	stores := [2]*sqlitelog.Store{open(t, path), open(t, path)}
	var n atomic.Int64
	return intercept.RunLog(func(_ intercept.Call, do func(runlog.Store) error) error { return do(stores[n.Add(1)%2]) })
}

func TestTwoConnectionsKeepTheContract(t *testing.T) {
	runlogtest.Run(t, func(t *testing.T) runlog.Store { return alternating(t) })
}

func TestAnEventWithoutRunOrIDIsRefused(t *testing.T) {
	s := open(t, filepath.Join(t.TempDir(), "slipway.db"))
	good := runlog.Event{RunID: "r", ID: "1"}
	for _, bad := range []runlog.Event{{RunID: "r"}, {ID: "1"}} {
		if err := s.Append(t.Context(), good, bad); err == nil {
			t.Errorf("the event %+v was accepted", bad)
		}
	}
	if events, err := s.Events(t.Context(), "r", ""); err != nil || len(events) != 0 {
		t.Fatalf("a refused call has stored %v, %v", events, err)
	}
}

func TestAHeaderWithoutRunIsRefused(t *testing.T) {
	s := open(t, filepath.Join(t.TempDir(), "slipway.db"))
	if _, err := s.CreateRun(t.Context(), runlog.Header{}); err == nil {
		t.Fatal("a header without a run id was accepted")
	}
}

// deploy simulates the writes of a run with 200 operations. Each operation writes a record before it starts, its result, and two events.
func deploy(tb testing.TB, s runlog.Store, runID string, concurrency int) {
	ctx := tb.Context()
	if _, err := s.CreateRun(ctx, runlog.Header{RunID: runID, Status: runlog.StatusOpen, Epoch: 1, CreatedAt: time.Now()}); err != nil {
		tb.Fatal(err)
	}
	record := runlog.EntryOf(`{"properties":"` + strings.Repeat("x", 2000) + `"}`)
	var wg sync.WaitGroup
	capacity := make(chan struct{}, concurrency)
	for i := range 200 {
		capacity <- struct{}{}
		wg.Add(1)
		go func() {
			defer wg.Done()
			defer func() { <-capacity }()
			id := fmt.Sprint("Resource", i)
			op, err := s.PutOp(ctx, runID, runlog.StatusOpen, runlog.Op{OpID: id, Epoch: 1, Status: runlog.OpIntent, Before: record})
			if err == nil {
				err = s.Append(ctx, runlog.Event{RunID: runID, ID: runlog.EventID(1, id, runlog.OpStarted, 1)})
			}
			if err == nil {
				op.Status = runlog.OpSucceeded
				op.After = record
				_, err = s.PutOp(ctx, runID, runlog.StatusOpen, op)
			}
			if err == nil {
				err = s.Append(ctx, runlog.Event{RunID: runID, ID: runlog.EventID(1, id, runlog.OpDone, 1)})
			}
			if err != nil {
				tb.Error(err)
			}
		}()
	}
	wg.Wait()
}

func BenchmarkARunOf200Operations(b *testing.B) {
	for _, concurrency := range []int{1, 40} {
		b.Run(fmt.Sprint(concurrency, "-at-once"), func(b *testing.B) {
			s := open(b, filepath.Join(b.TempDir(), "slipway.db"))
			for i := 0; b.Loop(); i++ {
				deploy(b, s, fmt.Sprint("run", i), concurrency)
			}
		})
	}
	b.Run("2-processes-40-at-once", func(b *testing.B) {
		s := alternating(b)
		for i := 0; b.Loop(); i++ {
			deploy(b, s, fmt.Sprint("run", i), 40)
		}
	})
}
