package asl

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"unicode/utf8"
)

// The predefined error names that the executor raises or matches
// (https://docs.aws.amazon.com/step-functions/latest/dg/concepts-error-handling.html).
const (
	errAll        = "States.ALL"
	errTaskFailed = "States.TaskFailed"
	errTimeout    = "States.Timeout"
	errRuntime    = "States.Runtime"
	errDataLimit  = "States.DataLimitExceeded"
	// errResultPath is the documented error for a ResultPath that can't be applied to the state's input. In practice, Step Functions raises
	// errConflict instead.
	errResultPath = "States.ResultPathMatchFailure"
	errConflict   = "States.ReferencePathConflict"
)

// The maximum lengths of an error's name and cause in a history and in a DescribeExecution response
// (https://docs.aws.amazon.com/step-functions/latest/apireference/API_ExecutionFailedEventDetails.html). Longer values are truncated and
// end with "...".
const (
	maxErrorName  = 256
	maxErrorCause = 32768
)

// cut truncates s to limit bytes without splitting a character.
func cut(s string, limit int) string {
	const end = "..."
	if len(s) <= limit {
		return s
	}
	n := limit - len(end)
	for n > 0 && !utf8.RuneStart(s[n]) {
		n--
	}
	return s[:n] + end
}

// failure is an error of a state or an execution. Retry and Catch rules are matched against it.
type failure struct {
	name, cause string
	// at is the ID of the history event that reports the failure, such as TaskFailed. It is 0 for States.Runtime, which has no event of its
	// own and appears only in ExecutionFailed.
	at int64
}

func (f *failure) Error() string { return f.name + ": " + f.cause }

// matches reports whether an ErrorEquals list matches the failure. States.Runtime never matches. States.DataLimitExceeded matches only if
// it is listed explicitly.
func (f *failure) matches(names []string) bool {
	if f.name == errRuntime {
		return false
	}
	return slices.ContainsFunc(names, func(name string) bool {
		switch name {
		case errAll:
			return f.name != errDataLimit
		case errTaskFailed:
			return f.name != errDataLimit && f.name != errTimeout
		}
		return name == f.name
	})
}

// FunctionError is the failure of a function that a task has invoked. Type becomes the error name that Retry
// and Catch see.
type FunctionError struct {
	// Type is the errorType field of Lambda's error response. If it is empty, the error name is Lambda.Unknown.
	Type string
	// Message is the errorMessage field of Lambda's error response.
	Message string
}

func (e *FunctionError) Error() string {
	if e.Message == "" {
		return e.Type
	}
	return e.Type + ": " + e.Message
}

// ErrFunctionNotFound is returned by Functions.Invoke if the function does not exist. The task then fails with
// Lambda.ResourceNotFoundException.
var ErrFunctionNotFound = errors.New("function not found")

// functionFailure converts an error from Invoke into the task's error name and cause. If the error is not a *FunctionError, its Go type
// becomes the error name, as in the Lambda runtime for Go.
func functionFailure(function string, err error) *failure {
	if errors.Is(err, ErrFunctionNotFound) {
		return &failure{name: "Lambda.ResourceNotFoundException", cause: "Function not found: " + function}
	}
	var f *FunctionError
	if !errors.As(err, &f) {
		f = &FunctionError{Type: typeName(err), Message: err.Error()}
	}
	if f.Type == "" {
		return unnamedFailure(f.Message)
	}
	cause, encodeErr := encode(struct {
		Message string `json:"errorMessage"`
		Type    string `json:"errorType"`
	}{f.Message, f.Type})
	if encodeErr != nil {
		cause = f.Message
	}
	return &failure{name: f.Type, cause: cause}
}

// unnamedFailure is the failure of a function whose error document has no errorType.
func unnamedFailure(message string) *failure {
	payload, err := encode(map[string]string{"errorMessage": message})
	if err != nil {
		payload = message
	}
	return &failure{name: "Lambda.Unknown", cause: "The cause could not be determined because Lambda did not return an error type. Returned payload: " + payload}
}

func typeName(v any) string {
	t := reflect.TypeOf(v)
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if t.Name() == "" {
		return t.String()
	}
	return t.Name()
}

// APIError is an error from StartExecution or another API call. It has the error code that Step Functions would return
// (https://docs.aws.amazon.com/step-functions/latest/apireference/API_StartExecution.html#API_StartExecution_Errors).
type APIError struct {
	// Code is one of the Code constants.
	Code    string
	Message string
}

func (e *APIError) Error() string { return fmt.Sprintf("%s: %s", e.Code, e.Message) }

// The codes of APIError.
const (
	CodeExecutionAlreadyExists   = "ExecutionAlreadyExists"
	CodeInvalidExecutionInput    = "InvalidExecutionInput"
	CodeInvalidName              = "InvalidName"
	CodeInvalidOutput            = "InvalidOutput"
	CodeTaskTimedOut             = "TaskTimedOut"
	CodeInvalidArn               = "InvalidArn"
	CodeStateMachineDoesNotExist = "StateMachineDoesNotExist"
	CodeValidation               = "ValidationException"
)

// IsExecutionAlreadyExists reports whether an execution failed to start because of a name conflict. A conflict occurs if the state machine
// has an execution with the same name that has either ended or has a different input.
func IsExecutionAlreadyExists(err error) bool {
	var e *APIError
	return errors.As(err, &e) && e.Code == CodeExecutionAlreadyExists
}

// An Executor can return these errors, in addition to APIError and the errors of its Store.
var (
	// ErrClosed says that the executor is closed.
	ErrClosed = errors.New("executor is closed")
)
