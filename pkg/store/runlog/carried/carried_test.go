package carried_test

import (
	"errors"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/carried"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/runlogtest"
)

func TestACachedLogKeepsTheContract(t *testing.T) {
	runlogtest.Run(t, func(t *testing.T) runlog.Store {
		return &carried.Log{Store: &memory.RunLog{}, Memory: &carried.Memory{}, Clock: clock.Real{}}
	})
}

var began = time.Date(2026, 11, 29, 21, 0, 0, 0, time.UTC)

// newCachedLog returns a cached log, and a second view of the same store that simulates another process. It counts the cached log's calls to
// the store.
func newCachedLog() (log *carried.Log, other runlog.Store, clk *clocktest.Fake, calls map[string]int) {
	store, clk, calls := &memory.RunLog{}, clocktest.NewFake(began), map[string]int{}
	counted := intercept.RunLog(func(c intercept.Call, do func(runlog.Store) error) error {
		calls[c.Name]++
		return do(store)
	})
	return &carried.Log{Store: counted, Memory: &carried.Memory{}, Clock: clk}, store, clk, calls
}

// createRun creates a run with an operation and an event.
func createRun(t *testing.T, log *carried.Log) (runlog.Header, runlog.Op) {
	t.Helper()
	h, err := log.CreateRun(t.Context(), runlog.Header{RunID: "r", Root: "r", Status: runlog.StatusNew, CreatedAt: began})
	if err != nil {
		t.Fatal(err)
	}
	h.Status, h.Epoch = runlog.StatusOpen, 1
	if h, err = log.UpdateHeader(t.Context(), h); err != nil {
		t.Fatal(err)
	}
	op, err := log.PutOp(t.Context(), "r", runlog.StatusOpen, runlog.Op{OpID: "Queue", Epoch: 1, Status: runlog.OpIntent})
	if err != nil {
		t.Fatal(err)
	}
	if err := log.Append(t.Context(), runlog.Event{RunID: "r", ID: "00000.run.RUN_STARTED.000", Type: runlog.RunStarted}); err != nil {
		t.Fatal(err)
	}
	return h, op
}

func TestAProcessReadsItsOwnRunFromTheCache(t *testing.T) {
	log, _, clk, calls := newCachedLog()
	h, op := createRun(t, log)
	clear(calls)
	for range 3 {
		if got, err := log.Header(t.Context(), "r"); err != nil || got.Version != h.Version || got.Status != runlog.StatusOpen {
			t.Errorf("the header is %+v, %v", got, err)
		}
		if got, err := log.Op(t.Context(), "r", "Queue"); err != nil || got.Version != op.Version {
			t.Errorf("the operation is %+v, %v", got, err)
		}
		if _, err := log.Op(t.Context(), "r", "Topic"); !errors.Is(err, runlog.ErrNotFound) {
			t.Errorf("an operation that has not begun: %v", err)
		}
		if list, err := log.Ops(t.Context(), "r"); err != nil || len(list) != 1 {
			t.Errorf("the journal is %+v, %v", list, err)
		}
		if list, err := log.Events(t.Context(), "r", ""); err != nil || len(list) != 1 {
			t.Errorf("the events are %+v, %v", list, err)
		}
		if list, err := log.Events(t.Context(), "r", "00000.run.RUN_STARTED.000"); err != nil || len(list) != 0 {
			t.Errorf("the events after the last are %+v, %v", list, err)
		}
		if list, err := log.ListRuns(t.Context(), runlog.Filter{Root: "r"}); err != nil || len(list) != 1 {
			t.Errorf("the runs are %+v, %v", list, err)
		}
	}
	if len(calls) != 0 {
		t.Errorf("the store was asked: %v", calls)
	}
	// After the cached header expires, it is read from the store only once.
	clk.Advance(time.Minute)
	for range 3 {
		if _, err := log.Header(t.Context(), "r"); err != nil {
			t.Fatal(err)
		}
	}
	if calls["header"] != 1 || len(calls) != 1 {
		t.Errorf("after a minute the store was asked: %v", calls)
	}
}

func TestAFencedProcessLearnsOfItWithItsNextWrite(t *testing.T) {
	log, other, clk, _ := newCachedLog()
	mine, op := createRun(t, log)
	fenced := mine
	fenced.Status, fenced.Epoch = runlog.StatusSettling, 2
	if _, err := other.UpdateHeader(t.Context(), fenced); err != nil {
		t.Fatal(err)
	}
	if err := other.Append(t.Context(), runlog.Event{RunID: "r", ID: "99999.run.RUN_FINISHED.000", Type: runlog.RunFinished}); err != nil {
		t.Fatal(err)
	}
	if h, err := log.UncachedHeader(t.Context(), "r"); err != nil || h.Status != runlog.StatusSettling {
		t.Errorf("the uncached header is %+v, %v", h, err)
	}
	if _, err := log.PutOp(t.Context(), "r", runlog.StatusOpen, op); !errors.Is(err, runlog.ErrFenced) {
		t.Errorf("a late result: %v", err)
	}
	if _, err := log.UpdateHeader(t.Context(), mine); !errors.Is(err, runlog.ErrConflict) {
		t.Errorf("a late header: %v", err)
	}
	if h, err := log.Header(t.Context(), "r"); err != nil || h.Status != runlog.StatusSettling {
		t.Errorf("after the refusal the header is %+v, %v", h, err)
	}
	if list, err := log.Events(t.Context(), "r", ""); err != nil || len(list) != 2 {
		t.Errorf("what others have told is missing: %+v, %v", list, err)
	}
	clk.Advance(time.Minute)
	if h, err := log.Header(t.Context(), "r"); err != nil || h.Epoch != 2 {
		t.Errorf("a minute later the header is %+v, %v", h, err)
	}
}
