package command

import (
	"context"
	"slices"
	"sync/atomic"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// handoverCall is the task of one stack among several. after has the indexes of the earlier calls that must end before it begins.
type handoverCall struct {
	taskCall
	after []int
}

// handoverResult is the end of a handoverCall.
type handoverResult struct {
	taskOutcome[tasks.EditReport]
	stacks []*assembly.Stack
	err    error
}

func (r handoverResult) stops() bool {
	return r.err != nil || r.interrupted || r.Header.Result == runlog.ResultFailed
}

// runAll runs the calls concurrently, as far as their order allows. goOn is called, also concurrently, at the end of each. Once it has
// returned false, no further call begins. runAll returns the results of those that have begun, in the order of the calls.
func (h appHandover) runAll(ctx context.Context, calls []handoverCall, goOn func(handoverResult) bool) []handoverResult {
	indexes := make([]int, len(calls))
	ended := make([]chan struct{}, len(calls))
	for i := range calls {
		indexes[i] = i
		ended[i] = make(chan struct{})
	}

	var stopped atomic.Bool
	running := make(chan struct{}, tasks.ConcurrentMigrations)
	submitting := make(chan struct{}, tasks.ConcurrentMigrations)
	if h.plane.Capabilities().Reports != nil {
		submitting = make(chan struct{}, 1) // Each submission to a control plane uploads the app's templates.
	}

	// Map begins the calls in their order, so none waits for a call that has no room.
	results, _ := parallel.Map(indexes, func(i int) (r handoverResult, _ error) { // The results have the errors.
		defer close(ended[i])
		for _, earlier := range calls[i].after {
			<-ended[earlier]
		}
		running <- struct{}{}
		defer func() { <-running }()

		submitting <- struct{}{}
		if stopped.Load() {
			<-submitting
			return r, nil
		}
		runID, err := h.submitTask(ctx, calls[i].taskCall)
		<-submitting

		r = handoverResult{stacks: calls[i].stacks, err: err}
		if err == nil {
			r.taskOutcome, r.err = awaitTask[tasks.EditReport](ctx, h.backend, calls[i].taskCall, runID)
		}
		if !goOn(r) {
			stopped.Store(true)
		}
		return r, nil
	})
	return slices.DeleteFunc(results, func(r handoverResult) bool { return r.stacks == nil })
}
