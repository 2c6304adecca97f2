package run_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/slipway-cdk/slipway/pkg/engine/execution"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// sweep asks the janitor of another process to sweep.
func (w *world) sweep() run.Swept {
	w.Helper()
	return must(w.trySweep())(w)
}

// sweeps sweeps, which must end these runs and leave none to wait for.
func (w *world) sweeps(ended ...string) {
	w.Helper()
	got := w.sweep()
	same(w, "ended", ended, got.Ended, cmpopts.EquateEmpty())
	empty(w, got.Waiting, "it waits for %v")
	for _, id := range ended {
		w.sound(id)
	}
}

func (w *world) trySweep() (run.Swept, error) {
	var out run.Swept
	janitor := w.process("sweeper")
	janitor.Vault = w.vault()
	err := w.call(janitor.HandleJanitor, run.SettleInput{Action: run.ActionSweep}, &out)
	return out, err
}

func TestASweepRecoversRunsWithoutAnExecution(t *testing.T) {
	w, m := interrupted(t)
	w.sweeps()
	m.stop()
	w.deadHolders["process-1"] = true
	w.sweeps(m.runID)
	w.sweeps()
}

func TestASweepWaitsOutALeaseAndTheNextContinues(t *testing.T) {
	w, m := interrupted(t)
	// A provisioner dies in the middle of its call, and nobody can tell that it is dead.
	w.cloud.script("create Changed", script{before: func() {
		w.cloud.script("create Changed", script{})
		w.faults.killAt("put op Changed", false)
	}})
	_, _ = m.provision(w.engine, "Changed")
	w.faults.revive()
	m.stop()
	if got := w.sweep(); !slices.Equal(got.Waiting, []string{m.runID}) {
		t.Fatalf("the sweep returned %+v, want it to wait for run %s", got, m.runID)
	}
	w.clk.Advance(5 * time.Minute)
	w.sweeps(m.runID)
}

func TestASweepClosesARunThatHasItsResult(t *testing.T) {
	w := newWorld(t)
	m := w.submitDeploy(before())
	m.untilClose()
	m.stop()
	h := w.header(m.runID)
	h.Result = runlog.ResultSucceeded
	must(w.log.UpdateHeader(t.Context(), h))(t)
	w.sweeps(m.runID)
	w.succeeded(w.header(m.runID))
}

func TestARunThatWasNeverStartedIsLeftAWhile(t *testing.T) {
	w := newWorld(t)
	m := w.submitDeploy(before())
	delete(w.machines, m.name)
	w.sweeps()
	w.clk.Advance(6 * time.Minute)
	w.sweeps(m.runID)
	w.failed(w.header(m.runID))

	again := w.submit(order{template: before(), change: func(r *request.Request) { r.Holder = "caller" }})
	delete(w.machines, again.name)
	w.deadHolders["caller"] = true
	w.sweeps(again.runID)
}

func TestTheRunOfAStackThatHasNotBegunBelongsToItsDeployment(t *testing.T) {
	w := newWorld(t)
	root := w.submitDeploy(before())
	child := runlog.Header{
		RunID: "20261129T210000000Z-000000cc", Kind: runlog.KindStack, Command: runlog.CommandDeploy, Stack: stackRef("Child"), Root: root.runID,
		Parent: root.runID, Status: runlog.StatusNew, CreatedAt: w.clk.Now(),
	}
	must(w.log.CreateRun(t.Context(), child))(t)
	w.clk.Advance(time.Hour)
	w.sweeps()
	w.finish(root)
	w.sweeps(child.RunID)
}

func TestASweepFreesTheLockOfAClosedRun(t *testing.T) {
	w := newWorld(t)
	m := w.submitDeploy(before())
	m.untilClose()
	m.stop()
	w.settle(w.engine, m.runID)
	h := w.header(m.runID)
	must(w.states.Acquire(t.Context(), "App", region, h.Owner, "deploy"))(t)
	w.sweep()
	w.sound(m.runID)
	// Somebody else's is left alone.
	must(w.states.Acquire(t.Context(), "App", region, "other@host:1", "deploy"))(t)
	w.sweep()
	if lock, err := w.states.ReadLock(t.Context(), "App", region); err != nil || lock.Owner != "other@host:1" {
		t.Errorf("got the lock %+v, %v, want that of other@host:1", lock, err)
	}
}

func TestASweepReadsEachLockOnceAndForgetsRunsAfterADay(t *testing.T) {
	w := newWorld(t)
	var last runlog.Header
	for range 5 {
		last = w.deploy(resources(object{"A": topic(object{})}))
	}
	asked := func() int {
		n := len(w.faults.names)
		w.sweep()
		asked := 0
		for _, name := range w.faults.names[n:] {
			if strings.Contains(name, w.states.LockKey("App", region)) {
				asked++
			}
		}
		return asked
	}
	equal(t, 1, asked(), "the lock is asked for %d times")
	// It was left, and a day has passed.
	must(w.states.Acquire(t.Context(), "App", region, last.Owner, "deploy"))(t)
	w.clk.Advance(25 * time.Hour)
	equal(t, 0, asked(), "a day later the lock is asked for %d times")
	w.succeeded(w.deploy(resources(object{"B": topic(object{})})))
}

func TestALockThatItsClosedRunIsAboutToFreeIsLeftToIt(t *testing.T) {
	w := newWorld(t)
	h := w.deploy(resources(object{"A": topic(object{})}))
	must(w.states.Acquire(t.Context(), "App", region, h.Owner, "deploy"))(t)
	w.machines[h.Execution].ended = false
	w.sweep()
	if _, err := w.states.ReadLock(t.Context(), "App", region); err != nil {
		t.Error(err)
	}
	w.machines[h.Execution].ended = true
	w.sweep()
	w.sound(h.RunID)
}

func TestASweepEmptiesTheVaultsOfADayAgo(t *testing.T) {
	w := newWorld(t)
	ctx := t.Context()
	now := w.clk.Now().UTC()
	id := func(ago time.Duration, n int) string {
		return fmt.Sprintf("%s-%08x", strings.ReplaceAll(now.Add(-ago).Format("20060102T150405.000Z"), ".", ""), n)
	}
	const day = 24 * time.Hour
	closed, open, headerless, young, old := id(day+30*time.Minute, 1), id(day+30*time.Minute, 2), id(3*day+30*time.Minute, 3), id(time.Hour, 4), id(3*day+30*time.Minute, 5)
	// Nobody here knows it; another's run may be going on for a day.
	another := id(day+30*time.Minute, 6)
	for _, r := range []struct {
		id     string
		status runlog.Status
	}{{closed, runlog.StatusClosed}, {open, runlog.StatusOpen}, {headerless, ""}, {another, ""}, {young, runlog.StatusClosed}, {old, runlog.StatusClosed}} {
		if r.status != "" {
			h := runlog.Header{RunID: r.id, Kind: runlog.KindStack, Command: runlog.CommandDeploy, Stack: stackRef(r.id), Root: r.id, Status: r.status, Owner: "x@" + r.id}
			h.Execution = execution.Name(h.Stack.Name, h.Command, h.RunID)
			must(w.log.CreateRun(ctx, h))(t)
			w.machines[h.Execution] = &machine{w: w, name: h.Execution, runID: r.id}
		}
		for range 2 {
			must(w.vault().Put(ctx, r.id, "v"))(t)
		}
		w.put("slipway/runs/"+r.id+"/request.json", request.Request{RunID: r.id})
	}
	want := sorted([]string{closed, headerless, old})
	same(t, "emptied", want, sorted(w.sweep().Emptied))
	for _, root := range []string{closed, open, headerless, another, young, old} {
		full := must(w.vault().Filled(ctx, root))(t)
		if (len(full) == 1) == slices.Contains(want, root) {
			t.Errorf("the vault of %s: %v", root, full)
		}
	}
}

func TestASweepContinuesAfterAFailure(t *testing.T) {
	w, m := interrupted(t)
	m.stop()
	w.deadHolders["process-1"] = true
	// A run whose plan can't be read comes before it, and is left as it is.
	w.strays = true
	broken := w.submit(order{stack: "Other", template: before()})
	broken.until(broken.atNext)
	broken.stop()
	w.putRaw("slipway/runs/"+broken.runID+"/plan.json", "{")
	if _, err := w.trySweep(); failure(err) != run.ErrorUnreadable || !strings.Contains(err.Error(), broken.runID) {
		t.Errorf("the failure is told as %v", err)
	}
	w.sound(m.runID)
}

func TestSweepsComeToEveryRunInTurn(t *testing.T) {
	w := newWorld(t)
	for i := range 50 {
		id := fmt.Sprintf("20261128T2100%05dZ-%08x", i, i)
		h := runlog.Header{
			RunID: id, Kind: runlog.KindStack, Command: runlog.CommandDeploy, Stack: stackRef(fmt.Sprint("S", i)), Root: id,
			Owner: "x@" + id, Status: runlog.StatusOpen, CreatedAt: w.clk.Now().Add(time.Duration(i) * time.Second),
		}
		must(w.log.CreateRun(t.Context(), h))(t)
	}
	ended := 0
	for sweeps := 1; ended < 50; sweeps++ {
		got := w.sweep()
		if len(got.Ended) > 20 || sweeps > 4 {
			t.Fatalf("sweep %d ends %d runs", sweeps, len(got.Ended))
		}
		ended += len(got.Ended)
		w.clk.Advance(5 * time.Minute)
	}
}

func TestTwoSweepsAtATimeDoNoHarm(t *testing.T) {
	w, m := interrupted(t)
	m.stop()
	w.deadHolders["process-1"] = true
	done := make(chan error, 4)
	for range cap(done) {
		go func() {
			_, err := w.process("sweeper").Sweep(context.Background())
			done <- err
		}()
	}
	for range cap(done) {
		if err := <-done; err != nil && !errors.Is(err, runlog.ErrConflict) && !errors.Is(err, runlog.ErrFenced) {
			t.Logf("a sweep that met another: %v", err)
		}
	}
	w.sweep()
	w.sound(m.runID)
}
