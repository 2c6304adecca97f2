package asl_test

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
)

const (
	machineARN = "arn:aws:states:eu-west-1:111122223333:stateMachine:machine"
	childARN   = "arn:aws:states:eu-west-1:111122223333:stateMachine:child"
)

var start = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// functions maps Lambda function names to a test's fake handlers.
type functions map[string]func(ctx context.Context, payload []byte) ([]byte, error)

func (f functions) Invoke(ctx context.Context, function string, payload []byte) ([]byte, error) {
	handler, ok := f[function]
	if !ok {
		return nil, fmt.Errorf("invoking %s: %w", function, asl.ErrFunctionNotFound)
	}
	return handler(ctx, payload)
}

// returns creates a handler that always gives the same response.
func returns(response string) func(context.Context, []byte) ([]byte, error) {
	return func(context.Context, []byte) ([]byte, error) { return []byte(response), nil }
}

func fails(kind, message string) func(context.Context, []byte) ([]byte, error) {
	return func(context.Context, []byte) ([]byte, error) {
		return nil, &asl.FunctionError{Type: kind, Message: message}
	}
}

// echo returns its payload.
func echo(_ context.Context, payload []byte) ([]byte, error) { return payload, nil }

// jumpingClock is a clock whose Sleep returns immediately. Each call advances the clock by the requested duration and records that
// duration.
type jumpingClock struct {
	*clocktest.Fake
	mu    sync.Mutex
	slept []time.Duration
}

func newJumpingClock() *jumpingClock {
	c := &jumpingClock{Fake: clocktest.NewFake(start)}
	c.AutoAdvance = true
	return c
}

func (c *jumpingClock) Sleep(ctx context.Context, d time.Duration) error {
	c.mu.Lock()
	c.slept = append(c.slept, d)
	c.mu.Unlock()
	return c.Fake.Sleep(ctx, d)
}

func (c *jumpingClock) sleeps() []time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return append([]time.Duration(nil), c.slept...)
}

func mustLoad(t testing.TB, definition string) *asl.Machine {
	t.Helper()
	m, err := asl.Load([]byte(definition), nil)
	if err != nil {
		t.Fatalf("Load: %v", err)
	}
	return m
}

// newExecutor returns an executor whose sleeps return immediately. Its timeouts use the real clock, so a test that needs a timeout to fire
// must run in a synctest bubble.
func newExecutor(t testing.TB, f asl.Functions, machines map[string]*asl.Machine) *asl.Executor {
	e := &asl.Executor{
		Machines: machines, Functions: f, Store: asl.NewMemoryStore(), Holder: "test",
		Clock: newJumpingClock(), Timeouts: clock.Real{}, Rand: rand.NewPCG(1, 2),
	}
	t.Cleanup(func() {
		if err := e.Close(); err != nil {
			t.Error(err)
		}
	})
	return e
}

// begin starts one execution.
func begin(t testing.TB, e *asl.Executor, machine, name, input string) asl.Execution {
	t.Helper()
	x, err := e.Start(t.Context(), machine, name, []byte(input))
	if err != nil {
		t.Fatalf("Start: %v", err)
	}
	return x
}

// outcome runs one execution to its end.
func outcome(t testing.TB, e *asl.Executor, machine, name, input string) asl.Execution {
	t.Helper()
	x, err := e.Wait(t.Context(), begin(t, e, machine, name, input).ARN)
	if err != nil {
		t.Fatalf("Wait: %v", err)
	}
	return x
}

// execute runs a definition with the given handlers.
func execute(t testing.TB, definition, input string, f functions) (asl.Execution, []asl.Event) {
	t.Helper()
	e := newExecutor(t, f, map[string]*asl.Machine{machineARN: mustLoad(t, definition)})
	x := outcome(t, e, machineARN, "x", input)
	return x, historyOf(t, e, x.ARN)
}

func historyOf(t testing.TB, e *asl.Executor, arn string) []asl.Event {
	t.Helper()
	events, err := e.Store.History(t.Context(), arn, 0)
	if err != nil {
		t.Fatal(err)
	}
	return events
}

// envelope matches the SDK metadata that Step Functions adds to a response. It also matches inside a JSON string, where quotes are escaped.
var envelope = regexp.MustCompile(`\\?"SdkHttpMetadata\\?":\{\\?"AllHttpHeaders\\?":\{[^}]*\},\\?"HttpHeaders\\?":\{[^}]*\},\\?"HttpStatusCode\\?":200\},\\?"SdkResponseMetadata\\?":\{[^}]*\},`)

var requestID = regexp.MustCompile(`Request ID: [0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-a[0-9a-f]{3}-[0-9a-f]{12}`)

// plain removes the SDK metadata and request IDs from s.
func plain(s string) string {
	return requestID.ReplaceAllString(envelope.ReplaceAllString(s, ""), "Request ID: ID")
}

// summary describes an execution's outcome in one line, without SDK metadata.
func summary(x asl.Execution) string {
	if x.Status == asl.StatusSucceeded {
		return plain("SUCCEEDED " + string(x.Output))
	}
	return plain(strings.TrimSpace(fmt.Sprintf("%s %s %s", x.Status, x.Error, x.Cause)))
}

// types returns the type of each event, in order.
func types(events []asl.Event) []string {
	var all []string
	for _, e := range events {
		all = append(all, string(e.Type))
	}
	return all
}

func count(events []asl.Event, kind asl.EventType) int {
	n := 0
	for _, e := range events {
		if e.Type == kind {
			n++
		}
	}
	return n
}

// render formats a history for a golden file, with one event and its details per line.
func render(t testing.TB, events []asl.Event) string {
	t.Helper()
	var b strings.Builder
	for _, e := range events {
		text, err := json.Marshal(e)
		if err != nil {
			t.Fatal(err)
		}
		var members map[string]any
		if err := json.Unmarshal(text, &members); err != nil {
			t.Fatal(err)
		}
		for _, shown := range []string{"id", "previousEventId", "timestamp", "type"} {
			delete(members, shown)
		}
		details := ""
		for _, d := range members {
			object := d.(map[string]any)
			delete(object, "inputDetails")
			delete(object, "outputDetails")
			text, err := format.Marshal(object)
			if err != nil {
				t.Fatal(err)
			}
			details += " " + string(text)
		}
		fmt.Fprintf(&b, "%3d < %-3d %s%s\n", e.ID, e.PreviousEventID, e.Type, details)
	}
	return plain(b.String())
}

// bubble runs a test in a synctest bubble, where time advances once all goroutines are blocked.
func bubble(test func(*testing.T)) func(*testing.T) {
	return func(t *testing.T) { synctest.Test(t, test) }
}

// one returns the definition of a state machine that has a single state, named S.
func one(state string) string { return `{"StartAt":"S","States":{"S":` + state + `}}` }
