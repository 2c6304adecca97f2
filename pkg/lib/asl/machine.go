package asl

import "time"

// Machine is a loaded state machine. It is immutable and may run any number of executions at a time.
type Machine struct {
	// Comment is the Comment field of the definition.
	Comment string
	states  scope
	timeout time.Duration // timeout is the TimeoutSeconds of the whole execution, or 0 if there is no limit.
}

// scope is a set of states that can transition to one another: either the machine's top-level states, or the states of a Map's item
// processor.
type scope struct {
	startAt string
	states  map[string]*state
}

// kind is a state's type.
type kind string

const (
	kindTask    kind = "Task"
	kindMap     kind = "Map"
	kindChoice  kind = "Choice"
	kindWait    kind = "Wait"
	kindPass    kind = "Pass"
	kindSucceed kind = "Succeed"
	kindFail    kind = "Fail"
)

// state is one state of a machine. Its kind determines which fields apply.
type state struct {
	name string
	kind kind
	next string // next is the name of the following state, or "" if this state ends the execution or the Map iteration.

	// Each of these paths is nil if the definition sets it to null. The state's input or output is then an empty object.
	inputPath, outputPath *path
	// resultPath says where the state's result is put in its input. It is nil if ResultPath is null, which discards the result.
	resultPath     *path
	parameters     *template
	resultSelector *template
	retriers       []retrier
	catchers       []catcher

	// Fields of a Task state.
	resource    resource
	timeout     time.Duration // timeout is the task's TimeoutSeconds, or 0 if the definition sets none.
	timeoutPath *path

	// Fields of a Map state.
	itemsPath    path
	itemSelector *template
	concurrency  int
	processor    *scope
	// concurrencyField is set by Machine.WithConcurrencyField.
	concurrencyField string

	// Fields of a Choice state.
	choices []choice
	// fallback is the state given in the Default field, or "" if there is none.
	fallback string

	// Fields of a Wait state.
	seconds     time.Duration
	secondsPath *path

	// Fields of a Pass state. The result field is used only if hasResult is true.
	result    any
	hasResult bool

	// Fields of a Fail state. errorPath, if set, is used instead of failError, and causePath instead of failCause.
	failError, failCause string
	errorPath, causePath *path
}

// resource describes the service integration that a Task state calls.
type resource struct {
	// service and action are the two parts of the task's Resource ARN, such as "lambda" and "invoke". History events show them as
	// resourceType and resource.
	service, action string
	// fields are the keys allowed in the task's Parameters. The value is true for a required key.
	fields map[string]bool
}

// retrier is one entry of Retry (https://states-language.net/spec.html#errors).
type retrier struct {
	errors      []string
	interval    time.Duration
	maxAttempts int
	backoff     float64
	maxDelay    time.Duration // 0 means no maximum
	fullJitter  bool
}

// catcher is one entry of Catch.
type catcher struct {
	errors []string
	// resultPath says where the caught error is put in the state's input. It is nil if ResultPath is null, which discards the error.
	resultPath *path
	next       string
}

// inlineConcurrency is the maximum number of concurrent iterations of a Map in INLINE mode
// (https://docs.aws.amazon.com/step-functions/latest/dg/state-map-inline.html).
const inlineConcurrency = 40
