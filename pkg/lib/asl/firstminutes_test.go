package asl_test

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/statemachine"
)

// roleNotPropagatedMessage is an error that tasks can get in the first minutes after their role was created. IAM is eventually consistent.
const roleNotPropagatedMessage = "The principal states.amazonaws.com is not authorized to assume the provided role."

// planner is a fake of the Lambda function that tells the state machine what to do next. It fails for a while at the start of a test, and
// otherwise returns prepared responses.
type planner struct {
	clock  func() time.Time
	action string // action is the Action of the invocations that fail. "" means that all invocations fail.
	// name is the error type of the failures.
	name string
	// fail, if set, returns the error with which the fake Lambda function fails. It takes precedence over the error type in the name field.
	fail func() error
	// until is how long the failures last.
	until time.Duration

	mu        sync.Mutex
	calls     map[string]int
	responses map[string][]string
}

func (p *planner) Invoke(_ context.Context, _ string, payload []byte) ([]byte, error) {
	var in struct{ Action string }
	if err := json.Unmarshal(payload, &in); err != nil {
		return nil, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.calls[in.Action]++
	if (p.action == "" || p.action == in.Action) && p.clock().Before(start.Add(p.until)) {
		if p.fail != nil {
			return nil, p.fail()
		}
		return nil, &asl.FunctionError{Type: p.name, Message: roleNotPropagatedMessage}
	}
	if len(p.responses[in.Action]) == 0 {
		return []byte(`{}`), nil
	}
	answer := p.responses[in.Action][0]
	p.responses[in.Action] = p.responses[in.Action][1:]
	return []byte(answer), nil
}

// counts returns how many times the fake Lambda function was called with each action. It locks p.mu, because a second execution that
// recovers the failed run may still be calling the function.
func (p *planner) counts() map[string]int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return maps.Clone(p.calls)
}

// failingCreateStore is a store of executions whose Create method fails the first few times for one execution, and then succeeds.
type failingCreateStore struct {
	asl.Store
	// execution names the execution for which Create fails, and code is the error code of the failures.
	execution, code string

	mu sync.Mutex
	// times is how many times Create fails.
	times    int
	attempts int
}

func (s *failingCreateStore) Create(ctx context.Context, x asl.Execution, first []asl.Event) (asl.Execution, bool, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if x.Name == s.execution {
		if s.attempts++; s.attempts <= s.times {
			return asl.Execution{}, false, &asl.APIError{Code: s.code, Message: "Rate exceeded"}
		}
	}
	return s.Store.Create(ctx, x, first)
}

// runShipped executes the state machine that Slipway uses for real deploys. p fakes the Lambda functions that it invokes, and s, if not
// nil, stores the executions.
func runShipped(t *testing.T, p *planner, s *failingCreateStore, input string) asl.Execution {
	t.Helper()
	machines := map[string]*asl.Machine{}
	for arn, definition := range map[string][]byte{runARN: statemachine.Run, settleARN: statemachine.Settle} {
		m, err := asl.Load(definition, substitutions())
		if err != nil {
			t.Fatal(err)
		}
		machines[arn] = m
	}
	e := newExecutor(t, p, machines)
	p.clock = e.Clock.Now
	p.calls = map[string]int{}
	if s != nil {
		s.Store = e.Store
		e.Store = s
	}
	return outcome(t, e, runARN, "x-1", input)
}

const failedRun = `{"runId":"r-1","result":"FAILED"}`

const finished = `SUCCEEDED {"result":"SUCCEEDED"}`

func TestARunRetriesWhileItsNewRolePropagates(t *testing.T) {
	for _, test := range []struct {
		name, input, action string
		until               time.Duration
	}{
		{"an upload", `{"runId":"r-1","command":"deploy","upload":{"key":"k"}}`, "admit", 5 * time.Minute},
		{"a deploy", `{"runId":"r-1"}`, "open", 5 * time.Minute},
		{"a later wave", `{"runId":"r-1"}`, "next", 20 * time.Second},
		{"the end", `{"runId":"r-1"}`, "close", 20 * time.Second},
	} {
		for _, name := range []string{"States.TaskFailed", "Lambda.AWSLambdaException"} {
			p := &planner{action: test.action, name: name, until: test.until, responses: map[string][]string{
				"admit": {`{"kind":"OPEN","runId":"r-1"}`}, "open": {next}, "next": {done}, "close": {`{"result":"SUCCEEDED"}`},
			}}
			if x := runShipped(t, p, nil, test.input); summary(x) != finished {
				t.Errorf("%s, after a %s: %s, %v", test.name, name, summary(x), p.counts())
			}
		}
	}
}

func TestAPermanentErrorEndsTheRunImmediately(t *testing.T) {
	var none []int
	for what, fail := range map[string]func() error{
		"a request that is refused": func() error { return &asl.FunctionError{Type: "Slipway.BadRequest"} },
		"a fence":                   func() error { return &asl.FunctionError{Type: "Slipway.Fenced"} },
		"a lost lock":               func() error { return &asl.FunctionError{Type: "Slipway.LockLost"} },
		"a newer format":            func() error { return &asl.FunctionError{Type: "Slipway.Unreadable"} },
		"a panic":                   func() error { panic("at the disco") },
		"an index out of range":     func() error { return errors.New(strconv.Itoa(none[len(none)])) },
		"a nil pointer":             func() error { return errors.New((*planner)(nil).name) },
	} {
		p := &planner{action: "open", fail: fail, until: time.Hour}
		if x := runShipped(t, p, nil, `{"runId":"r-1"}`); !strings.Contains(x.Cause, `"errorType":"`+x.Error+`"`) || p.counts()["open"] != 1 {
			t.Errorf("%s: %s after %d calls", what, summary(x), p.counts()["open"])
		}
	}
}

func TestAPlannerThatDiesIsInvokedTwiceMore(t *testing.T) {
	for _, action := range []string{"open", "next", "close"} {
		for _, name := range []string{"Runtime.ExitError", "Runtime.OutOfMemory", "Sandbox.Timedout", "Lambda.Unknown"} {
			for until, survives := range map[time.Duration]bool{2 * time.Second: true, time.Hour: false} {
				p := &planner{action: action, name: name, until: until, responses: map[string][]string{
					"open": {next}, "next": {done}, "close": {`{"result":"SUCCEEDED"}`},
				}}
				if x := runShipped(t, p, nil, `{"runId":"r-1"}`); (summary(x) == finished) != survives || p.counts()[action] != 3 {
					t.Errorf("%s of %s for %s: %s, %v", name, action, until, summary(x), p.counts())
				}
			}
		}
	}
}

func TestAnExecutionThatCannotBeStartedYetIsStartedAgain(t *testing.T) {
	successor := []string{`{"kind":"CONTINUE","runId":"r-1","decision":7,"successor":"x-2"}`}
	child := []string{wave(1, `{"kind":"stack","op":"o-1","execution":"x-2","childRun":"r-2"}`), `{"kind":"REFUSED","runId":"r-2"}`}
	for name, open := range map[string][]string{"a successor": successor, "a stack's run": child} {
		for _, code := range []string{"AWSStepFunctions", "ExecutionLimitExceeded"} {
			p := &planner{responses: map[string][]string{"open": open, "next": {done}, "close": {`{"result":"SUCCEEDED"}`}}}
			s := &failingCreateStore{execution: "x-2", code: code, times: 5}
			if x := runShipped(t, p, s, `{"runId":"r-1"}`); summary(x) != finished || s.attempts != 6 || p.counts()["unstarted"] > 0 {
				t.Errorf("%s, %s: %s after %d starts, %v", name, code, summary(x), s.attempts, p.counts())
			}
		}
	}
}

func TestAPermanentStartErrorIsReportedImmediately(t *testing.T) {
	p := &planner{responses: map[string][]string{
		"open": {wave(1, `{"kind":"stack","op":"o-1","execution":"x-2","childRun":"r-2"}`)}, "next": {done}, "close": {failedRun}, "explain": {`{"cause":"failed"}`},
	}}
	s := &failingCreateStore{execution: "x-2", code: "StateMachineDeleting", times: 99}
	if x := runShipped(t, p, s, `{"runId":"r-1"}`); !strings.HasPrefix(summary(x), "FAILED Slipway.RunFailed") || s.attempts != 1 || p.counts()["unstarted"] != 1 {
		t.Errorf("%s after %d starts, %v", summary(x), s.attempts, p.counts())
	}
}
