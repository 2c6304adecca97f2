package durable

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

// Input is the payload of the Lambda function that executes rollouts.
type Input struct {
	// Action is one of:
	//   - "advance": run one rollout until it has to wait
	//   - "park": store the task token of a rollout's execution that waits for an approval or a stop request
	//   - "admit": check and execute a message that a caller has uploaded (control plane only)
	//   - "start": start the rollout of an upload to an inbox (control plane only). Only the planner sends it, and no state machine.
	//   - "sweep": check the executions of all unfinished rollouts (control plane only)
	Action  string `json:"action"`
	Rollout string `json:"rollout,omitempty"`
	// Execution is the name of the calling state machine execution.
	Execution string `json:"execution,omitempty"`
	// Turn counts the "advance" requests so far. The count carries over when a new execution continues an earlier one.
	Turn int `json:"turn,omitempty"`
	// Token is the Step Functions task token. It is set for the "park" action.
	Token string `json:"token,omitempty"`
	// Upload is the S3 key of the message that a caller has uploaded. It is set for the "admit" action.
	Upload string `json:"upload,omitempty"`
	// RunID is the run of the upload to an inbox. It is set for the "start" action.
	RunID string `json:"runId,omitempty"`
}

// These are the values of step.Kind in the Lambda function's response. Each tells the Step Functions state machine what to do before it
// invokes the function again with the action "advance".
const (
	// kindAgain tells the state machine to invoke the function again immediately.
	kindAgain = "AGAIN"
	// kindRun tells the state machine to execute the run step.RunID, in an execution named step.Execution.
	kindRun = "RUN"
	// kindRuns tells the state machine to execute all runs in step.Runs in parallel.
	kindRuns = "RUNS"
	// kindWait tells the state machine to wait for step.Seconds. The wait is shortened if AWS is simulated.
	kindWait = "WAIT"
	// kindPark tells the state machine to wait for an approval decision or a stop request, for at most step.Seconds. This wait is not
	// shortened if AWS is simulated.
	kindPark = "PARK"
	// kindContinue tells the state machine to continue the rollout in a new execution, named step.Execution.
	kindContinue = "CONTINUE"
	// kindEnded tells the state machine to end the execution. It fails if step.Cause is set.
	kindEnded = "ENDED"
)

// step is the response to the "advance" action, and tells the state machine what to do next. It implements error so that a call that has
// to wait can return it to interrupt the rollout's program.
type step struct {
	Rollout string `json:"rollout"`
	Turn    int    `json:"turn"`
	Kind    string `json:"kind"`
	Seconds int    `json:"seconds,omitempty"`
	launch
	Runs []launch `json:"runs,omitempty"`
	// Result is the result of a rollout that has closed. Cause says why it is FAILED.
	Result string `json:"result,omitempty"`
	Cause  string `json:"cause,omitempty"`
}

// launch identifies a run to start and the state machine execution that will execute it.
type launch struct {
	RunID     string `json:"runId,omitempty"`
	Execution string `json:"execution,omitempty"`
}

func (s *step) Error() string { return "the rollout waits: " + s.Kind }

const (
	// turnsPerExecution is how many "advance" requests (turns) one Step Functions execution makes before a new execution continues the
	// rollout. This keeps the execution's history far below the limit of 25,000 events. One turn adds at most 15 events, not counting
	// retries, plus 10 for each run that it starts in parallel.
	turnsPerExecution = 250
	// maxWait is the longest single wait for a timer or a signal. It limits the delay if a wake-up is lost.
	maxWait = 15 * time.Minute
)

func pause(kind string, d time.Duration) *step {
	return &step{Kind: kind, Seconds: max(1, int(math.Ceil(min(d, maxWait).Seconds())))}
}

// Do performs the action that is specified in the payload.
func (e *Engine) Do(ctx context.Context, in Input) (any, error) {
	switch {
	case in.Action == "sweep":
		return struct{}{}, e.Sweep(ctx)
	case in.Action != "advance" && in.Action != "park" || !spec.ValidID(in.Rollout):
		return nil, &run.HandlerError{Name: run.ErrorBadRequest, Err: errors.New("the payload has no action on a rollout")}
	case in.Action == "park":
		return struct{}{}, e.park(ctx, in)
	}
	prefetched := e.Prefetch(ctx, in.Rollout)
	c, _, err := read[runner](ctx, e, openKey(in.Rollout))
	next := &step{Kind: kindEnded}
	switch {
	case err != nil:
	case c == nil: // The response to the last turn was lost, or a successor of this execution has closed the rollout.
		var j *replayLog
		if j, _, err = e.loadLog(ctx, in.Rollout); err == nil {
			next = e.ending(ctx, in.Rollout, j.Events)
		}
	case !c.is(in.Execution):
	case (in.Turn+1)%turnsPerExecution == 0:
		next = &step{Kind: kindContinue, launch: launch{Execution: fmt.Sprintf("%s-%d", c.Execution, in.Turn+1)}}
	default:
		next, err = e.advance(prefetched, in.Rollout, c)
	}
	if err != nil {
		return nil, err
	}
	next.Rollout = in.Rollout
	next.Turn = in.Turn + 1
	return next, nil
}

// Handle runs the given function as a Lambda handler. It decodes the payload, encodes the result and returns every error as a
// *run.HandlerError.
func Handle(ctx context.Context, payload []byte, do func(context.Context, Input) (any, error)) ([]byte, error) {
	var in Input
	if err := format.Unmarshal(payload, &in); err != nil {
		return nil, &run.HandlerError{Name: run.ErrorBadRequest, Err: fmt.Errorf("reading the payload: %w", err)}
	}
	out, err := do(ctx, in)
	switch _, named := errors.AsType[*run.HandlerError](err); {
	case err == nil:
		return format.Marshal(out)
	case named:
		return nil, err
	case awscall.Throttled(err):
		return nil, &run.HandlerError{Name: run.ErrorThrottled, Err: err}
	case format.IsRefused(err):
		return nil, &run.HandlerError{Name: run.ErrorUnreadable, Err: err}
	case awscall.Rejected(err):
		return nil, &run.HandlerError{Name: run.ErrorRejected, Err: err}
	}
	return nil, &run.HandlerError{Name: run.ErrorUnavailable, Err: err}
}
