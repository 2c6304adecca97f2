package runlogtest

import (
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/contract"
	"github.com/slipway-cdk/slipway/internal/testsupport/race"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// opTests has the conformance tests for operations.
var opTests = contract.Promises[runlog.Store]{
	"an operation comes back with every member":                      opRoundTrip,
	"an operation is written only from the version that was read":    opVersions,
	"an operation is refused unless the run has the expected status": opStatusFence,
	"an operation is refused under another epoch":                    opEpochFence,
	"a fence is reported before a version conflict":                  fenceBeforeConflict,
	"a refused operation changes nothing":                            refusedOp,
	"an operation of an unknown run is not found":                    opWithoutRun,
	"of many concurrent intents one wins":                            raceOp,
	"no operation slips in after the fence":                          raceFence,
	"operations are listed by id and by run":                         opsOrder,
	"some operations of a run are read by their ids":                 someOps,
	"several operations are written in one call":                     severalOps,
	"several operations are refused as one would be":                 severalOpsRefused,
	"an event is stored with its operation if the store says so":     opWithEvent,
	"the event of a refused operation is not stored":                 refusedOpWithEvent,
}

func putOp(t *testing.T, s runlog.Store, runID string, op runlog.Op) runlog.Op {
	t.Helper()
	put, err := s.PutOp(ctx(), runID, runlog.StatusOpen, op)
	if err != nil {
		t.Fatalf("PutOp(%s): %v", op.OpID, err)
	}
	return put
}

func intent(opID string) runlog.Op {
	return runlog.Op{
		OpID: opID, Kind: "resource", Action: "create", LogicalID: opID, Attempt: 1, Token: "t-" + opID, Epoch: 1, Wave: 1,
		Status: runlog.OpIntent,
	}
}

func opRoundTrip(t *testing.T, s runlog.Store) {
	create(t, s, header("r1"))
	want := fullOp()
	put := putOp(t, s, "r1", want)
	got, err := s.Op(ctx(), "r1", want.OpID)
	if err != nil {
		t.Fatal(err)
	}
	ops, err := s.Ops(ctx(), "r1")
	if err != nil || len(ops) != 1 {
		t.Fatalf("Ops = %v, %v", ops, err)
	}
	for _, g := range []runlog.Op{got, ops[0]} {
		same(t, "before", []byte(g.Before.String()), []byte(want.Before.String()))
		same(t, "after", []byte(g.After.String()), []byte(want.After.String()))
		same(t, "handle", g.Handle.Data, want.Handle.Data)
		g.Before = put.Before
		g.After = put.After
		g.Handle.Data = put.Handle.Data
		equal(t, "operation", g, put)
	}
	// An update clears the fields that it omits.
	bare := intent(want.OpID)
	bare.Version = put.Version
	bare = putOp(t, s, "r1", bare)
	if got, err = s.Op(ctx(), "r1", want.OpID); err != nil {
		t.Fatal(err)
	}
	equal(t, "bare operation", got, bare)
}

func opVersions(t *testing.T, s runlog.Store) {
	create(t, s, header("r1"))
	first := putOp(t, s, "r1", intent("A"))
	if first.Version == 0 {
		t.Fatal("a stored operation has version 0")
	}
	_, err := s.PutOp(ctx(), "r1", runlog.StatusOpen, intent("A"))
	wantErr(t, err, runlog.ErrConflict)
	change := first
	change.Status = runlog.OpRunning
	second := putOp(t, s, "r1", change)
	if second.Version == first.Version {
		t.Fatal("the version stayed")
	}
	_, err = s.PutOp(ctx(), "r1", runlog.StatusOpen, first)
	wantErr(t, err, runlog.ErrConflict)
	ghost := intent("B")
	ghost.Version = 1
	_, err = s.PutOp(ctx(), "r1", runlog.StatusOpen, ghost)
	wantErr(t, err, runlog.ErrConflict)
	got, err := s.Op(ctx(), "r1", "A")
	if err != nil {
		t.Fatal(err)
	}
	equal(t, "operation", got, second)
}

func opStatusFence(t *testing.T, s runlog.Store) {
	for _, stored := range []runlog.Status{runlog.StatusNew, runlog.StatusOpen, runlog.StatusSettling, runlog.StatusClosed} {
		h := header("run-" + string(stored))
		h.Status = stored
		create(t, s, h)
		for _, in := range []runlog.Status{runlog.StatusNew, runlog.StatusOpen, runlog.StatusSettling, runlog.StatusClosed} {
			_, err := s.PutOp(ctx(), h.RunID, in, intent("op-"+string(in)))
			if in == stored {
				if err != nil {
					t.Fatalf("status %s: %v", stored, err)
				}
				continue
			}
			wantErr(t, err, runlog.ErrFenced)
			_, err = s.Op(ctx(), h.RunID, "op-"+string(in))
			wantErr(t, err, runlog.ErrNotFound)
		}
	}
}

func opEpochFence(t *testing.T, s runlog.Store) {
	h := create(t, s, header("r1"))
	put := putOp(t, s, "r1", intent("A"))
	h.Epoch = 2
	update(t, s, h)
	_, err := s.PutOp(ctx(), "r1", runlog.StatusOpen, put)
	wantErr(t, err, runlog.ErrFenced)
	_, err = s.PutOp(ctx(), "r1", runlog.StatusOpen, intent("B"))
	wantErr(t, err, runlog.ErrFenced)
	early := intent("C")
	early.Epoch = 3
	_, err = s.PutOp(ctx(), "r1", runlog.StatusOpen, early)
	wantErr(t, err, runlog.ErrFenced)
	put.Epoch = 2
	if _, err := s.PutOp(ctx(), "r1", runlog.StatusOpen, put); err != nil {
		t.Fatal(err)
	}
}

func fenceBeforeConflict(t *testing.T, s runlog.Store) {
	h := create(t, s, header("r1"))
	putOp(t, s, "r1", intent("A"))
	h.Status = runlog.StatusSettling
	h.Epoch = 2
	update(t, s, h)
	_, err := s.PutOp(ctx(), "r1", runlog.StatusOpen, intent("A"))
	wantErr(t, err, runlog.ErrFenced)
}

func refusedOp(t *testing.T, s runlog.Store) {
	h := create(t, s, header("r1"))
	put := putOp(t, s, "r1", intent("A"))
	h.Status = runlog.StatusSettling
	h.Epoch = 2
	update(t, s, h)
	late := put
	late.Status = runlog.OpSucceeded
	late.PhysicalID = "too late"
	_, err := s.PutOp(ctx(), "r1", runlog.StatusOpen, late)
	wantErr(t, err, runlog.ErrFenced)
	got, err := s.Op(ctx(), "r1", "A")
	if err != nil {
		t.Fatal(err)
	}
	equal(t, "operation", got, put)
}

func opWithoutRun(t *testing.T, s runlog.Store) {
	_, err := s.PutOp(ctx(), "none", runlog.StatusOpen, intent("A"))
	if !errors.Is(err, runlog.ErrNotFound) && !errors.Is(err, runlog.ErrFenced) {
		t.Fatalf("error is %v", err)
	}
	if ops, err := s.Ops(ctx(), "none"); err != nil || len(ops) != 0 {
		t.Fatalf("Ops = %v, %v", ops, err)
	}
}

func raceOp(t *testing.T, s runlog.Store) {
	create(t, s, header("r1"))
	first := func(i int) error {
		op := intent("A")
		op.Lease.Holder = fmt.Sprint("racer ", i)
		_, err := s.PutOp(ctx(), "r1", runlog.StatusOpen, op)
		return err
	}
	won := race.Winner(t, race.All(30, first), runlog.ErrConflict)
	stored, err := s.Op(ctx(), "r1", "A")
	if err != nil || stored.Lease.Holder != fmt.Sprint("racer ", won) {
		t.Fatalf("racer %d has won, the lease is of %q, %v", won, stored.Lease.Holder, err)
	}
	next := func(i int) error {
		op := stored
		op.Lease.Holder = fmt.Sprint("second ", i)
		_, err := s.PutOp(ctx(), "r1", runlog.StatusOpen, op)
		return err
	}
	won = race.Winner(t, race.All(30, next), runlog.ErrConflict)
	if got, err := s.Op(ctx(), "r1", "A"); err != nil || got.Lease.Holder != fmt.Sprint("second ", won) {
		t.Fatalf("racer %d has won, the lease is of %q, %v", won, got.Lease.Holder, err)
	}
}

// raceFence writes operations while another goroutine fences the run, that is, updates the header so that further writes are rejected.
// Every write that the store accepted must be visible after that update.
func raceFence(t *testing.T, s runlog.Store) {
	const n = 40
	h := create(t, s, header("r1"))
	var accepted atomic.Int64
	var seen []runlog.Op
	errs := race.All(n+1, func(i int) error {
		if i < n {
			_, err := s.PutOp(ctx(), "r1", runlog.StatusOpen, intent(fmt.Sprintf("op%02d", i)))
			if err == nil {
				accepted.Add(1)
			}
			return err
		}
		fenced := h
		fenced.Status = runlog.StatusSettling
		fenced.Epoch = h.Epoch + 1
		if _, err := s.UpdateHeader(ctx(), fenced); err != nil {
			return err
		}
		var err error
		seen, err = s.Ops(ctx(), "r1")
		return err
	})
	for i, err := range errs {
		if err != nil && (i == n || !errors.Is(err, runlog.ErrFenced)) {
			t.Fatalf("racer %d: %v", i, err)
		}
	}
	if int64(len(seen)) != accepted.Load() {
		t.Fatalf("%d intents were accepted, %d were there after the fence", accepted.Load(), len(seen))
	}
}

func someOps(t *testing.T, s runlog.Store) {
	create(t, s, header("r1"))
	for _, id := range []string{"A", "B", "C"} {
		putOp(t, s, "r1", intent(id))
	}
	ops, err := s.OpsByID(ctx(), "r1", []string{"C", "none", "A"})
	if err != nil {
		t.Fatal(err)
	}
	found := map[string]int64{}
	for _, op := range ops {
		found[op.OpID] = op.Version
	}
	if _, other := found["none"]; other || found["A"] == 0 || found["C"] == 0 {
		t.Fatalf("of A, C and another there are %v", found)
	}
	if ops, err = s.OpsByID(ctx(), "r2", []string{"A"}); err != nil || len(ops) > 0 {
		t.Fatalf("another run has %v, %v", ops, err)
	}
}

func severalOps(t *testing.T, s runlog.Store) {
	create(t, s, header("r1"))
	for _, ids := range [][]string{{}, {"A"}, {"D", "B", "C"}} {
		var ops []runlog.Op
		for _, id := range ids {
			ops = append(ops, intent(id))
		}

		stored, err := s.PutOps(ctx(), "r1", runlog.StatusOpen, ops)
		if err != nil {
			t.Fatalf("PutOps(%v): %v", ids, err)
		}
		equal(t, "the number of operations", len(stored), len(ids))

		for i, id := range ids {
			read, err := s.Op(ctx(), "r1", id)
			if err != nil {
				t.Fatal(err)
			}
			equal(t, "operation "+id, stored[i], read)
		}
	}
}

func severalOpsRefused(t *testing.T, s runlog.Store) {
	create(t, s, header("r1"))
	ops := []runlog.Op{intent("A"), intent("B")}

	_, err := s.PutOps(ctx(), "r1", runlog.StatusSettling, ops)
	wantErr(t, err, runlog.ErrFenced)

	putOp(t, s, "r1", intent("B"))
	_, err = s.PutOps(ctx(), "r1", runlog.StatusOpen, ops)
	wantErr(t, err, runlog.ErrConflict)
}

func opWithEvent(t *testing.T, s runlog.Store) {
	create(t, s, header("r1"))
	stored, appended, err := s.PutOpWithEvent(ctx(), "r1", runlog.StatusOpen, intent("A"), event("r1", "1"))
	if err != nil {
		t.Fatal(err)
	}

	read, err := s.Op(ctx(), "r1", "A")
	if err != nil {
		t.Fatal(err)
	}
	equal(t, "the operation", stored, read)

	if appended {
		wantEvents(t, s, "r1", "", "1")
	} else {
		wantEvents(t, s, "r1", "")
	}
}

func refusedOpWithEvent(t *testing.T, s runlog.Store) {
	create(t, s, header("r1"))
	_, _, err := s.PutOpWithEvent(ctx(), "r1", runlog.StatusSettling, intent("A"), event("r1", "1"))
	wantErr(t, err, runlog.ErrFenced)
	wantEvents(t, s, "r1", "")
}

func opsOrder(t *testing.T, s runlog.Store) {
	create(t, s, header("r1"))
	create(t, s, header("r10"))
	ids := []string{"Queue", "A", "Queue.old", "asset.1", "b", "Z", "Queue.undo", "stack.App~Kid", "B"}
	for _, id := range ids {
		putOp(t, s, "r1", intent(id))
	}
	putOp(t, s, "r10", intent("other"))
	ops, err := s.Ops(ctx(), "r1")
	if err != nil {
		t.Fatal(err)
	}
	got := make([]string, 0, len(ops))
	for _, op := range ops {
		got = append(got, op.OpID)
	}
	slices.Sort(ids)
	if !slices.Equal(got, ids) {
		t.Fatalf("Ops = %v, want %v", got, ids)
	}
}
