package bridge

import (
	"slices"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
)

// Invocation is the record of one function invocation.
type Invocation struct {
	Function  string `json:"function"`
	RequestID string `json:"requestId"`
	ErrorType string `json:"errorType,omitempty"`
	Cold      bool   `json:"cold,omitempty"`
	// InitMS and DurationMS are measured on the local machine, so they don't predict Lambda's timings.
	InitMS     float64 `json:"initMs,omitempty"`
	DurationMS float64 `json:"durationMs"`
	// Payload and Response are sizes in bytes.
	Payload  int `json:"payload"`
	Response int `json:"response"`
}

// Call describes one AWS request that a Lambda function has made.
type Call struct {
	Function string `json:"function"`
	// Service is the service's SigV4 signing name, such as "dynamodb".
	Service string `json:"service"`
	// Operation is the API operation, such as "PutItem". For REST services other than S3, it is the method and path.
	Operation string `json:"operation"`
	// Resource is the DynamoDB table, or the S3 bucket and key, that the call accesses.
	Resource string `json:"resource,omitempty"`
	Status   int    `json:"status"`
	// Sent and Received are the sizes of the bodies in bytes.
	Sent     int `json:"sent"`
	Received int `json:"received"`
	// Assumed is true if the function made the call with an assumed role instead of its own.
	Assumed bool `json:"assumed,omitempty"`
	// Needs lists the IAM permissions that the call requires, if it was made with the function's own credentials.
	Needs []iampolicy.Call `json:"needs,omitempty"`
	// Unread explains why the IAM permissions that the call requires could not be determined. It is empty if they are known.
	Unread string `json:"unread,omitempty"`
}

// callLog records invocations and calls in the order in which they end.
type callLog struct {
	mu                sync.Mutex
	invocations       []Invocation
	calls             []Call
	consistencyErrors int
}

func (k *callLog) recordInvocation(f Function, e Event, r Result) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.invocations = append(k.invocations, Invocation{
		Function: f.Name, RequestID: e.RequestID, ErrorType: r.ErrorType, Cold: r.Cold,
		InitMS: float64(r.Init.Microseconds()) / 1000, DurationMS: float64(r.Duration.Microseconds()) / 1000,
		Payload: len(e.Payload), Response: len(r.Payload),
	})
}

func (k *callLog) recordCall(c Call) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.calls = append(k.calls, c)
}

// countConsistencyError counts a call, from any caller, that failed because of simulated eventual consistency.
func (k *callLog) countConsistencyError() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.consistencyErrors++
}

// Book lists the Lambda invocations that a Bridge has run, and the AWS calls that the functions have made.
type Book struct {
	Invocations []Invocation `json:"invocations"`
	Calls       []Call       `json:"calls"`
	// Unheard counts the AWS calls that failed because of simulated eventual consistency. It includes calls made by the CLI.
	Unheard int `json:"unheard"`
}

// Book returns the Lambda invocations and the AWS calls that have finished since b was created, or since the last call to Forget.
func (b *Bridge) Book() Book {
	b.callLog.mu.Lock()
	defer b.callLog.mu.Unlock()
	return Book{Invocations: slices.Clone(b.callLog.invocations), Calls: slices.Clone(b.callLog.calls), Unheard: b.callLog.consistencyErrors}
}

// Forget clears the recorded invocations and calls.
func (b *Bridge) Forget() {
	b.callLog.mu.Lock()
	defer b.callLog.mu.Unlock()
	b.callLog.invocations = nil
	b.callLog.calls = nil
	b.callLog.consistencyErrors = 0
}
