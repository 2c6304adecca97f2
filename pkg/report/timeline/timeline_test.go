package timeline

import (
	"context"
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// log is a fake run log with a single run, "r". It counts the events that are read.
type log struct {
	status runlog.Status
	events []runlog.Event
	read   int
}

func (l *log) Header(_ context.Context, id string) (runlog.Header, error) {
	if id != "r" {
		return runlog.Header{}, runlog.ErrNotFound
	}
	return runlog.Header{RunID: id, Status: l.status, FinishedAt: time.UnixMilli(99)}, nil
}

func (l *log) Events(_ context.Context, _, after string) (list []runlog.Event, err error) {
	for _, e := range l.events {
		if e.ID > after {
			list = append(list, e)
		}
	}
	l.read += len(list)
	return list, nil
}

func (l *log) emit(t *testing.T, c *Timeline, events ...runlog.Event) {
	t.Helper()
	l.events = append(l.events, events...)
	if err := c.Refresh(t.Context(), l); err != nil {
		t.Fatal(err)
	}
}

func event(wave int, id string, kind runlog.EventType, attempt int) runlog.Event {
	return runlog.Event{ID: runlog.EventID(wave, id, kind, attempt), Type: kind, Wave: wave, Attempt: attempt, LogicalID: id, Time: time.UnixMilli(int64(wave))}
}

func TestEventsMayComeInAnyOrder(t *testing.T) {
	sequence := []runlog.Event{event(1, "A", runlog.OpStarted, 1), event(2, "A", runlog.OpRetry, 1), event(5, "A", runlog.OpStarted, 2), event(9, "A", runlog.OpDone, 2)}
	rapid.Check(t, func(rt *rapid.T) {
		l := &log{status: runlog.StatusOpen}
		c := New("r")
		for _, e := range rapid.Permutation(sequence).Draw(rt, "order") {
			l.emit(t, c, e)
		}
		l.status = runlog.StatusClosed
		l.emit(t, c)
		if op := c.Runs[0].Op("A"); op.Status != Succeeded || op.Start != 1 || op.End != 9 || op.Attempt != 2 || len(c.Events) != len(sequence) {
			rt.Fatalf("%+v after %d events", op, len(c.Events))
		}
	})
}

func TestAClosedRunHasNoRunningOperations(t *testing.T) {
	planned := event(0, "run", runlog.Planned, 0)
	nested := event(1, "Begun", runlog.OpStarted, 1)
	planned.Outline = &runlog.Outline{Operations: []runlog.PlannedOp{{ID: "Never"}}}
	nested.ChildRun = "never made"
	l := &log{status: runlog.StatusClosed}
	c := New("r")
	l.emit(t, c, planned, nested, event(1, "Again", runlog.OpRetry, 1), event(1, "Again", runlog.OpStarted, 1))
	for id, want := range map[string]Status{"Never": Skipped, "Begun": Unfinished, "Again": Unfinished} {
		if got := c.Runs[0].Op(id).Status; got != want {
			t.Errorf("%s is %s, want %s", id, got, want)
		}
	}
	before := l.read
	l.emit(t, c)
	if !c.Finished() || l.read != before {
		t.Error("it is still being read")
	}
}

func TestAPollCostsNoMoreForALongRun(t *testing.T) {
	l := &log{status: runlog.StatusOpen}
	c := New("r")
	const waves = 1000
	for wave := 1; wave <= waves; wave++ {
		l.emit(t, c, event(wave, fmt.Sprint("R", wave), runlog.OpDone, 1))
	}
	if len(c.Events) != waves || l.read > waves*(perPoll+4) {
		t.Errorf("%d events were read to find %d", l.read, len(c.Events))
	}
}

func TestAnOperationHasTheMessageOfItsLastProgress(t *testing.T) {
	progress := func(n, message string) runlog.Event {
		e := event(1, "A", runlog.OpProgress, 1)
		e.ID += n
		e.Message = message
		return e
	}
	l := &log{status: runlog.StatusOpen}
	c := New("r")
	l.emit(t, c, progress("-1", "no task runs"), progress("-2", "one task runs"), event(1, "A", runlog.OpStarted, 1))
	if op := c.Runs[0].Op("A"); op.Status != Running || op.Message != "one task runs" {
		t.Errorf("the operation is %s with %q", op.Status, op.Message)
	}
	l.emit(t, c, event(2, "A", runlog.OpStarted, 2))
	if op := c.Runs[0].Op("A"); op.Message != "" {
		t.Errorf("the next attempt has the message %q", op.Message)
	}
}
