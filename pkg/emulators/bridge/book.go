package bridge

import (
	"slices"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/iampolicy"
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

// Call is the record of an AWS request that a function has made.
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
	// Needs lists the IAM permissions that the call requires, if it was made with the function's own credentials. If the permissions could not
	// be determined, the Unread field gives the reason.
	Needs  []iampolicy.Call `json:"needs,omitempty"`
	Unread string           `json:"unread,omitempty"`
}

// book records invocations and calls in the order in which they end.
type book struct {
	mu          sync.Mutex
	invocations []Invocation
	calls       []Call
	unheard     int
}

func (k *book) invoked(f Function, e Event, r Result) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.invocations = append(k.invocations, Invocation{
		Function: f.Name, RequestID: e.RequestID, ErrorType: r.ErrorType, Cold: r.Cold,
		InitMS: float64(r.Init.Microseconds()) / 1000, DurationMS: float64(r.Duration.Microseconds()) / 1000,
		Payload: len(e.Payload), Response: len(r.Payload),
	})
}

func (k *book) called(c Call) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.calls = append(k.calls, c)
}

// refused counts a call, from any caller, that failed because of simulated eventual consistency.
func (k *book) refused() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.unheard++
}

// Book lists the invocations and AWS calls that a bridge has recorded.
type Book struct {
	Invocations []Invocation `json:"invocations"`
	Calls       []Call       `json:"calls"`
	// Unheard counts the AWS calls that failed because of simulated eventual consistency. It includes calls made by the CLI.
	Unheard int `json:"unheard"`
}

// Book returns the invocations and AWS calls that have finished since the bridge was created, or since the last call to Forget.
func (b *Bridge) Book() Book {
	b.book.mu.Lock()
	defer b.book.mu.Unlock()
	return Book{Invocations: slices.Clone(b.book.invocations), Calls: slices.Clone(b.book.calls), Unheard: b.book.unheard}
}

// Forget clears the recorded invocations and calls.
func (b *Bridge) Forget() {
	b.book.mu.Lock()
	defer b.book.mu.Unlock()
	b.book.invocations = nil
	b.book.calls = nil
	b.book.unheard = 0
}
