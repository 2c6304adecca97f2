package asl

import (
	"context"
	"encoding/json"
	"errors"
	"time"
)

// Status is the status of an execution. The values are the same as in Step Functions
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

// Execution describes one execution of a state machine, like the response of DescribeExecution.
type Execution struct {
	// ARN is arn:PARTITION:states:REGION:ACCOUNT:execution:MACHINE:NAME. It is unique in a store.
	ARN string `json:"executionArn"`
	// Machine is the ARN of the state machine. Name is the execution's name, which is unique within the state machine and can never be reused.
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
	// This package does not interpret the value. The code that sets Executor.Holder is responsible for detecting dead processes.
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
	// ErrHistoryGap reports that the IDs of new events do not directly follow the ID of the last stored event.
	ErrHistoryGap = errors.New("events do not continue the history")
)

// Store stores executions and their histories. A persistent store may omit histories, because they are never used to resume an execution.
// Such a store ignores all events, and its History method returns no events.
//
// Every method is atomic, and its effect is durable once it returns a nil error. Methods are safe for concurrent use. A persistent store
// is also safe for use by several processes. A call can be retried after any error other than ErrNotFound, ErrNotRunning and
// ErrHistoryGap. Inputs and outputs are stored byte for byte. Times are stored with at least microsecond precision.
//
// The conformance suite is asltest.RunStore. To run the suite on a store that omits histories, wrap the store with asltest.Remember.
type Store interface {
	// Create stores a new execution with StatusRunning, together with the first events of its history. If the machine already has an execution
	// with that name, running or not, Create writes nothing. It then returns the existing execution with created = false.
	Create(ctx context.Context, e Execution, first []Event) (existing Execution, created bool, err error)

	// Finish atomically sets an execution's outcome and appends its last events. It returns the updated execution. The caller may leave event
	// IDs at 0, because another process may be writing the history. Such an event gets the next ID in sequence, and its PreviousEventID is set
	// to the preceding ID. Nonzero IDs must continue the history, as in AppendHistory. If the execution has already ended, Finish returns it
	// unchanged with ErrNotRunning.
	Finish(ctx context.Context, arn string, o Outcome, last []Event) (Execution, error)

	// Get returns an execution, or ErrNotFound.
	Get(ctx context.Context, arn string) (Execution, error)

	// AppendHistory adds events in order. It returns ErrHistoryGap unless their IDs continue the stored history without a gap. It returns
	// ErrNotRunning once the execution has ended, so that nothing follows the final event of a stopped execution.
	AppendHistory(ctx context.Context, arn string, events []Event) error

	// History returns the events of an execution that follow the given event ID, sorted by ID.
	History(ctx context.Context, arn string, after int64) ([]Event, error)

	// List returns the matching executions, newest first. Executions with the same start time are sorted by ARN.
	List(ctx context.Context, q Query) ([]Execution, error)
}
