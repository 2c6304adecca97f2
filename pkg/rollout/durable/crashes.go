package durable

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// maxCrashes is how many times a rollout retries a deploy, destroy or plan whose Lambda function crashed. Without the limit, work that
// always crashes the function would be retried forever.
const maxCrashes = 10

// crashErrors are the errors with which Lambda reports that a function's process has died or timed out. The state machine that executes a
// run retries the planner function only twice after these errors. The rollout then retries with a new run. An execution that a user has
// stopped does not count as a crash, and makes the rollout's step fail.
var crashErrors = []string{"Runtime.ExitError", "Runtime.OutOfMemory", "Sandbox.Timedout", "Lambda.Unknown"}

// crashed reports whether a Lambda function crash is the only reason that a run failed. The crash may have happened in the run itself or
// in the child run of a stack.
func (e *Engine) crashed(ctx context.Context, h runlog.Header) (bool, error) {
	if h.Result != runlog.ResultFailed {
		return false, nil
	}
	if name, _, _ := strings.Cut(h.Cause, ":"); slices.Contains(crashErrors, name) {
		return true, nil
	}
	children, err := e.childRuns(ctx, h.RunID)
	if err != nil {
		return false, err
	}
	crashed := false
	for _, child := range children {
		if child.Result == runlog.ResultFailed {
			if crashed, err = e.crashed(ctx, child); err != nil || !crashed {
				return false, err
			}
		}
	}
	return crashed, nil
}
