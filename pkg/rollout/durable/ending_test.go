package durable

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

const showDetails = ". Run slipway runs show " + id + " for the details."

// wantFailedExecutions checks that the rollout has n executions, and that each has failed with the cause.
func (w *world) wantFailedExecutions(n int, cause string) {
	w.t.Helper()
	all := w.executions("")
	if len(all) != n {
		w.t.Errorf("there are %d executions, want %d", len(all), n)
	}

	want := "FAILED Slipway.RolloutFailed " + cause + showDetails
	for _, x := range all {
		if got := string(x.Status) + " " + x.Error + " " + x.Cause; got != want {
			w.t.Errorf("execution %s is %q, want %q", x.Name, got, want)
		}
	}
}

func TestTheExecutionOfAFailedRolloutFailsWithNamesAndCodes(t *testing.T) {
	for name, test := range map[string]struct {
		step          string
		act           func(*world) error
		reason, cause string
	}{
		"a rejection": {
			step: approval, act: func(w *world) error { return w.decide("reply-1", spec.Reject) },
			reason: "approval_denied", cause: "rejected: stage canary, approval_denied",
		},
		"a cancellation": {
			step: approval, act: func(w *world) error { return w.engine.Cancel(w.t.Context(), id, "ann") },
			reason: "cancelled", cause: "cancelled: stage canary, cancelled",
		},
		"an expired request":            {step: approval, reason: "approval_unavailable", cause: "refused: stage canary, approval_unavailable"},
		"a message that quotes a value": {step: own, reason: "program_failed", cause: "failed: stage canary, program_failed"},
	} {
		t.Run(name, func(t *testing.T) {
			runInVirtualTime(t, func(w *world) {
				w.driver(`fail("hunter2")`)
				w.begin(stage("canary", test.step))
				synctest.Wait()
				if test.act != nil {
					w.notify(test.act(w))
				}

				w.ends(test.reason, "")
				w.must(w.engine.Sweep(w.t.Context()))
				w.wantFailedExecutions(1, test.cause)
			})
		})
	}
}

func TestEachExecutionOfALongRolloutFailsWithItsCause(t *testing.T) {
	runInVirtualTime(t, func(w *world) {
		w.order.ApprovalTimeout = 3 * turnsPerExecution / 2 * int(maxWait.Seconds())
		w.begin(approval)

		w.ends("approval_unavailable", "")
		w.wantFailedExecutions(2, "refused: approval_unavailable")
	})
}

// failingRelease makes the last turn fail after it has closed the rollout.
type failingRelease struct{ Site }

func (failingRelease) Release(string) error { return errors.New("the disk is busy") }

func TestARepeatedLastTurnFailsTheExecutionToo(t *testing.T) {
	runInVirtualTime(t, func(w *world) {
		w.engine.Site = failingRelease{w}
		w.begin(approval)

		w.ends("approval_unavailable", "")
		w.wantFailedExecutions(1, "refused: approval_unavailable")
	})
}

func TestTheExecutionOfASuccessfulRolloutHasItsResult(t *testing.T) {
	runInVirtualTime(t, func(w *world) {
		w.begin(wait("1"))
		w.ends("SUCCEEDED", "")

		if output := string(w.executions(asl.StatusSucceeded)[0].Output); !strings.Contains(output, `"result":"SUCCEEDED"`) {
			t.Errorf("the output is %s", output)
		}
	})
}

// lateEnding reports the status of an execution only when the rollout has ended.
type lateEnding struct {
	Executions
	w *world
}

func (x lateEnding) Ending(ctx context.Context, name string) (string, error) {
	x.w.ends("approval_unavailable", "")
	return x.Executions.Ending(ctx, name)
}

func TestASweepDoesNotAbortARolloutThatFailsMeanwhile(t *testing.T) {
	runInVirtualTime(t, func(w *world) {
		w.begin(approval)
		synctest.Wait()
		sweeper := *w.engine
		sweeper.Executions = lateEnding{w.engine.Executions, w}

		w.must(sweeper.Sweep(t.Context()))

		stop, err := w.engine.Stopped(t.Context(), id)
		w.must(err)
		if stop != nil {
			t.Errorf("the rollout has the stop request %v", stop)
		}
		w.wantFailedExecutions(1, "refused: approval_unavailable")
	})
}
