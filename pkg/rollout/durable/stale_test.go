package durable

import (
	"errors"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// stateWith returns a state of the test's stack with topics of the given logical IDs.
func stateWith(ids ...string) *state.Record {
	rec := &state.Record{Version: state.SchemaVersion, StackName: contested.Name, Region: contested.Region, Resources: map[string]*state.Resource{}}
	for _, id := range ids {
		rec.Resources[id] = &state.Resource{PhysicalID: id, ResourceType: "AWS::SNS::Topic"}
	}
	return rec
}

// A run of an older rollout saves the state twice, so the sidecar describes both states as its work.
func TestAnotherToolThatReturnsToThePreviousStateMakesARolloutStale(t *testing.T) {
	for name, c := range map[string]struct {
		status runlog.Status
		// endsOnIt is true if the run's header has the ETag of the current state.
		endsOnIt, stale bool
	}{
		"the run has ended on its second state":        {status: runlog.StatusClosed, stale: true},
		"the run is about to write its second state":   {status: runlog.StatusOpen},
		"the run has ended before it could write that": {status: runlog.StatusClosed, endsOnIt: true},
	} {
		t.Run(name, func(t *testing.T) {
			runInVirtualTime(t, func(w *world) {
				ctx := w.t.Context()
				states := &state.Store{Objects: w.engine.Runs.Objects, Clock: w.engine.Runs.Clock}
				w.engine.Runs.States = states
				older := &spec.Order{ID: id, Start: spec.Start{Rank: "1"}}
				_, err := write(ctx, w.engine, orderKey(id), older, "")
				w.must(err)

				gen := state.Generation{RunID: "run", Account: contested.Account}
				first, err := states.SaveWithSidecar(ctx, state.Save{Record: stateWith("A"), Next: gen})
				w.must(err)
				second, err := states.SaveWithSidecar(ctx, state.Save{
					Record: stateWith("A", "B"), Next: gen, StateETag: first.StateETag, Was: first.Digest, Sidecar: first.Sidecar, SidecarETag: first.SidecarETag,
				})
				w.must(err)
				baseline, err := w.engine.baseline(ctx, []spec.Target{{Place: contested}})
				w.must(err)

				current, err := states.Save(ctx, stateWith("A"), second.StateETag)
				w.must(err)
				h := runlog.Header{
					RunID: "run", Root: "run", Kind: runlog.KindDeployment, Command: runlog.CommandDeploy, Status: c.status, CreatedAt: time.Now(),
					StateETag: second.StateETag, Audit: &runlog.Audit{Rollout: older.ID},
				}
				if c.endsOnIt {
					h.StateETag = current
				}
				_, err = w.engine.Runs.Log.CreateRun(ctx, h)
				w.must(err)

				newer := &spec.Order{ID: "newer", Start: spec.Start{Rank: "2", Baseline: baseline}}
				_, err = freshness{Engine: w.engine, order: newer, j: &replayLog{}}.check(ctx, contested, nil)
				w.must(unlessFailure(err))
				if _, stale := errors.AsType[*spec.Failure](err); stale != c.stale {
					w.t.Errorf("the check returns %v, want stale to be %t", err, c.stale)
				}
			})
		})
	}
}
