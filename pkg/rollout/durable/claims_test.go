package durable

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// claimant is an open rollout that is about to submit a deploy.
type claimant struct {
	*turn
	work  Work
	runID string
}

// newClaimant stores a rollout whose deploy has the stacks with the numbers from first up to, but not including, end.
func (w *world) newClaimant(rank string, supersede bool, first, end int) claimant {
	ctx := w.t.Context()
	order := &spec.Order{ID: rank, Start: spec.Start{Rank: rank, Version: rank}, Flow: map[string]any{"supersede": supersede}}
	_, err := write(ctx, w.engine, orderKey(rank), order, "")
	w.must(err)
	_, err = write(ctx, w.engine, openKey(rank), &runner{}, "")
	w.must(err)

	c := claimant{turn: &turn{Engine: w.engine, order: order}}
	c.runID = state.DeploymentRunID(c.now(), uint32(c.random()))
	c.work.Command = runlog.CommandDeploy
	c.work.Version = rank
	for n := first; n < end; n++ {
		c.work.Targets = append(c.work.Targets, spec.Target{Place: numberedStack(n)})
	}

	c.j, _, err = w.engine.loadLog(ctx, rank)
	w.must(err)
	c.j.Pending = &pendingCall{Since: c.now()}
	c.emit(eventlog.Event{Type: eventlog.RunStarted, Run: c.runID, Data: rollout.Data{Environment: "production"}})
	w.must(c.j.Save(ctx))
	return c
}

func numberedStack(n int) addrs.StackRef {
	return addrs.StackRef{Account: contested.Account, Region: contested.Region, Name: fmt.Sprint("S", n)}
}

func (w *world) claimFor(c claimant) error {
	_, err := c.claimAll(w.t.Context(), c.work, request.Request{RunID: c.runID}, make([]observed, len(c.work.Targets)))
	return err
}

// claimed counts the stacks of a claimant that have its claim.
func (w *world) claimed(c claimant) (n int) {
	records, err := w.engine.recordsOf(w.t.Context(), stackRefsOf(c.work.Targets))
	w.must(err)
	for _, r := range records {
		if r.Rollout == c.order.ID {
			n++
		}
	}
	return n
}

// delayObjects makes each request to the bucket take virtual time.
func (w *world) delayObjects(delay func() time.Duration) {
	w.engine.Runs.Objects = interpose(w.engine.Runs.Objects, func(intercept.Call) { time.Sleep(delay()) })
	w.engine.Runs.States = &state.Store{Objects: w.engine.Runs.Objects, Account: contested.Account}
}

func TestTheRoundTripsOfAStepDoNotGrowWithItsStacks(t *testing.T) {
	for name, do := range map[string]func(*world, claimant) error{
		"claiming": (*world).claimFor,
		"recording the result": func(w *world, c claimant) error {
			return c.recordResult(w.t.Context(), job{work: c.work}, &jobRecord{}, runlog.Header{RunID: c.runID, Result: runlog.ResultSucceeded})
		},
		"marking a version": func(w *world, c claimant) error {
			return c.updateRecords(w.t.Context(), stackRefsOf(c.work.Targets), func(*versions.Record) {})
		},
	} {
		trips := func(stacks int) (n time.Duration) {
			runInVirtualTime(t, func(w *world) {
				c := w.newClaimant("1", false, 0, stacks)
				w.delayObjects(func() time.Duration { return time.Second })

				began := time.Now()
				w.must(do(w, c))
				n = time.Since(began) / time.Second
			})
			return n
		}

		if few, many := trips(2), trips(30); many != few {
			t.Errorf("%s takes %d round trips for 30 stacks, and %d for 2", name, many, few)
		}
	}
}

func TestTheNewerOfTwoCompetingRolloutsGetsAllItsStacks(t *testing.T) {
	for _, c := range []struct {
		name      string
		supersede bool
		// newerFrom is the newer rollout's first stack. The older one begins at 0.
		newerFrom int
	}{
		{"with the same stacks", false, 0},
		{"with overlapping stacks", false, 3},
		{"with the same stacks, and supersede", true, 0},
		{"with overlapping stacks, and supersede", true, 3},
	} {
		for seed := range uint64(40) {
			runInVirtualTime(t, func(w *world) {
				older := w.newClaimant("1", c.supersede, 0, 8)
				newer := w.newClaimant("2", c.supersede, c.newerFrom, 8+c.newerFrom)

				var mu sync.Mutex
				random := rand.New(rand.NewPCG(seed, 0))
				w.delayObjects(func() time.Duration {
					mu.Lock()
					defer mu.Unlock()
					return time.Duration(1+random.IntN(100)) * time.Millisecond
				})

				var ofOlder, ofNewer error
				var both sync.WaitGroup
				both.Go(func() { ofOlder = w.claimFor(older) })
				both.Go(func() { ofNewer = w.claimFor(newer) })
				both.Wait()

				if unlessFailure(ofOlder) != nil {
					t.Fatalf("%s, seed %d: the older rollout gets %v, but must never wait for the newer one", c.name, seed, ofOlder)
				}

				if _, waits := errors.AsType[*step](ofNewer); waits && c.supersede {
					if n := w.claimed(newer); n > 0 && c.newerFrom == 0 {
						t.Errorf("%s, seed %d: the newer rollout waits with %d claims, which prevent a revert", c.name, seed, n)
					}
					if n := len(newer.j.Pending.Warnings); n != 1 {
						t.Errorf("%s, seed %d: the newer rollout has %d warnings of its wait, want 1", c.name, seed, n)
					}

					// The older rollout ends.
					w.must(w.engine.Runs.Objects.Delete(t.Context(), openKey(older.order.ID), objectstore.Condition{}))
					ofNewer = w.claimFor(newer)
				}

				w.must(ofNewer)
				if n := w.claimed(newer); n != 8 {
					t.Errorf("%s, seed %d: the newer rollout has %d of its 8 stacks", c.name, seed, n)
				}

				stop, err := older.supersededIn(t.Context(), older.work)
				w.must(err)
				if stop == nil {
					t.Errorf("%s, seed %d: the older rollout may start its run", c.name, seed)
				}
			})
		}
	}
}
