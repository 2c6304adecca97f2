package bridge

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

// Limits of Lambda (https://docs.aws.amazon.com/lambda/latest/dg/gettingstarted-limits.html).
const (
	// initLimit is how long a new process may take to request its first event.
	initLimit = 10 * time.Second
	// maxPayload bounds the payload and the response of an invocation, in bytes.
	maxPayload = 6 << 20
	// defaultConcurrency is the default concurrency quota of an AWS account.
	defaultConcurrency = 1000
)

// The types of errors that come from Lambda itself rather than from the function.
const (
	ErrorTimeout    = "Sandbox.Timedout"
	ErrorExit       = "Runtime.ExitError"
	ErrorEntrypoint = "Runtime.InvalidEntrypoint"
	ErrorTooLarge   = "Function.ResponseSizeTooLarge"
)

// Options configures a Bridge.
type Options struct {
	// Dir is where code is unpacked. Required.
	Dir string
	// Endpoint returns the AWS endpoint for a function. If it is nil, the function's environment determines the endpoint.
	Endpoint func(function string) (string, error)
	// Clock is used to time invocations. nil means the real clock.
	Clock clock.Clock
	// Log receives the output of the processes, and may be nil. The last 4 KB of an invocation's output are also in its Result.
	Log io.Writer
	// Concurrency is the maximum number of concurrent invocations. 0 means Lambda's default quota of 1,000.
	Concurrency int
}

// Bridge runs Lambda functions as local processes. It is safe for concurrent use.
type Bridge struct {
	opts    Options
	clock   clock.Clock
	codes   codeCache
	callLog callLog
	kills   kills

	base    context.Context // cancelled when Bridge.Close is called
	closing context.CancelFunc
	work    sync.WaitGroup

	mu      sync.Mutex
	closed  bool
	running int
	pools   map[string]*pool // keyed by the function's ARN and version
	logs    sync.Mutex
}

// pool holds the idle processes of one function configuration. The most recently used process is last.
type pool struct {
	definition string
	idle       []*process
}

// New returns a Bridge, which runs Lambda functions as local processes. It has no functions yet.
func New(opts Options) *Bridge {
	b := &Bridge{opts: opts, clock: opts.Clock, codes: codeCache{dir: opts.Dir}, pools: map[string]*pool{}}
	if b.clock == nil {
		b.clock = clock.Real{}
	}
	b.opts.Concurrency = cmp.Or(b.opts.Concurrency, defaultConcurrency)
	b.base, b.closing = context.WithCancel(context.Background())
	return b
}

// AddCode unpacks a function's zip archive, which must contain a file named "bootstrap". It returns the archive's SHA-256 in hex.
func (b *Bridge) AddCode(archive []byte) (string, error) { return b.codes.add(archive) }

// Close kills every process and waits until they are gone. Invocations that were running fail.
func (b *Bridge) Close() error {
	b.mu.Lock()
	b.closed = true
	b.mu.Unlock()
	b.closing()
	b.work.Wait()
	return nil
}

// Event is one invocation's input.
type Event struct {
	// RequestID is generated if it is empty.
	RequestID string
	// Payload is JSON.
	Payload []byte
	// TraceID is X-Ray's trace header, if there is one.
	TraceID string
}

// Result is the outcome of an invocation.
type Result struct {
	RequestID string
	// Payload is the function's response or, where FunctionError is set, the error: {"errorType": …, "errorMessage": …}.
	Payload []byte
	// FunctionError is the value of the X-Amz-Function-Error header, which is "Unhandled" if the function failed.
	FunctionError string
	// ErrorType is the type of the error, if there is one.
	ErrorType string
	// Log is the last 4 KB of the process's output during the invocation.
	Log []byte
	// Duration is the time from the delivery of the event to the response.
	// Init is the time that a new process took to request its first event. It is set only after a cold start.
	Duration, Init time.Duration
	// Cold is true for a cold start.
	Cold bool
}

// The errors that prevent an invocation from starting.
var (
	// ErrThrottled reports that the concurrency limit has been reached.
	ErrThrottled = errors.New("rate exceeded")
	// ErrClosed reports that the bridge has been closed.
	ErrClosed = errors.New("the bridge is closed")
)

// Invoke runs a function once. A failure of the function is reported in the Result, not as an error. If ctx ends, the function keeps
// running, as in Lambda, and only its response is lost.
func (b *Bridge) Invoke(ctx context.Context, f Function, e Event) (Result, error) {
	dir, err := b.codes.path(f.Code)
	if err != nil {
		return Result{}, err
	}
	if e.RequestID == "" {
		e.RequestID = newID()
	}
	b.mu.Lock()
	switch {
	case b.closed:
		err = ErrClosed
	case b.running >= b.opts.Concurrency:
		err = ErrThrottled
	default:
		b.running++
		b.work.Add(1)
	}
	b.mu.Unlock()
	if err != nil {
		return Result{}, err
	}
	type answer struct {
		Result
		error
	}
	answers := make(chan answer, 1)
	go func() {
		defer b.work.Done()
		r, err := b.invoke(f, dir, e)
		b.mu.Lock()
		b.running--
		b.mu.Unlock()
		if err == nil {
			b.callLog.recordInvocation(f, e, r)
		}
		answers <- answer{r, err}
	}()
	select {
	case a := <-answers:
		return a.Result, a.error
	case <-ctx.Done():
		return Result{}, ctx.Err()
	}
}

// invoke finds a process for the function and delivers the event to that process.
func (b *Bridge) invoke(f Function, dir string, e Event) (Result, error) {
	for {
		p := b.take(f)
		if p == nil {
			return b.cold(f, dir, e)
		}
		// A process that died while idle never receives the event. In that case, try another process.
		if r, delivered := b.serve(p, e); delivered {
			return b.returnToPool(f, p, r)
		}
	}
}

// cold performs a cold start for the event. If the new process does not initialize in time, it is restarted, and the function's own
// timeout applies to the second attempt
// (https://docs.aws.amazon.com/lambda/latest/dg/lambda-runtime-environment.html#runtimes-lifecycle-ib).
func (b *Bridge) cold(f Function, dir string, e Event) (Result, error) {
	for _, limit := range []time.Duration{initLimit, f.timeout()} {
		p, failure := b.start(f, dir, e.RequestID)
		if failure == nil {
			failure = p.ready(b.base, limit, e.RequestID)
		}
		switch {
		case b.base.Err() != nil:
			return Result{}, ErrClosed
		case failure == nil:
			init := p.initTook
			r, delivered := b.serve(p, e)
			if !delivered {
				r = p.exitFailure(e.RequestID)
			}
			r.Init = init
			r.Cold = true
			return b.returnToPool(f, p, r)
		case failure.ErrorType == ErrorTimeout && limit == initLimit:
			continue
		}
		failure.Cold = true
		return *failure, nil
	}
	r := failed(e.RequestID, ErrorTimeout, fmt.Sprintf("Task timed out after %.2f seconds", f.timeout().Seconds()))
	r.Cold = true
	return r, nil
}

// returnToPool returns a process to its pool if it is still running.
func (b *Bridge) returnToPool(f Function, p *process, r Result) (Result, error) {
	if b.base.Err() != nil {
		return Result{}, ErrClosed
	}
	if !p.alive() {
		return r, nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if pool := b.pools[f.ARN+f.version()]; pool != nil && pool.definition == p.definition {
		pool.idle = append(pool.idle, p)
	} else {
		p.kill()
	}
	return r, nil
}

// take removes an idle process from the function's pool and returns it, or returns nil if there is none. If the function's configuration
// has changed, take first kills the idle processes.
func (b *Bridge) take(f Function) *process {
	key := f.ARN + f.version()
	definition := f.definition()
	b.mu.Lock()
	defer b.mu.Unlock()
	have := b.pools[key]
	if have == nil || have.definition != definition {
		if have != nil {
			for _, old := range have.idle {
				old.kill()
			}
		}
		have = &pool{definition: definition}
		b.pools[key] = have
	}
	for len(have.idle) > 0 {
		p := have.idle[len(have.idle)-1]
		have.idle = have.idle[:len(have.idle)-1]
		if p.alive() {
			return p
		}
	}
	return nil
}

// newID generates a request ID. Like Lambda's, it is a version 4 UUID.
func newID() string {
	var u [16]byte
	_, _ = rand.Read(u[:]) // crypto/rand.Read never returns an error
	u[6], u[8] = u[6]&0x0f|0x40, u[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", u[:4], u[4:6], u[6:8], u[8:10], u[10:])
}
