package objects_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/behind"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/objects"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/runlogtest"
)

func TestTheRunLogInObjectsKeepsTheContract(t *testing.T) {
	runlogtest.Run(t, func(t *testing.T) runlog.Store { return &objects.Store{Objects: &memory.Objects{}} })
}

func TestAWriteBehindLogKeepsTheContract(t *testing.T) {
	runlogtest.Run(t, func(t *testing.T) runlog.Store {
		bucket := behind.New(&memory.Objects{}, clock.Real{}, objects.Kind)
		return &objects.Store{Objects: bucket, Behind: bucket}
	})
}

func TestSeveralProcessesKeepTheContract(t *testing.T) {
	runlogtest.Run(t, func(t *testing.T) runlog.Store {
		b := &memory.Objects{}
		var processes [5]objects.Store
		for i := range processes {
			processes[i].Objects = b
		}
		var n atomic.Int64
		return intercept.RunLog(func(_ intercept.Call, do func(runlog.Store) error) error { return do(&processes[n.Add(1)%5]) })
	})
}

// The response to every third successful conditional write is lost. The client's retry then fails its condition.
func TestLostResponsesKeepTheContract(t *testing.T) {
	runlogtest.Run(t, func(t *testing.T) runlog.Store {
		b := &memory.Objects{}
		var n atomic.Int64
		return &objects.Store{Objects: intercept.Objects(func(c intercept.Call, do func(objectstore.Store) error) error {
			err := do(b)
			if err == nil && c.RetryError != nil && n.Add(1)%3 == 0 {
				return do(b)
			}
			return err
		})}
	})
}

func open(t *testing.T, s *objects.Store) runlog.Header {
	t.Helper()
	h, err := s.CreateRun(t.Context(), runlog.Header{RunID: "r", Root: "r", Status: runlog.StatusOpen, Epoch: 1, CreatedAt: time.Unix(1_900_000_000, 0)})
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// gated is a run log with an open run, whose writes are counted. Each write blocks until the gate channel is closed.
func gated(t *testing.T) (s *objects.Store, gate chan struct{}, writes *int) {
	b := &memory.Objects{}
	open(t, &objects.Store{Objects: b})
	gate, writes = make(chan struct{}), new(int)
	return &objects.Store{Objects: intercept.Objects(func(c intercept.Call, do func(objectstore.Store) error) error {
		if c.Writes && strings.HasSuffix(c.Of, "/run.json") {
			*writes++
			<-gate
		}
		return do(b)
	})}, gate, writes
}

func TestChangesDuringAWriteAreBatched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, gate, writes := gated(t)
		const n = 40
		for i := range n + 1 {
			go func() {
				if _, err := s.PutOp(t.Context(), "r", runlog.StatusOpen, runlog.Op{OpID: fmt.Sprint(i), Epoch: 1}); err != nil {
					t.Error(err)
				}
			}()
			synctest.Wait() // the first change is being written, and the others are queued
		}
		close(gate)
		synctest.Wait()
		if *writes != 2 {
			t.Errorf("%d operations took %d writes, want 2", n+1, *writes)
		}
		if ops, err := s.Ops(t.Context(), "r"); err != nil || len(ops) != n+1 {
			t.Errorf("%d operations are there, %v", len(ops), err)
		}
	})
}

// A reader can find an operation in run.json before the writer has received the response to that write.
func TestAProcessReadsItsOwnOperationFromTheCache(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := &memory.Objects{}
		open(t, &objects.Store{Objects: b})
		response := make(chan struct{})
		defer close(response)

		s := &objects.Store{Objects: intercept.Objects(func(c intercept.Call, do func(objectstore.Store) error) error {
			if !c.Writes && strings.Contains(c.Of, "/ops/") {
				t.Errorf("%s was read from the store", c.Of)
			}
			err := do(b)
			if c.Writes && strings.HasSuffix(c.Of, "/run.json") {
				<-response
			}
			return err
		})}
		go func() {
			if _, err := s.PutOp(context.Background(), "r", runlog.StatusOpen, runlog.Op{OpID: "A", Epoch: 1}); err != nil {
				t.Error(err)
			}
		}()
		synctest.Wait()

		if _, err := s.Op(t.Context(), "r", "A"); err != nil {
			t.Error(err)
		}
	})
}

func TestOneCallersCancellationDoesNotFailItsBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, gate, _ := gated(t)
		leaving, leave := context.WithCancel(t.Context())
		var told [3]error
		for i, ctx := range []context.Context{t.Context(), leaving, t.Context()} {
			go func() { _, told[i] = s.PutOp(ctx, "r", runlog.StatusOpen, runlog.Op{OpID: fmt.Sprint(i), Epoch: 1}) }()
			synctest.Wait()
		}
		leave()
		synctest.Wait()
		if !errors.Is(told[1], context.Canceled) {
			t.Errorf("who has left is told %v", told[1])
		}
		close(gate)
		synctest.Wait()
		if err := errors.Join(told[0], told[2]); err != nil {
			t.Error(err)
		}
		if _, err := s.Op(t.Context(), "r", "1"); !errors.Is(err, runlog.ErrNotFound) {
			t.Errorf("an operation is recorded that nobody waited for any more: %v", err)
		}
	})
}

func TestARunThatDiedWhileItWasCreatedOrClosedIsNotListed(t *testing.T) {
	b := &memory.Objects{}
	s := &objects.Store{Objects: b}
	h := open(t, s)
	stale, err := b.List(t.Context(), objects.Prefix+"open/", objectstore.Bounds{})
	if err != nil || len(stale) != 1 {
		t.Fatalf("%d open entries, %v", len(stale), err)
	}
	h.Status = runlog.StatusClosed
	if _, err := s.UpdateHeader(t.Context(), h); err != nil {
		t.Fatal(err)
	}
	if left, err := b.List(t.Context(), objects.Prefix+"open/", objectstore.Bounds{}); err != nil || len(left) != 0 {
		t.Fatalf("the closed run is still listed as open: %v, %v", left, err)
	}
	// Simulate two crashes. One process died before it removed its run from the list of open runs. Another died after it wrote a list entry
	// but before it created the run.
	ghost := strings.ReplaceAll(stale[0].Key, "~r~", "~ghost~")
	for _, key := range []string{stale[0].Key, ghost, strings.Replace(ghost, "/open/", "/list/", 1)} {
		if _, err := b.Put(t.Context(), key, nil, objectstore.Condition{}); err != nil {
			t.Fatal(err)
		}
	}
	if runs, err := s.ListRuns(t.Context(), runlog.Filter{Open: true}); err != nil || len(runs) != 0 {
		t.Errorf("%d runs are open, %v", len(runs), err)
	}
	if runs, err := s.ListRuns(t.Context(), runlog.Filter{Limit: 1}); err != nil || len(runs) != 1 || runs[0].RunID != "r" {
		t.Errorf("the newest run is %v, %v", runs, err)
	}
	if _, err := b.Head(t.Context(), stale[0].Key); !errors.Is(err, objectstore.ErrNotFound) {
		t.Errorf("the entry of the closed run is still there: %v", err)
	}
	if _, err := b.Head(t.Context(), ghost); err != nil {
		t.Errorf("the entry of a run that may be about to be made is gone: %v", err)
	}
}

func TestAFormatOfANewerReleaseIsRefused(t *testing.T) {
	b := &memory.Objects{}
	s := &objects.Store{Objects: b}
	open(t, s)
	infos, err := b.List(t.Context(), objects.Prefix+"runs/", objectstore.Bounds{})
	if err != nil || len(infos) != 1 {
		t.Fatalf("listed %v, %v, want one entry", infos, err)
	}
	if _, err := b.Put(t.Context(), infos[0].Key, []byte(`{"v":2,"header":{}}`), objectstore.Condition{}); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Header(t.Context(), "r"); err == nil || !strings.Contains(err.Error(), "newer") {
		t.Errorf("the error is %v", err)
	}
}
