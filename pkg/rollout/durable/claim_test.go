package durable

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

var contested = addrs.StackRef{Account: "111111111111", Region: "eu-west-1", Name: "Web"}

// claimAs reserves the test's stack for a new run, on behalf of the rollout with the given rank. Ranks order rollouts by age: a newer
// rollout has a higher rank. claimAs returns the new run's ID, and the IDs of the earlier runs that it must wait for.
func (w *world) claimAs(rank string) (runID string, earlier []string) {
	w.t.Helper()
	t := &turn{Engine: w.engine, order: &spec.Order{ID: rank, Start: spec.Start{Rank: rank}}, j: &replayLog{}}
	runID = state.DeploymentRunID(t.now(), uint32(t.random()))
	earlier, err := t.claim(w.t.Context(), contested, runID, runlog.CommandDeploy, nil)
	w.must(err)
	return runID, earlier
}

// interpose returns a store that runs the given function at the start of each call.
func interpose(store objectstore.Store, before func(intercept.Call)) objectstore.Store {
	return intercept.Objects(func(c intercept.Call, do func(objectstore.Store) error) error {
		before(c)
		return do(store)
	})
}

func TestAClaimFindsARunThatIsSubmittedJustBeforeItIsWritten(t *testing.T) {
	runInVirtualTime(t, func(w *world) {
		older, _ := w.claimAs("1")
		w.engine.Runs.Objects = interpose(w.engine.Runs.Objects, func(c intercept.Call) {
			// Simulate a race: the older rollout starts its run just before the newer rollout overwrites its reservation of the stack.
			if c.Writes {
				_, err := w.engine.Runs.Log.CreateRun(w.t.Context(), runlog.Header{
					RunID: older, Root: older, Kind: runlog.KindDeployment, Command: runlog.CommandDeploy, Status: runlog.StatusNew, CreatedAt: time.Now(),
				})
				w.must(err)
			}
		})
		if _, earlier := w.claimAs("2"); !slices.Equal(earlier, []string{older}) {
			t.Errorf("the newer rollout waits for %v, want %s", earlier, older)
		}
	})
}

func TestARunThatIsNeverSubmittedIsNotAwaitedAndIsForgotten(t *testing.T) {
	runInVirtualTime(t, func(w *world) {
		w.claimAs("1")
		if _, earlier := w.claimAs("2"); len(earlier) > 0 {
			t.Errorf("the newer rollout waits for %v", earlier)
		}
		time.Sleep(submitTime + time.Second) // the test runs in virtual time, so this sleep returns at once
		last, _ := w.claimAs("3")
		record, _, err := w.engine.recordOf(w.t.Context(), contested)
		if err != nil || !slices.Equal(record.Runs, []string{last}) {
			t.Errorf("the record is %+v, %v; want only the run %s", record, err, last)
		}
	})
}

func TestSavesBetweenTheReadsOfStateAndSidecarAreNotBlamedOnAnotherTool(t *testing.T) {
	runInVirtualTime(t, func(w *world) {
		states := &state.Store{Objects: w.engine.Runs.Objects, Account: contested.Account}
		var saved state.Saved
		save := func(output string) {
			rec := &state.Record{StackName: contested.Name, Region: contested.Region, Resources: map[string]*state.Resource{}}
			rec.Outputs = map[string]any{"Out": output}
			var err error
			saved, err = states.SaveWithSidecar(w.t.Context(), state.Save{
				Record: rec, StateETag: saved.StateETag, Was: saved.Digest, Sidecar: saved.Sidecar, SidecarETag: saved.SidecarETag,
				Next: state.Generation{RunID: "older", Account: contested.Account},
			})
			w.must(err)
		}
		save("first")
		stateRead := false
		overtaken := false
		w.engine.Runs.States = &state.Store{Account: contested.Account, Objects: interpose(states.Objects, func(c intercept.Call) {
			if stateRead && !overtaken && strings.HasSuffix(c.Of, "/sidecar.json") {
				overtaken = true
				save("second")
				save("third")
			}
			stateRead = stateRead || strings.HasSuffix(c.Of, "/state.json")
		})}
		if now, err := w.engine.observe(w.t.Context(), contested); err != nil || now.writer != "older" || !overtaken {
			t.Errorf("the writer is %q, %v; the saves came between the reads: %t", now.writer, err, overtaken)
		}
	})
}

func TestAFailedRevertDoesNotHideAChangeOfAnotherTool(t *testing.T) {
	runInVirtualTime(t, func(w *world) {
		ctx := w.t.Context()
		states := &state.Store{Objects: w.engine.Runs.Objects, Account: contested.Account}
		w.engine.Runs.States = states
		rolloutOf := func(rank, baseline string) *turn {
			start := spec.Start{Rank: rank, Baseline: map[string]string{contested.String(): baseline}}
			return &turn{Engine: w.engine, order: &spec.Order{ID: rank, Start: start, CreatedAt: time.Now()}, j: &replayLog{}}
		}
		earlier := rolloutOf("2", "before the hotfix")
		time.Sleep(time.Minute)
		rec := &state.Record{StackName: contested.Name, Region: contested.Region, Outputs: map[string]any{"Out": "hotfix"}}
		rec.LastModified = time.Now().UnixMilli()
		etag, err := states.Save(ctx, rec, "")
		w.must(err)
		hotfix, err := w.engine.observe(ctx, contested)
		w.must(err)

		// A revert of rollout 1 reserves the stack. Its run fails after it has written the sidecar (the metadata file next to the state).
		reverting := rolloutOf("1", "")
		var work Work
		work.Command = runlog.CommandDeploy
		work.Returning = true
		work.Targets = []spec.Target{{Place: contested}}
		_, err = reverting.claimAll(ctx, work, request.Request{RunID: "revert"}, []observed{hotfix})
		w.must(err)
		order, err := json.Marshal(reverting.order)
		w.must(err)
		_, err = w.engine.Runs.Objects.Put(ctx, orderKey("1"), order, objectstore.Condition{})
		w.must(err)
		_, err = w.engine.Runs.Log.CreateRun(ctx, runlog.Header{
			RunID: "revert", Root: "revert", Kind: runlog.KindDeployment, Command: runlog.CommandDeploy, Status: runlog.StatusClosed,
			Result: runlog.ResultFailed, CreatedAt: time.Now(), Audit: &runlog.Audit{Rollout: "1"},
		})
		w.must(err)
		next := state.Generation{StateDigest: hotfix.fingerprint, RunID: "revert", Account: contested.Account}
		sidecar := &state.Sidecar{StackName: contested.Name, Region: contested.Region, Next: next}
		sidecarETag, err := states.SaveSidecar(ctx, sidecar, "")
		w.must(err)

		later := rolloutOf("3", hotfix.Content)
		check := func(written string) {
			if _, err := earlier.freshness().check(ctx, contested, nil); err == nil || !strings.Contains(err.Error(), "without a rollout") {
				t.Errorf("after a write of %s, a rollout that began before the hotfix gets %v, want it to be stale", written, err)
			}
			if _, err := later.freshness().check(ctx, contested, nil); err != nil {
				t.Errorf("after a write of %s, a rollout that began after the hotfix gets %v", written, err)
			}
		}
		check("the sidecar")

		rec.Outputs = map[string]any{"Out": "hotfix", "Reverted": "a part"}
		_, err = states.SaveWithSidecar(ctx, state.Save{
			Record: rec, StateETag: etag, Was: hotfix.fingerprint, Sidecar: sidecar, SidecarETag: sidecarETag, Next: next,
		})
		w.must(err)
		check("the state")
	})
}

func TestAnInterruptedPlanIsNoRefusal(t *testing.T) {
	runInVirtualTime(t, func(w *world) {
		failure := spec.Failf("run_failed", "the run has failed")
		for id, want := range map[string]*spec.Failure{"refused": failure, "interrupted": nil} {
			h := runlog.Header{
				RunID: id, Root: id, Kind: runlog.KindDeployment, Command: runlog.CommandPlan, Status: runlog.StatusClosed,
				Result: runlog.ResultFailed, CreatedAt: time.Now(),
			}
			if id == "interrupted" {
				h.Epoch = 1
			}
			_, err := w.engine.Runs.Log.CreateRun(t.Context(), h)
			w.must(err)
			if got, err := (&turn{Engine: w.engine}).refusalOf(t.Context(), &jobRecord{Run: id, Failure: failure}); got != want || err != nil {
				t.Errorf("the %s plan counts as the refusal %v, %v; want %v", id, got, err, want)
			}
		}
	})
}
