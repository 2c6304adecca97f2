package conformance

import (
	"context"
	"sync"

	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"
	"github.com/aws/smithy-go/middleware"
)

// Recorder records the calls that clients make. Add its Middleware to the APIOptions of their configuration.
type Recorder struct {
	// Lose, if set, lets a test inject errors. It is called before each request, with n counting from 1. If it returns an error, the caller
	// gets that error. If "sent" is true too, the service still executes the request, as if only the response were lost.
	Lose func(n int, operation string) (injected error, sent bool)

	// Heard, if set, is called after each call has ended.
	Heard func(WireCall)

	mu    sync.Mutex
	calls []WireCall
}

// WireCall is one API call that a Recorder has recorded.
type WireCall struct {
	Operation string // the API operation, such as "CreateQueue"
	// Sent is true if the service received the request.
	Sent bool
	// Err is the error that the SDK returned to the caller, which a test may have injected. Answer is the error that the service really
	// returned.
	Err, Answer error
}

// Calls returns the calls since the last Reset.
func (r *Recorder) Calls() []WireCall {
	r.mu.Lock()
	defer r.mu.Unlock()
	return append([]WireCall(nil), r.calls...)
}

// Reset forgets the calls.
func (r *Recorder) Reset() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.calls = nil
}

// Middleware adds the recorder to an AWS SDK client's middleware stack.
func (r *Recorder) Middleware(stack *middleware.Stack) error {
	return stack.Finalize.Add(middleware.FinalizeMiddlewareFunc("SlipwayRecorder", r.handle), middleware.After)
}

func (r *Recorder) handle(ctx context.Context, in middleware.FinalizeInput, next middleware.FinalizeHandler) (middleware.FinalizeOutput, middleware.Metadata, error) {
	operation := awsmiddleware.GetOperationName(ctx)
	r.mu.Lock()
	r.calls = append(r.calls, WireCall{Operation: operation})
	n := len(r.calls)
	lose := r.Lose
	r.mu.Unlock()
	var injected error
	sent := true
	if lose != nil {
		injected, sent = lose(n, operation)
	}
	var out middleware.FinalizeOutput
	var meta middleware.Metadata
	var err error
	if sent = sent || injected == nil; sent {
		if injected != nil {
			// Simulate a lost response: the service completes the request even if the caller's context is cancelled.
			ctx = context.WithoutCancel(ctx)
		}
		out, meta, err = next.HandleFinalize(ctx, in)
	}
	serviceErr := err
	if injected != nil {
		out = middleware.FinalizeOutput{}
		err = injected
	}
	call := WireCall{Operation: operation, Sent: sent, Err: err, Answer: serviceErr}
	if r.Heard != nil {
		r.Heard(call)
	}
	r.mu.Lock()
	if n <= len(r.calls) {
		r.calls[n-1] = call
	}
	r.mu.Unlock()
	return out, meta, err
}
