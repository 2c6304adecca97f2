package asl

import "time"

// Machine is a loaded state machine. It is immutable and may run any number of executions at a time.
type Machine struct {
	// Comment is the Comment field of the definition.
	Comment string
	states  scope
	timeout time.Duration // 0 means no timeout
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
	next string // "" for a terminal state

	// Each of these paths is nil if the definition sets it to null. The state's input or output is then an empty object.
	inputPath, outputPath *path
	resultPath            *path // nil if ResultPath is null, in which case the result is discarded
	parameters            *template
	resultSelector        *template
	retriers              []retrier
	catchers              []catcher

	// Fields of a Task state.
	resource    resource
	timeout     time.Duration // 0 means no timeout
	timeoutPath *path

	// Fields of a Map state.
	itemsPath    path
	itemSelector *template
	concurrency  int
	processor    *scope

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
	// service and action appear in the task's history events, as the resourceType and resource fields.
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
	errors     []string
	resultPath *path // nil if ResultPath is null, in which case the error is discarded
	next       string
}

// inlineConcurrency is the maximum number of concurrent iterations of a Map in INLINE mode
// (https://docs.aws.amazon.com/step-functions/latest/dg/state-map-inline.html).
const inlineConcurrency = 40
