package durable

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/slipway-cdk/slipway/internal/aws/awscall"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/order"
	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/run"
)

// Input is the payload of the function.
type Input struct {
	// Action is advance or park, which are about a rollout, or admit or sweep, which a control plane has.
	Action  string `json:"action"`
	Rollout string `json:"rollout,omitempty"`
	// Execution is the name of the one that asks. Turn counts its turns and those of its predecessors.
	Execution string `json:"execution,omitempty"`
	Turn      int    `json:"turn,omitempty"`
	// Token is that of the task that waits for news (park), Upload the key of a message (admit).
	Token  string `json:"token,omitempty"`
	Upload string `json:"upload,omitempty"`
}

// What the state machine is to do before the next turn.
const (
	kindAgain    = "AGAIN"    // nothing
	kindRun      = "RUN"      // carry the run RunID in the execution of that name
	kindWait     = "WAIT"     // wait for so many seconds, which a simulated AWS shortens
	kindPark     = "PARK"     // wait for news, and no longer than so many real seconds
	kindContinue = "CONTINUE" // go on in the execution of that name
	kindEnded    = "ENDED"
)

// step is the answer to advance. As an error it is what ends a turn in the middle of the program.
type step struct {
	Rollout   string `json:"rollout"`
	Turn      int    `json:"turn"`
	Kind      string `json:"kind"`
	Seconds   int    `json:"seconds,omitempty"`
	RunID     string `json:"runId,omitempty"`
	Execution string `json:"execution,omitempty"`
}

func (s *step) Error() string { return "the rollout waits: " + s.Kind }

const (
	// turnsOfOne is how many turns one execution has. With at most 15 events to a turn, retries aside, its history stays under 5,000.
	turnsOfOne = 250
	// longestPause bounds what news costs that has not arrived.
	longestPause = 15 * time.Minute
)

func pause(kind string, d time.Duration) *step {
	return &step{Kind: kind, Seconds: max(1, int(math.Ceil(min(d, longestPause).Seconds())))}
}

// Do does what a payload asks for.
func (e *Engine) Do(ctx context.Context, in Input) (any, error) {
	switch {
	case in.Action == "sweep":
		return struct{}{}, e.Sweep(ctx)
	case in.Action != "advance" && in.Action != "park" || !order.ValidID(in.Rollout):
		return nil, &run.HandlerError{Name: run.ErrorBadRequest, Err: errors.New("the payload has no action on a rollout")}
	case in.Action == "park":
		return struct{}{}, e.park(ctx, in)
	}
	c, _, err := read[carrier](ctx, e, openKey(in.Rollout))
	next := &step{Kind: kindEnded}
	switch {
	case err != nil || !c.is(in.Execution):
	case (in.Turn+1)%turnsOfOne == 0:
		next = &step{Kind: kindContinue, Execution: fmt.Sprintf("%s-%d", c.Execution, in.Turn+1)}
	default:
		next, err = e.advance(ctx, in.Rollout, c)
	}
	if err != nil {
		return nil, err
	}
	next.Rollout, next.Turn = in.Rollout, in.Turn+1
	return next, nil
}

// Handle makes a function of do: bytes in, bytes out, a failure as a *run.HandlerError.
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
	}
	return nil, &run.HandlerError{Name: run.ErrorUnavailable, Err: err}
}
