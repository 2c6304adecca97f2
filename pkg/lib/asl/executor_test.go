package asl_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

// code returns the code of an APIError, or "" for any other error.
func code(err error) string {
	var e *asl.APIError
	if !errors.As(err, &e) {
		return ""
	}
	return e.Code
}

// gate is a fake Lambda function that blocks until the test releases it.
type gate struct {
	entered, open chan struct{}
	// ended is true if the function's context had been cancelled by the time the function returned.
	ended atomic.Bool
}

func newGate() *gate { return &gate{entered: make(chan struct{}, 100), open: make(chan struct{})} }

func (g *gate) invoke(ctx context.Context, p []byte) ([]byte, error) {
	g.entered <- struct{}{}
	<-g.open
	g.ended.Store(ctx.Err() != nil)
	return p, nil
}

func TestStartIsIdempotentByName(t *testing.T) {
	g := newGate()
	e := newExecutor(t, functions{"f": g.invoke}, map[string]*asl.Machine{machineARN: mustLoad(t, invoking())})
	first := begin(t, e, machineARN, "x", `{"a": 1, "b": 2}`)
	again, err := e.Start(t.Context(), machineARN, "x", []byte(`{"b":2,"a":1}`))
	if err != nil || again.ARN != first.ARN || !again.StartedAt.Equal(first.StartedAt) {
		t.Errorf("same input while it runs: %+v, %v", again, err)
	}
	if _, err := e.Start(t.Context(), machineARN, "x", []byte(`{"a":2}`)); !asl.IsExecutionAlreadyExists(err) {
		t.Errorf("another input: %v", err)
	}
	close(g.open)
	if _, err := e.Wait(t.Context(), first.ARN); err != nil {
		t.Fatal(err)
	}
	if _, err := e.Start(t.Context(), machineARN, "x", []byte(`{"a":1,"b":2}`)); !asl.IsExecutionAlreadyExists(err) {
		t.Errorf("same input after the end: %v", err)
	}
	if n := len(g.entered); n != 1 {
		t.Errorf("%d executions ran", n)
	}
}

func TestConcurrentStartsCreateOneExecution(t *testing.T) {
	var calls atomic.Int32
	g := newGate()
	e := newExecutor(t, functions{"f": func(ctx context.Context, p []byte) ([]byte, error) { calls.Add(1); return g.invoke(ctx, p) }},
		map[string]*asl.Machine{machineARN: mustLoad(t, invoking())})
	var all sync.WaitGroup
	for range 20 {
		all.Go(func() {
			x, err := e.Start(context.Background(), machineARN, "x", nil)
			if err != nil {
				t.Error(err)
				return
			}
			<-g.entered
			g.entered <- struct{}{}
			if x, err = e.Describe(context.Background(), x.ARN); err != nil || x.Status != asl.StatusRunning {
				t.Errorf("got %s, %v; want RUNNING", summary(x), err)
			}
		})
	}
	all.Wait()
	close(g.open)
	if x, err := e.Wait(t.Context(), "arn:aws:states:eu-west-1:111122223333:execution:machine:x"); err != nil || summary(x) != "SUCCEEDED {}" || calls.Load() != 1 {
		t.Errorf("%s, %v after %d calls", summary(x), err, calls.Load())
	}
}

func TestStartRejectsInvalidRequests(t *testing.T) {
	e := newExecutor(t, nil, nil)
	for machine, want := range map[string]string{
		machineARN: asl.CodeStateMachineDoesNotExist, "machine": asl.CodeInvalidArn,
		"arn:aws:states:eu-west-1:111122223333:execution:machine:x": asl.CodeInvalidArn,
	} {
		if _, err := e.Start(t.Context(), machine, "x", nil); code(err) != want {
			t.Errorf("%s: got %v, want the code %s", machine, err, want)
		}
	}
	if _, err := e.Wait(t.Context(), machineARN); !errors.Is(err, asl.ErrNotFound) {
		t.Errorf("Wait: %v", err)
	}
	if _, err := e.Stop(t.Context(), machineARN, "", ""); !errors.Is(err, asl.ErrNotFound) {
		t.Errorf("Stop: %v", err)
	}
}

func TestAnExecutionOutlivesTheContextThatStartedIt(t *testing.T) {
	g := newGate()
	e := newExecutor(t, functions{"f": g.invoke}, map[string]*asl.Machine{machineARN: mustLoad(t, invoking())})
	ctx, cancel := context.WithCancel(t.Context())
	x, err := e.Start(ctx, machineARN, "x", nil)
	if err != nil {
		t.Fatal(err)
	}
	cancel()
	if _, err := e.Wait(ctx, x.ARN); !errors.Is(err, context.Canceled) {
		t.Errorf("Wait with an ended context: %v", err)
	}
	close(g.open)
	if x, err = e.Wait(t.Context(), x.ARN); err != nil || summary(x) != "SUCCEEDED {}" || g.ended.Load() {
		t.Errorf("got %s, %v; want SUCCEEDED {} without a cancelled function", summary(x), err)
	}
}

func TestStopLeavesTheFunctionAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGate()
		e := newExecutor(t, functions{"f": g.invoke}, map[string]*asl.Machine{machineARN: mustLoad(t, invoking(`"TimeoutSeconds":890`, `"Catch":[{"ErrorEquals":["States.ALL"],"Next":"Caught"}]`))})
		var reported []asl.Execution
		e.Ended = func(x asl.Execution) {
			reported = append(reported, x)
			if e.Carries(x.ARN) {
				t.Error("the execution counts as running while its end is reported")
			}
		}
		x := begin(t, e, machineARN, "x", "")
		<-g.entered
		x, err := e.Stop(t.Context(), x.ARN, "Slipway.Stopped", "asked to")
		if err != nil || summary(x) != "ABORTED Slipway.Stopped asked to" {
			t.Errorf("Stop: %s, %v", summary(x), err)
		}
		again, err := e.Stop(t.Context(), x.ARN, "other", "")
		if err != nil || summary(again) != summary(x) {
			t.Errorf("second Stop: %s, %v", summary(again), err)
		}
		if len(reported) != 1 || summary(reported[0]) != summary(x) {
			t.Errorf("told of %v", reported)
		}
		before := historyOf(t, e, x.ARN)
		close(g.open)
		synctest.Wait()
		if g.ended.Load() {
			t.Error("the function's context was cancelled")
		}
		if err := e.Close(); err != nil {
			t.Fatal(err)
		}
		after := historyOf(t, e, x.ARN)
		if last := after[len(after)-1]; len(after) != len(before) || last.Type != asl.ExecutionAborted || *last.ExecutionAborted != (asl.ErrorDetails{Error: "Slipway.Stopped", Cause: "asked to"}) || last.PreviousEventID != last.ID-1 {
			t.Errorf("history: %s", render(t, after))
		}
	})
}

func TestStopCutsAWaitAndARetryShort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for name, definition := range map[string]string{
			"a wait":          one(`{"Type":"Wait","Seconds":3600,"End":true}`),
			"a retry":         invoking(`"Retry":[{"ErrorEquals":["A"],"IntervalSeconds":3600}]`),
			"a wait in a Map": mapping(`"T":{"Type":"Wait","Seconds":3600,"End":true}`),
		} {
			e := newExecutor(t, functions{"f": fails("A", "")}, map[string]*asl.Machine{machineARN: mustLoad(t, definition)})
			e.Clock = clock.Real{}
			x := begin(t, e, machineARN, "x", items(1))
			synctest.Wait()
			if x, err := e.Stop(t.Context(), x.ARN, "", ""); err != nil || x.Status != asl.StatusAborted {
				t.Errorf("%s: got %s, %v; want ABORTED", name, summary(x), err)
			}
			events := historyOf(t, e, x.ARN)
			if last := events[len(events)-1]; last.Type != asl.ExecutionAborted {
				t.Errorf("%s ends with %s", name, last.Type)
			}
		}
	})
}

func TestWakeEndsAWaitState(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		twice := `{"StartAt":"A","States":{"A":{"Type":"Wait","Seconds":3600,"Next":"B"},"B":{"Type":"Wait","Seconds":60,"End":true}}}`
		e := newExecutor(t, nil, map[string]*asl.Machine{machineARN: mustLoad(t, twice)})
		e.Clock = clock.Real{}
		began := time.Now()
		x := begin(t, e, machineARN, "x", `{}`)
		synctest.Wait()
		e.Wake(x.ARN)
		e.Wake("arn:aws:states:us-east-1:000000000000:execution:machine:unknown")
		if x, err := e.Wait(t.Context(), x.ARN); err != nil || x.Status != asl.StatusSucceeded {
			t.Errorf("got %s, %v; want SUCCEEDED", summary(x), err)
		}
		if took := time.Since(began); took != time.Minute {
			t.Errorf("an hour's wait that was cut short and a minute took %v", took)
		}
	})
}

func TestWakeReachesTheExecutionThatAnExecutionWaitsFor(t *testing.T) {
	for name, pause := range map[string]time.Duration{"while it starts": 0, "while it waits": time.Second} {
		synctest.Test(t, func(t *testing.T) {
			e := newExecutor(t, nil, map[string]*asl.Machine{
				machineARN: mustLoad(t, startingChild("startExecution.sync:2", `,"Name":"c"`)),
				childARN:   mustLoad(t, `{"StartAt":"A","States":{"A":{"Type":"Wait","Seconds":60,"End":true}}}`),
			})
			e.Clock = clock.Real{}
			began := time.Now()
			x := begin(t, e, machineARN, "x", `{}`)
			time.Sleep(pause)

			e.Wake(x.ARN)

			if _, err := e.Wait(t.Context(), x.ARN); err != nil {
				t.Fatal(err)
			}
			if took := time.Since(began); took != pause {
				t.Errorf("%s: the execution has ended after %v, want %v", name, took, pause)
			}
		})
	}
}

func TestStoppingAnExecutionStopsTheOneItWaitsFor(t *testing.T) {
	g := newGate()
	e := newExecutor(t, functions{"f": g.invoke}, map[string]*asl.Machine{machineARN: mustLoad(t, startingChild("startExecution.sync:2", `,"Name":"c"`)), childARN: mustLoad(t, invoking())})
	defer close(g.open)
	x := begin(t, e, machineARN, "x", "")
	<-g.entered
	if x, err := e.Stop(t.Context(), x.ARN, "", ""); err != nil || x.Status != asl.StatusAborted {
		t.Errorf("parent: %s, %v", summary(x), err)
	}
	if child, err := e.Describe(t.Context(), "arn:aws:states:eu-west-1:111122223333:execution:child:c"); err != nil || child.Status != asl.StatusAborted {
		t.Errorf("child: %s, %v", summary(child), err)
	}
}

func TestAClosedExecutorLeavesItsExecutionsRunning(t *testing.T) {
	entered := make(chan struct{})
	e := newExecutor(t, functions{"f": func(ctx context.Context, _ []byte) ([]byte, error) {
		close(entered)
		<-ctx.Done()
		return nil, ctx.Err()
	}}, map[string]*asl.Machine{machineARN: mustLoad(t, invoking(`"Retry":[{"ErrorEquals":["States.ALL"]}]`))})
	e.Ended = func(x asl.Execution) { t.Errorf("told of the end: %s", summary(x)) }
	x := begin(t, e, machineARN, "x", "")
	<-entered
	if err := e.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := e.Wait(t.Context(), x.ARN); !errors.Is(err, asl.ErrClosed) {
		t.Errorf("Wait: %v", err)
	}
	if _, err := e.Start(t.Context(), machineARN, "y", nil); !errors.Is(err, asl.ErrClosed) {
		t.Errorf("Start: %v", err)
	}
	record, err := e.Describe(t.Context(), x.ARN)
	if err != nil || record.Status != asl.StatusRunning || record.Holder != "test" {
		t.Errorf("got %+v, %v; want RUNNING with the holder test", record, err)
	}
	if events := historyOf(t, e, x.ARN); events[len(events)-1].Type != asl.TaskStarted {
		t.Errorf("history: %s", render(t, events))
	}
}

// twoProcesses returns two executors that share a store.
func twoProcesses(t *testing.T, f asl.Functions, definition string) (first, second *asl.Executor) {
	first = newExecutor(t, f, map[string]*asl.Machine{machineARN: mustLoad(t, definition)})
	second = newExecutor(t, f, first.Machines)
	second.Store = first.Store
	second.Holder = "second"
	return first, second
}

func TestAnotherProcessCanStopAndWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		// The second executor stops the execution while the first executor is still in the first Lambda invocation. The execution's history
		// must have no events from the state that follows.
		g := newGate()
		first, second := twoProcesses(t, functions{"f": g.invoke}, `{"StartAt":"S","States":{"S":{"Type":"Task","Resource":"arn:aws:states:::lambda:invoke","Parameters":{"FunctionName":"f","Payload":{}},"Next":"S2"},"S2":{"Type":"Task","Resource":"arn:aws:states:::lambda:invoke","Parameters":{"FunctionName":"f","Payload":{}},"End":true}}}`)
		x := begin(t, first, machineARN, "x", "")
		<-g.entered
		waited := make(chan string)
		go func() {
			x, err := second.Wait(context.Background(), x.ARN)
			waited <- fmt.Sprint(summary(x), err)
		}()
		synctest.Wait()
		stopped, err := second.Stop(t.Context(), x.ARN, "E", "by another")
		if err != nil || summary(stopped) != "ABORTED E by another" {
			t.Errorf("Stop: %s, %v", summary(stopped), err)
		}
		if got := <-waited; got != "ABORTED E by another<nil>" {
			t.Errorf("the other process waited for %s", got)
		}
		close(g.open)
		if own, err := first.Wait(t.Context(), x.ARN); err != nil || summary(own) != "ABORTED E by another" {
			t.Errorf("Wait: %s, %v", summary(own), err)
		}
		events := historyOf(t, first, x.ARN)
		if last := events[len(events)-1]; len(events) != 5 || last.Type != asl.ExecutionAborted || last.PreviousEventID != 4 {
			t.Errorf("history: %s", render(t, events))
		}
	})
}

func TestTheExecutionOfAnotherProcessCanBeStopped(t *testing.T) {
	g := newGate()
	first, second := twoProcesses(t, functions{"f": g.invoke}, invoking())
	defer close(g.open)
	started, err := first.Start(t.Context(), machineARN, "a", nil)
	if err != nil {
		t.Fatal(err)
	}
	var reported []string
	second.Ended = func(x asl.Execution) { reported = append(reported, x.Name) }

	stopped, err := second.Stop(t.Context(), started.ARN, "Slipway.Dead", "its process is gone")
	if err != nil {
		t.Fatal(err)
	}

	if got, want := summary(stopped), "ABORTED Slipway.Dead its process is gone"; got != want {
		t.Errorf("the execution is %s, want %s", got, want)
	}
	if got := strings.Join(reported, " "); got != "a" {
		t.Errorf("the ends of %q were reported, want that of a", got)
	}
}

// brokenStore is a store that can be configured to fail on writes.
type brokenStore struct {
	asl.Store
	mu   sync.Mutex
	fail func(call string) (before, after bool)
}

var errBroken = errors.New("disk is on fire")

func (s *brokenStore) broken(call string, write func() error) error {
	s.mu.Lock()
	before, after := s.fail(call)
	s.mu.Unlock()
	if before {
		return errBroken
	}
	if err := write(); err != nil || !after {
		return err
	}
	return errBroken
}

func (s *brokenStore) AppendHistory(ctx context.Context, arn string, events []asl.Event) error {
	return s.broken("append", func() error { return s.Store.AppendHistory(ctx, arn, events) })
}

func (s *brokenStore) Finish(ctx context.Context, arn string, o asl.Outcome, last []asl.Event) (x asl.Execution, err error) {
	err = s.broken("finish", func() error { x, err = s.Store.Finish(ctx, arn, o, last); return err })
	return x, err
}

func TestAStoreThatFailsLosesNoEvent(t *testing.T) {
	for _, test := range []struct {
		name string
		fail func(n map[string]int, call string) (before, after bool)
	}{
		{"every other write fails", func(n map[string]int, call string) (bool, bool) { return n[call]%2 == 1, false }},
		{"every other write fails after it is done", func(n map[string]int, call string) (bool, bool) { return false, n[call]%2 == 1 }},
		{"history cannot be written before the end", func(_ map[string]int, call string) (bool, bool) { return call == "append", false }},
	} {
		t.Run(test.name, bubble(func(t *testing.T) {
			e := newExecutor(t, functions{"f": echo}, map[string]*asl.Machine{machineARN: mustLoad(t, mapping(invokeItem))})
			n := map[string]int{}
			e.Store = &brokenStore{Store: e.Store, fail: func(call string) (bool, bool) { n[call]++; return test.fail(n, call) }}
			x := outcome(t, e, machineARN, "x", items(50))
			events := historyOf(t, e, x.ARN)
			if x.Status != asl.StatusSucceeded || len(events) != 1+2+50*7+2+1 {
				t.Errorf("%s, %d events", summary(x), len(events))
			}
			chains(t, events)
		}))
	}
}

func TestAnEndThatCannotBeRecordedIsAnError(t *testing.T) {
	e := newExecutor(t, functions{"f": echo}, map[string]*asl.Machine{machineARN: mustLoad(t, invoking())})
	var works atomic.Bool
	e.Store = &brokenStore{Store: e.Store, fail: func(call string) (bool, bool) { return call == "finish" && !works.Load(), false }}
	c := newJumpingClock()
	e.Timeouts = c
	x := begin(t, e, machineARN, "x", "")
	if _, err := e.Wait(t.Context(), x.ARN); !errors.Is(err, errBroken) {
		t.Errorf("Wait: %v", err)
	}
	if got := len(c.sleeps()); got != 4 {
		t.Errorf("waited %d times between tries", got)
	}
	works.Store(true)
	if x, err := e.Stop(t.Context(), x.ARN, "E", ""); err != nil || summary(x) != "ABORTED E" {
		t.Errorf("Stop afterwards: %s, %v", summary(x), err)
	}
}

func TestAScaledClockDoesNotShortenTimeouts(t *testing.T) {
	e := &asl.Executor{
		Machines: map[string]*asl.Machine{machineARN: mustLoad(t, `{"StartAt":"W","States":{"W":{"Type":"Wait","Seconds":3600,"Next":"S"},"S":{"Type":"Task","Resource":"arn:aws:states:::lambda:invoke","Parameters":{"FunctionName":"f","Payload":{}},"TimeoutSeconds":890,"OutputPath":"$.Payload","End":true}}}`)},
		Store:    asl.NewMemoryStore(), Clock: clock.Scaled{},
		Functions: functions{"f": func(ctx context.Context, _ []byte) ([]byte, error) {
			// Sleep for the task's whole timeout, but on the sped-up clock. The task would time out if its timeout used that clock too.
			if err := (clock.Scaled{}).Sleep(ctx, 890*time.Second); err != nil {
				return nil, err
			}
			return []byte("1"), nil
		}},
	}
	if x := outcome(t, e, machineARN, "", ""); summary(x) != "SUCCEEDED 1" || len(x.Name) != 36 {
		t.Errorf("%s: got %s, want SUCCEEDED 1 and a UUID as the name", x.Name, summary(x))
	}
	if err := e.Close(); err != nil {
		t.Error(err)
	}
}
