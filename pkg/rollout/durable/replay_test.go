package durable

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/isolated"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/localdb"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/sqlitestore"
)

func TestT84ADuplicatedCompletionIsIgnored(t *testing.T) {
	runInVirtualTime(t, func(w *world) {
		w.twice = true
		w.driver("for n in range(3):", " print(n)", " gl_run('f', {'n': n})", " sleep(time.second)")
		w.begin(own)
		w.ends("SUCCEEDED", "")
		w.reported("step_started step_succeeded rollout_succeeded")
		_, events := w.timeline()
		printed := slices.DeleteFunc(events, func(e eventlog.Event) bool { return e.Type != eventlog.Printed })
		if got := fmt.Sprint(w.calls); got != `[{"n":0} {"n":1} {"n":2}]` || len(printed) != 3 {
			t.Errorf("the calls are %s, and printed is %v", got, printed)
		}
	})
}

func TestT86AnAbortedExecutionIsClosedOut(t *testing.T) {
	runInVirtualTime(t, func(w *world) {
		w.driver("return report(['web'], lambda _: sleep(time.hour))")
		w.begin(stage("staging", own), own)
		synctest.Wait()
		_, err := w.executor.Stop(w.t.Context(), w.executions(asl.StatusRunning)[0].ARN, "", "")
		w.must(errors.Join(err, w.engine.Sweep(w.t.Context())))
		if s := w.ends("aborted", "ABORTED"); s.Failure.Path() != "steps[0].steps[0]" {
			t.Errorf("the failure is at %s", s.Failure.Path())
		}
		w.reported("stage_started step_started service_started service_failed step_failed stage_failed")
	})
}

func TestAFailingDriverIsReportedWithItsSourceLocation(t *testing.T) {
	for line, want := range map[string][2]string{
		"fail('no')":                          {"program_failed", "own.star:3:7: fail: no"},
		"_own(1, 2, 3, 4, 5)":                 {"program_failed", "own.star:2:3: function _own called recursively"},
		"for _ in range(1000000000): pass":    {"program_too_long", "own.star:3:"},
		"['x' * 9000000 for _ in range(999)]": {"program_too_large", "256 MiB of memory; its last recorded call was at own.star:2:9"},
		"gl_run('f', {'a': 'x' * 9000000})":   {"program_too_large", "own.star:3:9: a call has more"},
		"gl_run('g', {})":                     {"function_not_allowed", "--function g="},
		"gather(get_object(1, 2, 3, 4, 5))":   {"function_not_allowed", "--function get_object="},
	} {
		t.Run(line, func(t *testing.T) { driverFails(t, line, want[0], want[1]) })
	}
}

// driverFails runs a driver that contains the given line of code in a separate process. It checks that the rollout fails with the given
// reason, and with a message that contains the given text.
func driverFails(t *testing.T, line, reason, message string) {
	w := newWorld(t)
	w.engine.Program = isolated.Run
	w.driver("gl_run('f', {})", line)
	w.begin(stage("staging", own))
	w.ends(reason, message)
	w.reported("stage_started step_started step_failed stage_failed")
}

func TestARolloutHaltsIfItsReplayDiffers(t *testing.T) {
	for reason, change := range map[string]func(*world){
		"program_changed": func(w *world) { w.driver("pass") },
		"nondeterminism":  func(w *world) { w.order.VersionSet = "2" },
	} {
		runInVirtualTime(t, func(w *world) {
			w.driver("gl_run('f', {'v': version_set})")
			w.begin(own, wait("60"), own)
			synctest.Wait()
			change(w)
			body, _ := spec.Documents.Encode(w.order)
			_, err := w.engine.Runs.Objects.Put(w.t.Context(), orderKey(id), body, objectstore.Condition{})
			w.must(err)
			w.ends(reason, "program")
			w.reported("step_started step_succeeded step_started step_failed")
		})
	}
}

func TestAFunctionWhoseResponseIsLostIsRetriedOnlyIfIdempotent(t *testing.T) {
	for calls, end := range map[int]string{1: "outcome_unknown", 2: "SUCCEEDED"} {
		runInVirtualTime(t, func(w *world) {
			// cut simulates an S3 outage while it is true. The outage begins during the function call, and lasts until the rollout next
			// advances.
			var cut atomic.Bool
			objects := w.engine.Runs.Objects
			w.engine.Runs.Objects = intercept.Objects(func(c intercept.Call, do func(objectstore.Store) error) error {
				if cut.CompareAndSwap(true, c.Writes) {
					return errors.New("cut off")
				}
				return do(objects)
			})
			w.function = func(string) (string, error) { cut.Store(len(w.calls) == 1); return "fine", nil }
			w.begin(fmt.Sprintf(`{"type":"com.slipway.steps.smoke","function":"f","repeatable":%t}`, calls == 2))
			w.ends(end, "not repeatable")
			if len(w.calls) != calls {
				t.Errorf("it was called %d times, want %d", len(w.calls), calls)
			}
		})
	}
}

func TestAForeignExecutionCannotAdvanceARollout(t *testing.T) {
	runInVirtualTime(t, func(w *world) {
		w.begin(approval)
		synctest.Wait()
		w.must(w.engine.start(w.t.Context(), id, "rollout-"+id))
		synctest.Wait()
		if n := len(w.executions(asl.StatusRunning)); n != 1 {
			t.Errorf("%d executions run", n)
		}
	})
}

func TestTwoHundredStepsKeepEveryHistoryShort(t *testing.T) {
	runInVirtualTime(t, func(w *world) {
		w.begin(append([]string{wait("86400")}, slices.Repeat([]string{wait("5")}, 199)...)...)
		w.ends("SUCCEEDED", "")
		w.reported(strings.Repeat("step_started step_succeeded ", 200) + "rollout_succeeded")
		list := w.executions("")
		for _, x := range list {
			history, err := w.executor.Store.History(w.t.Context(), x.ARN, 0)
			t.Logf("%s has %d events", x.Name, len(history))
			if err != nil || len(history) >= 5000 || len(list) < 2 {
				t.Errorf("it is one of %d executions: %v", len(list), err)
			}
		}
	})
}

// BenchmarkReplay measures reading a log of 2,000 calls from the local database and replaying it in a new process. The calls were made by
// the built-in driver script.
func BenchmarkReplay(b *testing.B) {
	w := newWorld(b)
	db, err := localdb.Open(filepath.Join(b.TempDir(), "db"))
	w.must(err)
	defer db.Close() //nolint:errcheck // the database is temporary, so an error from Close doesn't matter
	w.engine.Runs.Objects, err = sqlitestore.New(db, clock.Real{})
	w.must(err)
	w.begin(slices.Repeat([]string{`{"type":"com.slipway.steps.smoke","function":"f"}`}, 666)...)
	w.ends("SUCCEEDED", "")
	for b.Loop() {
		o, err := w.engine.Order(b.Context(), id)
		w.must(err)
		j, _, err := w.engine.loadLog(b.Context(), id)
		w.must(err)
		w.must(isolated.Run(b.Context(), isolated.Job{Drivers: o.Program(), Arguments: o.Arguments(), Recorded: j.Replay()}, rollout.Replay(nil), nil))
		b.ReportMetric(float64(len(j.Entries)), "calls")
	}
}
