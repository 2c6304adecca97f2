package command

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// earlyOutcomes prefetches each stack's result while the CLI is still reading the last events of a deployment. This saves a round trip to
// the control plane. It wraps the source of the events to learn the run ID of each stack. It wraps the Plane to learn when the deployment
// has ended.
type earlyOutcomes struct {
	plane.Plane
	views.RunSource
	stacks []*assembly.Stack

	mu   sync.Mutex
	runs map[string]bool

	reading sync.WaitGroup
	read    []views.Outcome
}

// newEarlyOutcomes returns an earlyOutcomes, which prefetches each stack's result. If the command uses a control plane, the earlyOutcomes
// also becomes follower's source of events. With --local and --direct there is nothing to prefetch, because the results are already in
// memory.
func newEarlyOutcomes(plane plane.Plane, stacks []*assembly.Stack, follower *views.Follower) *earlyOutcomes {
	e := &earlyOutcomes{Plane: plane, RunSource: follower.Log, stacks: stacks, runs: map[string]bool{}}
	if plane.Capabilities().Reports != nil {
		follower.Log = e
	}
	return e
}

// Events implements views.RunSource.
func (e *earlyOutcomes) Events(ctx context.Context, runID, after string) ([]runlog.Event, error) {
	events, err := e.RunSource.Events(ctx, runID, after)
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, event := range events {
		if event.ChildRun != "" {
			e.runs[event.ChildRun] = true
		}
	}
	return events, err
}

// Wait implements Plane. When the run ends, Wait starts to read each stack's result in the background. It must be called only once.
func (e *earlyOutcomes) Wait(ctx context.Context, runID string) (runlog.Header, error) {
	h, err := e.Plane.Wait(ctx, runID)
	if err != nil || h.Status != runlog.StatusClosed {
		return h, err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	runs := slices.Sorted(maps.Keys(e.runs))
	e.reading.Go(func() {
		// The error can be ignored, because the caller reads any missing outcomes again.
		e.read, _ = readOutcomes(context.WithoutCancel(ctx), e.Plane, e.stacks, runs, nil)
	})
	return h, nil
}

// result waits until the background reads have finished, and returns each stack's result by run ID. The map may be incomplete.
func (e *earlyOutcomes) result() map[string]views.Outcome {
	e.reading.Wait()
	byRun := map[string]views.Outcome{}
	for _, o := range e.read {
		byRun[o.Header.RunID] = o
	}
	return byRun
}
