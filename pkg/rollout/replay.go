package rollout

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
)

// Record is a saved call from a rollout's Starlark code to its Host, with the call's result. A rollout resumes by replaying these.
type Record struct {
	Kind Kind `json:"kind"`
	// Input is a digest of the call's input. The input itself is not stored because it may contain a token.
	Input  string `json:"input"`
	Answer any    `json:"answer"`
}

// ErrChanged means that a rollout can't be resumed. When its Starlark code was run again, it made a different call than the recorded one.
var ErrChanged = errors.New("the program does not do what it did before")

// Waiting is the error that stops a replay when the program makes a call that has no recorded result yet. Call is that call.
type Waiting struct{ Call Call }

// Error implements error.
func (w *Waiting) Error() string {
	return fmt.Sprintf("call %d (%s) has no response yet", w.Call.Seq, w.Call.Kind)
}

// Replay is a Host that performs no calls. It responds to each call with the result that was recorded earlier, so that a rollout's Starlark
// code can run again up to the point where it stopped.
type Replay []Record

var _ Host = Replay(nil)

// Do implements Host.
func (r Replay) Do(_ context.Context, c Call) (any, error) {
	if c.Seq >= len(r) {
		return nil, &Waiting{Call: c}
	}
	actual, err := Answered(c, nil)
	if err != nil {
		return nil, err
	}
	if was := r[c.Seq]; was.Kind != actual.Kind || was.Input != actual.Input {
		return nil, fmt.Errorf("call %d is a %s and was a %s: %w", c.Seq, c.Kind, was.Kind, ErrChanged)
	}
	return r[c.Seq].Answer, nil
}

// Answered builds the Record that saves a call and its result, so that the call can be replayed when the rollout resumes.
func Answered(c Call, answer any) (Record, error) {
	input, err := format.Marshal(c.Input)
	if err != nil {
		return Record{}, fmt.Errorf("recording call %d: %w", c.Seq, err)
	}
	sum := sha256.Sum256(input)
	return Record{Kind: c.Kind, Input: hex.EncodeToString(sum[:]), Answer: answer}, nil
}
