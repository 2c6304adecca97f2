package runlogtest

import (
	"errors"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/contract"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// forgetTests has the conformance tests for deleting runs.
var forgetTests = contract.Promises[runlog.Store]{"a run is forgotten, and no other": forgetRun}

func forgetRun(t *testing.T, s runlog.Store) {
	var last runlog.Header
	for _, id := range []string{"r10", "r1"} {
		h, created := s.CreateRun(ctx(), runlog.Header{RunID: id, Root: id, Status: runlog.StatusOpen, CreatedAt: at(0)})
		_, put := s.PutOp(ctx(), id, runlog.StatusOpen, runlog.Op{OpID: "Queue"})
		appended := s.Append(ctx(), runlog.Event{RunID: id, ID: "00001"}, runlog.Event{RunID: id, ID: runlog.EndID()})
		h.Status = runlog.StatusClosed
		var closed error
		last, closed = s.UpdateHeader(ctx(), h)
		if err := errors.Join(created, put, appended, closed); err != nil {
			t.Fatal(err)
		}
	}
	left := func(err error, id string, want [3]int) {
		t.Helper()
		runs, listed := s.ListRuns(ctx(), runlog.Filter{Root: id})
		ops, _ := s.Ops(ctx(), id)
		remaining, _ := s.Events(ctx(), id, "")
		if got := [3]int{len(runs), len(ops), len(remaining)}; got != want || errors.Join(err, listed) != nil {
			t.Fatalf("%s has %v headers, operations and events, want %v: %v, %v", id, got, want, err, listed)
		}
	}
	left(s.ForgetEvents(ctx(), "r1"), "r1", [3]int{1, 1, 1})
	left(s.Forget(ctx(), last), "r1", [3]int{})
	left(s.Forget(ctx(), last), "r10", [3]int{1, 1, 2})
}
