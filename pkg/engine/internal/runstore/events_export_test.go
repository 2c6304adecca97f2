package runstore

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

var failedAt = time.Date(2026, 11, 29, 21, 0, 0, 0, time.UTC)

func TestEventsAreConvertedToCdkdsFormat(t *testing.T) {
	var events []runlog.Event
	emit := func(op string, what runlog.EventType, fn func(*runlog.Event)) {
		ev := runlog.Event{
			ID: runlog.EventID(len(events), op, what, 1), Type: what, LogicalID: op, PhysicalID: "id", Time: failedAt.Add(time.Duration(len(events)) * time.Second),
			Action: "create", DurationMs: 7,
		}
		if fn != nil {
			fn(&ev)
		}
		events = append(events, ev)
	}
	emit("run", runlog.RunStarted, nil)
	emit("run", runlog.WaveStarted, nil) // cdkd has no such event
	emit("A", runlog.OpStarted, nil)
	emit("A", runlog.OpDone, nil)
	emit("B", runlog.OpFail, func(ev *runlog.Event) {
		ev.Error = &runlog.OpError{Kind: provider.KindInvalid, Code: "Code", Message: "bad", RequestID: "r"}
	})
	emit("C", runlog.OpSkip, func(ev *runlog.Event) { ev.Message = "why" })
	emit("run", runlog.RollbackStarted, nil)
	emit(operation.UndoID("A"), runlog.OpStarted, nil) // nor these two
	emit(operation.UndoID("A"), runlog.OpSkip, nil)
	emit(operation.UndoID("A"), runlog.OpDone, func(ev *runlog.Event) { ev.Action = "delete" })
	emit("run", runlog.RunFinished, func(ev *runlog.Event) {
		ev.Result, ev.Failure = runlog.ResultPartial, &runlog.Failure{Summary: "failed"}
		ev.Counts = &runlog.Counts{Created: 1, Updated: 2, Replaced: 3, Deleted: 4, Failed: 5, Skipped: 6}
	})
	emit("run", runlog.RunFinished, func(ev *runlog.Event) { ev.Result = runlog.ResultSucceeded })
	// The order in which the events are read does not matter.
	events[0], events[3] = events[3], events[0]

	type word struct {
		Type, Operation, Physical, Reason, Result, Error string
		Took                                             bool
		Counts                                           string
	}
	var got []word
	for _, d := range cdkdEvents(runlog.Header{Command: runlog.CommandDeploy, Stack: addrs.StackRef{Name: "App", Region: "eu-west-1"}}, events) {
		w := word{Type: d.EventType, Operation: d.Operation, Physical: d.PhysicalID, Reason: d.Reason, Result: d.Result, Took: d.DurationMs != nil}
		if d.Error != nil {
			w.Error = d.Error.Name + " " + d.Error.AWSErrorCode + " " + d.Error.Message
		}
		if c := d.Counts; c != nil {
			body, err := format.Marshal(c)
			if err != nil {
				t.Fatal(err)
			}
			w.Counts = string(body)
		}
		if d.StackName != "App" || (d.Region != "") != (d.Command != "") {
			t.Errorf("got %+v, want stack App, and a region exactly if there is a command", d)
		}
		got = append(got, w)
	}
	want := []word{
		{Type: "RUN_STARTED", Physical: "id"},
		{Type: "RESOURCE_STARTED", Operation: "CREATE", Physical: "id"},
		{Type: "RESOURCE_SUCCEEDED", Operation: "CREATE", Physical: "id", Took: true},
		{Type: "RESOURCE_FAILED", Operation: "CREATE", Physical: "id", Error: "Invalid Code bad"},
		{Type: "RESOURCE_SKIPPED", Operation: "CREATE", Physical: "id", Reason: "why"},
		{Type: "ROLLBACK_STARTED", Physical: "id"},
		{Type: "ROLLBACK_RESOURCE_SUCCEEDED", Operation: "DELETE", Took: true},
		{Type: "RUN_FINISHED", Physical: "id", Result: "FAILED", Error: "DeploymentError  failed", Took: true, Counts: `{"created":1,"updated":5,"deleted":4,"failed":5,"skipped":6}`},
		{Type: "RUN_FINISHED", Physical: "id", Result: "SUCCEEDED", Took: true},
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("events (-want +got):\n%s", d)
	}
}

func TestABackgroundExportOutlastsItsStepButNotTheDeadline(t *testing.T) {
	for delay, wantFiles := range map[time.Duration]int{time.Second: 2, time.Hour: 0} {
		synctest.Test(t, func(t *testing.T) {
			objects := &memory.Objects{}
			log := &memory.RunLog{}
			var export func()
			w := EventWriter{
				Log: log, States: stackstate.New(&state.Store{Objects: objects}, log), Logger: slog.New(slog.DiscardHandler),
				Background: func(do func()) { export = do },
			}
			h := runlog.Header{RunID: "run", Kind: runlog.KindStack, Stack: addrs.StackRef{Name: "App", Region: "eu-west-1"}, Result: runlog.ResultSucceeded}
			step, endStep := context.WithTimeout(t.Context(), time.Minute)
			w.Export(step, h, TerminalEvent(h))
			endStep()
			time.Sleep(delay)
			export()
			if got := objects.Bodies(""); len(got) != wantFiles {
				t.Errorf("an export that began after %v wrote %v, want %d files", delay, got, wantFiles)
			}
		})
	}
}
