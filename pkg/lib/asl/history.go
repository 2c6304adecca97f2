package asl

import "time"

// EventType is the type of an event in an execution history. The values are listed at
// https://docs.aws.amazon.com/step-functions/latest/apireference/API_HistoryEvent.html.
type EventType string

// The types of event that the executor records.
const (
	ExecutionStarted   EventType = "ExecutionStarted"
	ExecutionSucceeded EventType = "ExecutionSucceeded"
	ExecutionFailed    EventType = "ExecutionFailed"
	ExecutionAborted   EventType = "ExecutionAborted"
	ExecutionTimedOut  EventType = "ExecutionTimedOut"

	TaskStateEntered EventType = "TaskStateEntered"
	TaskStateExited  EventType = "TaskStateExited"
	TaskStateAborted EventType = "TaskStateAborted"
	TaskScheduled    EventType = "TaskScheduled"
	TaskStarted      EventType = "TaskStarted"
	TaskSubmitted    EventType = "TaskSubmitted"
	TaskSucceeded    EventType = "TaskSucceeded"
	TaskFailed       EventType = "TaskFailed"
	TaskTimedOut     EventType = "TaskTimedOut"

	ChoiceStateEntered  EventType = "ChoiceStateEntered"
	ChoiceStateExited   EventType = "ChoiceStateExited"
	PassStateEntered    EventType = "PassStateEntered"
	PassStateExited     EventType = "PassStateExited"
	WaitStateEntered    EventType = "WaitStateEntered"
	WaitStateExited     EventType = "WaitStateExited"
	WaitStateAborted    EventType = "WaitStateAborted"
	SucceedStateEntered EventType = "SucceedStateEntered"
	SucceedStateExited  EventType = "SucceedStateExited"
	FailStateEntered    EventType = "FailStateEntered"

	MapStateEntered       EventType = "MapStateEntered"
	MapStateStarted       EventType = "MapStateStarted"
	MapStateSucceeded     EventType = "MapStateSucceeded"
	MapStateFailed        EventType = "MapStateFailed"
	MapStateAborted       EventType = "MapStateAborted"
	MapStateExited        EventType = "MapStateExited"
	MapIterationStarted   EventType = "MapIterationStarted"
	MapIterationSucceeded EventType = "MapIterationSucceeded"
	MapIterationFailed    EventType = "MapIterationFailed"
	MapIterationAborted   EventType = "MapIterationAborted"
)

// Event is one event of an execution's history. Its JSON matches a GetExecutionHistory response, except that the timestamp is RFC 3339. The
// type determines which details are set.
type Event struct {
	// ID is the event's position in the history. IDs start at 1 and have no gaps.
	ID int64 `json:"id"`
	// PreviousEventID is the ID of the event that led to this one. It is 0 for the first event.
	PreviousEventID int64     `json:"previousEventId"`
	Timestamp       time.Time `json:"timestamp"`
	Type            EventType `json:"type"`

	ExecutionStarted   *ExecutionStartedDetails   `json:"executionStartedEventDetails,omitempty"`
	ExecutionSucceeded *ExecutionSucceededDetails `json:"executionSucceededEventDetails,omitempty"`
	ExecutionFailed    *ErrorDetails              `json:"executionFailedEventDetails,omitempty"`
	ExecutionAborted   *ErrorDetails              `json:"executionAbortedEventDetails,omitempty"`
	ExecutionTimedOut  *ErrorDetails              `json:"executionTimedOutEventDetails,omitempty"`

	StateEntered *StateEnteredDetails `json:"stateEnteredEventDetails,omitempty"`
	StateExited  *StateExitedDetails  `json:"stateExitedEventDetails,omitempty"`

	TaskScheduled *TaskScheduledDetails `json:"taskScheduledEventDetails,omitempty"`
	TaskStarted   *TaskDetails          `json:"taskStartedEventDetails,omitempty"`
	TaskSubmitted *TaskOutputDetails    `json:"taskSubmittedEventDetails,omitempty"`
	TaskSucceeded *TaskOutputDetails    `json:"taskSucceededEventDetails,omitempty"`
	TaskFailed    *TaskErrorDetails     `json:"taskFailedEventDetails,omitempty"`
	TaskTimedOut  *TaskErrorDetails     `json:"taskTimedOutEventDetails,omitempty"`

	MapStateStarted       *MapStateStartedDetails `json:"mapStateStartedEventDetails,omitempty"`
	MapIterationStarted   *MapIterationDetails    `json:"mapIterationStartedEventDetails,omitempty"`
	MapIterationSucceeded *MapIterationDetails    `json:"mapIterationSucceededEventDetails,omitempty"`
	MapIterationFailed    *MapIterationDetails    `json:"mapIterationFailedEventDetails,omitempty"`
	MapIterationAborted   *MapIterationDetails    `json:"mapIterationAbortedEventDetails,omitempty"`
}

// DataDetails says whether an input or output in an event was truncated. This executor never truncates inputs or outputs.
type DataDetails struct {
	Truncated bool `json:"truncated"`
}

// ExecutionStartedDetails holds the details of an ExecutionStarted event. Input is JSON text.
type ExecutionStartedDetails struct {
	Input        string      `json:"input"`
	InputDetails DataDetails `json:"inputDetails"`
	RoleArn      string      `json:"roleArn,omitempty"`
}

// ExecutionSucceededDetails holds the details of an ExecutionSucceeded event. Output is JSON text.
type ExecutionSucceededDetails struct {
	Output        string      `json:"output"`
	OutputDetails DataDetails `json:"outputDetails"`
}

// ErrorDetails say why an execution ended without success.
type ErrorDetails struct {
	Error string `json:"error,omitempty"`
	Cause string `json:"cause,omitempty"`
}

// StateEnteredDetails holds the details of an event such as TaskStateEntered. Input is the state's JSON input before InputPath is applied.
type StateEnteredDetails struct {
	Name         string      `json:"name"`
	Input        string      `json:"input"`
	InputDetails DataDetails `json:"inputDetails"`
}

// StateExitedDetails holds the details of an event such as TaskStateExited. Output is the state's JSON output after OutputPath is applied.
type StateExitedDetails struct {
	Name          string      `json:"name"`
	Output        string      `json:"output"`
	OutputDetails DataDetails `json:"outputDetails"`
}

// TaskDetails identifies the service integration of a task. ResourceType is "lambda" or "states". Resource is "invoke", "startExecution"
// or "startExecution.sync:2".
type TaskDetails struct {
	ResourceType string `json:"resourceType"`
	Resource     string `json:"resource"`
}

// TaskScheduledDetails holds the details of a TaskScheduled event. Parameters is JSON text. TimeoutInSeconds is 0 if the state has no
// timeout.
type TaskScheduledDetails struct {
	TaskDetails
	Region           string `json:"region"`
	Parameters       string `json:"parameters"`
	TimeoutInSeconds int64  `json:"timeoutInSeconds,omitempty"`
}

// TaskOutputDetails holds the details of a TaskSubmitted or TaskSucceeded event. Output is JSON text.
type TaskOutputDetails struct {
	TaskDetails
	Output        string      `json:"output"`
	OutputDetails DataDetails `json:"outputDetails"`
}

// TaskErrorDetails holds the details of a TaskFailed or TaskTimedOut event.
type TaskErrorDetails struct {
	TaskDetails
	Error string `json:"error,omitempty"`
	Cause string `json:"cause,omitempty"`
}

// MapStateStartedDetails holds the details of a MapStateStarted event.
type MapStateStartedDetails struct {
	Length int `json:"length"`
}

// MapIterationDetails identifies an iteration of a Map state. Iterations are numbered from 0.
type MapIterationDetails struct {
	Name  string `json:"name"`
	Index int    `json:"index"`
}
