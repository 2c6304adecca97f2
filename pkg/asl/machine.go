package asl

import "time"

// Machine is a loaded state machine. It is immutable and may run any number of executions at a time.
type Machine struct {
	// Comment is the Comment field of the definition.
	Comment string
	states  scope
	timeout time.Duration // 0: none
}

// scope is a set of states that refer to one another: the machine's, or those of a Map's item processor.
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

	inputPath, outputPath *path // nil means null, which yields an empty object
	resultPath            *path // nil means null, which discards the result
	parameters            *template
	resultSelector        *template
	retriers              []retrier
	catchers              []catcher

	// Task
	resource    resource
	timeout     time.Duration // 0: none
	timeoutPath *path

	// Map
	itemsPath    path
	itemSelector *template
	concurrency  int
	processor    *scope

	// Choice
	choices []choice
	// fallback is the Default; "" for none.
	fallback string

	// Wait
	seconds     time.Duration
	secondsPath *path

	// Pass: result is used where hasResult is set.
	result    any
	hasResult bool

	// Fail: a path, if set, overrides the corresponding text.
	failError, failCause string
	errorPath, causePath *path
}

// resource is what a task calls.
type resource struct {
	// service and action are the resourceType and resource of the task's events.
	service, action string
	// fields are the keys that its Parameters may have. The value is true for a required key.
	fields map[string]bool
}

// retrier is one entry of Retry (https://states-language.net/spec.html#errors).
type retrier struct {
	errors      []string
	interval    time.Duration
	maxAttempts int
	backoff     float64
	maxDelay    time.Duration // 0: none
	fullJitter  bool
}

// catcher is one entry of Catch.
type catcher struct {
	errors     []string
	resultPath *path // nil means null, which discards the error
	next       string
}

// inlineConcurrency is the maximum number of concurrent iterations of a Map in INLINE mode
// (https://docs.aws.amazon.com/step-functions/latest/dg/state-map-inline.html).
const inlineConcurrency = 40
