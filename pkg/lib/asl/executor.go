package asl

import (
	"context"
	crand "crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"
	"unicode/utf8"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

// Functions invokes the Lambda functions of lambda:invoke tasks.
type Functions interface {
	// Invoke runs a function and returns its JSON response. It reports a failure of the function as a *FunctionError or
	// ErrFunctionNotFound. For any other error, the error's type becomes the error name, as in the Lambda runtime for Go. A panic is also a
	// failure.
	//
	// ctx has the task's deadline, on the executor's clock. It is also cancelled when the executor is closed, but not when the execution is
	// stopped. As with StopExecution, a running function continues and its response is discarded.
	Invoke(ctx context.Context, function string, payload []byte) ([]byte, error)
}

// Executor runs executions of state machines. Set its fields before the first call and do not change or copy it afterwards. It is safe for
// concurrent use.
type Executor struct {
	// Machines are the state machines by ARN. Required.
	Machines map[string]*Machine
	// Functions invokes the Lambda functions for Task states. Required.
	Functions Functions
	// Store keeps executions and histories. Required.
	Store Store
	// Clock provides the timestamps of events, and the delays of Wait states and retries. Required.
	Clock clock.Clock
	// Timeouts is the clock for TimeoutSeconds. It defaults to Clock, unless Clock is sped up (clock.Scaled). It then defaults to the real
	// clock, because the invoked functions don't run any faster and would time out too early.
	Timeouts clock.Clock
	// Rand is the source of jitter and of generated execution names. If it is nil, a randomly seeded source is used.
	Rand rand.Source
	// Holder identifies this process. It is stored with each execution, so that other processes can tell who runs the execution.
	Holder string
	// Ended, if set, is called whenever this executor observes the end of an execution. It corresponds to the event that Step Functions sends
	// to EventBridge. It is called after the outcome is stored and before Wait returns. The callback may call Start, and must not block for
	// long.
	Ended func(Execution)
	// Entering, if set, is called before an execution enters a state. The kind parameter is the state's Type, such as "Task". The execution
	// waits until the call returns. A benchmark can therefore sleep in the callback to simulate the latency of Step Functions.
	Entering func(ctx context.Context, execution, state, kind string)

	init    sync.Once
	base    context.Context // base is the parent of the executions' contexts. Close cancels it.
	closing context.CancelFunc
	timers  clock.Clock
	random  *rand.Rand
	work    sync.WaitGroup // counts the running executions and function invocations
	// tokens maps each task token to the channel on which its task waits for the result of SendTaskSuccess.
	tokens sync.Map

	// starting is locked while Start stores a new execution and adds it to the runs map.
	starting sync.Mutex
	mu       sync.Mutex
	closed   bool
	// runs holds this executor's executions by ARN. An execution stays in the map until its outcome is stored.
	runs map[string]*run
}

func (e *Executor) setup() {
	e.init.Do(func() {
		e.base, e.closing = context.WithCancel(context.Background())
		e.runs = map[string]*run{}
		e.timers = e.Timeouts
		if e.timers == nil {
			e.timers = e.Clock
			if _, scaled := e.Clock.(interface {
				Wall(time.Duration) time.Duration
			}); scaled {
				e.timers = clock.Real{}
			}
		}
		source := e.Rand
		if source == nil {
			var seed [32]byte
			crand.Read(seed[:]) // crypto/rand.Read never returns an error
			source = rand.NewChaCha8(seed)
		}
		e.random = rand.New(source)
	})
}

// Start starts an execution, as StartExecution does, and returns as soon as it is stored. The execution continues in this process even if
// ctx is cancelled. An empty name is replaced by a generated one, and an empty input by {}.
//
// If the machine already has a running execution with the same name and input, Start returns that execution, even if another process runs
// it. If the execution with that name has ended or has a different input, the error is an *APIError with CodeExecutionAlreadyExists. Other
// invalid requests also return an *APIError.
func (e *Executor) Start(ctx context.Context, machineARN, name string, input []byte) (Execution, error) {
	e.setup()
	a, err := parseMachineARN(machineARN)
	if err != nil {
		return Execution{}, err
	}
	machine := e.Machines[machineARN]
	if machine == nil {
		return Execution{}, &APIError{CodeStateMachineDoesNotExist, fmt.Sprintf("State Machine Does Not Exist: '%s'", machineARN)}
	}
	if name == "" {
		name = e.uuid()
	}
	if err := checkName(name); err != nil {
		return Execution{}, err
	}
	in, err := executionInput(input)
	if err != nil {
		return Execution{}, err
	}
	started := e.Clock.Now()
	record := Execution{
		ARN: a.execution(name), Machine: machineARN, Name: name, Status: StatusRunning,
		Input: json.RawMessage(in.text), StartedAt: started, Holder: e.Holder,
	}
	first := Event{ID: 1, Timestamp: started, Type: ExecutionStarted, ExecutionStarted: &ExecutionStartedDetails{Input: in.text}}

	// Serialize the calls to Start. If two calls start the same execution, the second call must find that execution in e.runs.
	e.starting.Lock()
	defer e.starting.Unlock()
	if !e.begin() {
		return Execution{}, ErrClosed
	}
	existing, created, err := e.Store.Create(ctx, record, []Event{first})
	if err != nil || !created {
		e.work.Done()
		if err != nil {
			return Execution{}, fmt.Errorf("recording the start of execution %s: %w", record.ARN, err)
		}
		return existing, alreadyExists(existing, in)
	}
	r := newRun(e, machine, a, record, in)
	e.mu.Lock()
	e.runs[record.ARN] = r
	e.mu.Unlock()
	go func() {
		defer e.work.Done()
		r.drive()
	}()
	return record, nil
}

// begin registers an execution so that Close will wait for it. It returns false if the executor is already closed.
func (e *Executor) begin() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return false
	}
	e.work.Add(1)
	return true
}

// executionInput parses the input of an execution. It rejects invalid JSON and input over the size limit, and treats empty input as {}.
func executionInput(input []byte) (doc, error) {
	if len(input) == 0 {
		input = []byte("{}")
	}
	v, err := decode(input)
	if err != nil {
		return doc{}, &APIError{CodeInvalidExecutionInput, "Invalid State Machine Execution Input: not JSON"}
	}
	in, err := newDoc(v)
	if err != nil {
		return doc{}, err
	}
	if len(input) > dataLimit || len(in.text) > dataLimit {
		return doc{}, &APIError{CodeInvalidExecutionInput, fmt.Sprintf("Invalid State Machine Execution Input: larger than %d bytes", dataLimit)}
	}
	return in, nil
}

// alreadyExists handles a StartExecution call whose name is taken. It returns nil if the existing execution is still running and has the
// same input. Otherwise it returns the error ExecutionAlreadyExists.
func alreadyExists(existing Execution, in doc) error {
	if existing.Status == StatusRunning {
		if v, err := decode(existing.Input); err == nil {
			if text, err := encode(v); err == nil && text == in.text {
				return nil
			}
		}
	}
	return &APIError{CodeExecutionAlreadyExists, fmt.Sprintf("Execution Already Exists: '%s'", existing.ARN)}
}

// uuid generates a version 4 UUID from the executor's random source.
func (e *Executor) uuid() string {
	e.mu.Lock()
	high := e.random.Uint64()
	low := e.random.Uint64()
	e.mu.Unlock()
	high = high&^0xf000 | 0x4000
	low = low&^(3<<62) | 2<<62
	return fmt.Sprintf("%08x-%04x-%04x-%04x-%012x", high>>32, high>>16&0xffff, high&0xffff, low>>48, low&0xffffffffffff)
}

// jitter returns a random fraction of d.
func (e *Executor) jitter(d time.Duration) time.Duration {
	e.mu.Lock()
	defer e.mu.Unlock()
	return time.Duration(e.random.Float64() * float64(d))
}

// pollInterval is the interval at which Wait polls an execution that is running in another process.
const pollInterval = time.Second

// Wait blocks until an execution has ended, and returns it. If ctx is done first, Wait returns ctx.Err(). If the executor is closed first,
// Wait returns ErrClosed, and the store still shows the execution as running.
func (e *Executor) Wait(ctx context.Context, arn string) (Execution, error) {
	e.setup()
	if r := e.local(arn); r != nil {
		select {
		case <-r.done:
			return r.final, r.err
		case <-ctx.Done():
			return Execution{}, ctx.Err()
		}
	}
	// Closing the executor must also stop the polling.
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(e.base, cancel)()
	for {
		x, err := e.Store.Get(ctx, arn)
		if err != nil || x.Status != StatusRunning {
			return x, err
		}
		if err := e.timers.Sleep(ctx, pollInterval); err != nil {
			if e.base.Err() != nil {
				return Execution{}, ErrClosed
			}
			return Execution{}, err
		}
	}
}

func (e *Executor) local(arn string) *run {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.runs[arn]
}

// Wake ends an execution's current Wait state early. If the execution is not waiting, its next Wait state ends early instead. Step
// Functions has no equivalent. Wake has no effect on an execution that another process runs.
//
// If the execution waits for one that it has started, Wake also wakes that one.
func (e *Executor) Wake(arn string) {
	e.setup()
	if r := e.local(arn); r != nil {
		select {
		case r.woken <- struct{}{}:
		default: // the channel is full, because an earlier Wake has not been consumed yet
		}
		r.passWakeOn()
	}
}

// Carries reports whether the execution is still running in this executor.
func (e *Executor) Carries(arn string) bool {
	e.setup()
	r := e.local(arn)
	if r == nil || r.ended.Load() {
		return false
	}
	select {
	case <-r.done:
		return false
	default:
		return true
	}
}

// Describe returns an execution's stored status, input and output, like DescribeExecution. It returns ErrNotFound for an unknown ARN.
func (e *Executor) Describe(ctx context.Context, arn string) (Execution, error) {
	return e.Store.Get(ctx, arn)
}

// Stop aborts an execution, even one that another process runs, and returns once StatusAborted is recorded. Function invocations in
// progress are allowed to finish, and their responses are discarded. An execution that has already ended is not changed. If errorName
// exceeds 256 characters or cause exceeds 32768, Stop returns an *APIError with CodeValidation.
func (e *Executor) Stop(ctx context.Context, arn, errorName, cause string) (Execution, error) {
	e.setup()
	if err := checkStop(errorName, cause); err != nil {
		return Execution{}, err
	}
	if r := e.local(arn); r != nil {
		r.stop(&stopped{StatusAborted, errorName, cause})
		select {
		case <-r.done:
		case <-ctx.Done():
			return Execution{}, ctx.Err()
		}
		if r.err == nil {
			return r.final, nil
		}
		// The execution has ended in this process, but its outcome could not be stored. The code below records it as aborted instead.
	}
	now := e.Clock.Now()
	o := Outcome{Status: StatusAborted, Error: errorName, Cause: cause, StoppedAt: now}
	x, err := e.Store.Finish(ctx, arn, o, []Event{{Timestamp: now, Type: ExecutionAborted, ExecutionAborted: &ErrorDetails{errorName, cause}}})
	if errors.Is(err, ErrNotRunning) {
		return x, nil
	}
	if err != nil {
		return Execution{}, fmt.Errorf("stopping execution %s: %w", arn, err)
	}
	e.report(x)
	return x, nil
}

// checkStop validates the error name and the cause as StopExecution does
// (https://docs.aws.amazon.com/step-functions/latest/apireference/API_StopExecution.html).
func checkStop(errorName, cause string) error {
	for _, given := range []struct {
		name, value string
		most        int
	}{{"error", errorName, maxErrorName}, {"cause", cause, maxErrorCause}} {
		if utf8.RuneCountInString(given.value) > given.most {
			return &APIError{CodeValidation, fmt.Sprintf("1 validation error detected: Value at '%s' failed to satisfy constraint: Member must have length less than or equal to %d", given.name, given.most)}
		}
	}
	return nil
}

func (e *Executor) report(x Execution) {
	if e.Ended != nil {
		e.Ended(x)
	}
}

// Close stops the executor and waits for all its goroutines. Unfinished executions keep StatusRunning and their Holder in the store, as
// after a crash. The contexts of running functions are cancelled, and blocked calls return ErrClosed.
func (e *Executor) Close() error {
	e.setup()
	e.mu.Lock()
	e.closed = true
	e.mu.Unlock()
	e.closing()
	e.work.Wait()
	return nil
}
