package asl

import (
	"context"
	"encoding/json"
	"errors"
	"time"
)

// Status is the state of an execution, in Step Functions' words
// (https://docs.aws.amazon.com/step-functions/latest/apireference/API_DescribeExecution.html).
type Status string

// The statuses of an execution. All but StatusRunning are final.
const (
	StatusRunning   Status = "RUNNING"
	StatusSucceeded Status = "SUCCEEDED"
	StatusFailed    Status = "FAILED"
	StatusTimedOut  Status = "TIMED_OUT"
	StatusAborted   Status = "ABORTED"
)

// Execution is the record of one execution.
type Execution struct {
	// ARN is arn:PARTITION:states:REGION:ACCOUNT:execution:MACHINE:NAME. It is unique in a store.
	ARN string `json:"executionArn"`
	// Machine is the ARN of the state machine; Name is unique within it and can never be reused.
	Machine string `json:"stateMachineArn"`
	Name    string `json:"name"`

	Status Status          `json:"status"`
	Input  json.RawMessage `json:"input"`
	// Output is set when Status is StatusSucceeded.
	Output json.RawMessage `json:"output,omitempty"`
	// Error and Cause are set when Status is StatusFailed, StatusTimedOut or StatusAborted. Both may be empty.
	Error string `json:"error,omitempty"`
	Cause string `json:"cause,omitempty"`

	StartedAt time.Time `json:"startDate"`
	// StoppedAt is zero while the execution runs.
	StoppedAt time.Time `json:"stopDate,omitzero"`

	// Holder identifies the process that runs the execution. If that process dies, the execution keeps StatusRunning and never finishes.
	// The creator of the Executor chooses the format of this name and decides how to detect a dead process.
	Holder string `json:"holder,omitempty"`
}

// Outcome is how an execution ended: a final status, and the output or the error and cause.
type Outcome struct {
	Status       Status
	Output       json.RawMessage
	Error, Cause string
	StoppedAt    time.Time
}

// Query selects executions. An empty field matches every execution.
type Query struct {
	Machine string
	Status  Status
	Holder  string
}

// Errors of a Store.
var (
	// ErrNotFound says that there is no such execution.
	ErrNotFound = errors.New("execution does not exist")
	// ErrNotRunning says that the execution has already ended, possibly because another process stopped it.
	ErrNotRunning = errors.New("execution is not running")
	// ErrHistoryGap says that events do not follow the last one that is recorded.
	ErrHistoryGap = errors.New("events do not continue the history")
)

// Store stores executions and their histories. A persistent store may omit histories, because no execution is resumed from one. It then
// ignores all events, and History returns none.
//
// Every method is atomic, and its effect is durable when it returns nil. Methods are safe for concurrent use, in a persistent store also
// by several processes. A call can be retried after any error other than ErrNotFound, ErrNotRunning and ErrHistoryGap. Inputs and outputs
// are stored byte for byte, and times with at least microsecond precision.
//
// The conformance suite is asltest.RunStore. Wrap a store without histories in asltest.Remember to run it.
type Store interface {
	// Create records a new execution, which is StatusRunning, together with the first events of its history.
	// Where the machine has an execution of that name already, running or not, nothing is written and the
	// existing one is returned with created = false.
	Create(ctx context.Context, e Execution, first []Event) (existing Execution, created bool, err error)

	// Finish atomically sets an execution's outcome and appends its last events, and returns the updated execution. An event with ID 0 gets
	// the next ID, and the preceding ID as its PreviousEventID, because the caller may not be the process that writes the history. Other
	// IDs must continue the history, as in AppendHistory. If the execution has already ended, Finish returns it unchanged with
	// ErrNotRunning.
	Finish(ctx context.Context, arn string, o Outcome, last []Event) (Execution, error)

	// Get returns an execution, or ErrNotFound.
	Get(ctx context.Context, arn string) (Execution, error)

	// AppendHistory adds events in order. It returns ErrHistoryGap unless their IDs continue the stored history without a gap. It returns
	// ErrNotRunning once the execution has ended, so that nothing follows the final event of a stopped execution.
	AppendHistory(ctx context.Context, arn string, events []Event) error

	// History returns the events of an execution with ids greater than after, in the order of their ids.
	History(ctx context.Context, arn string, after int64) ([]Event, error)

	// List returns the matching executions, newest first. Executions with the same start time are sorted by ARN.
	List(ctx context.Context, q Query) ([]Execution, error)
}
