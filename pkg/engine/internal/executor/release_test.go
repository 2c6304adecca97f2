package executor

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// TestAWaitingProvisionerReturnsWhenAnotherOperationCanBegin has three operations in a wave, of which one only waits for AWS.
func TestAWaitingProvisionerReturnsWhenAnotherOperationCanBegin(t *testing.T) {
	for _, c := range []struct {
		name   string
		groups [][]string
		ends   []string
		left   bool
		after  time.Duration
	}{
		{"one lets something begin", [][]string{{"a"}}, []string{"a"}, true, 1200*time.Millisecond + 3*gracePerOperation},
		{"both must have ended", [][]string{{"a", "b"}}, []string{"a"}, false, time.Minute},
		{"both have ended", [][]string{{"a", "b"}}, []string{"b", "a"}, true, 1200*time.Millisecond + 3*gracePerOperation},
		{"nothing waits for them", [][]string{{"slow"}}, []string{"a", "b"}, false, time.Minute},
		{"nothing waits at all", nil, []string{"a", "b"}, false, time.Minute},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := Executor{Clock: clock.Real{}, AtWork: &AtWork{}}
				w.AtWork.Await("run", c.groups, 200*time.Millisecond)
				for _, id := range []string{"a", "b", "slow"} {
					defer w.AtWork.begin("run", id)()
				}
				go func() {
					time.Sleep(time.Second)
					for _, id := range c.ends {
						op := runlog.Op{OpID: id, Status: runlog.OpSucceeded}
						w.release("other run", op)
						w.release("run", op)
					}
				}()
				began := time.Now()
				left, err := w.sleep(t.Context(), w.AtWork.released("run"), time.Minute)
				if took := time.Since(began); err != nil || left != c.left || took != c.after {
					t.Errorf("left: %v after %s, %v; want %v after %s", left, took, err, c.left, c.after)
				}
			})
		})
	}
}

// yieldingClock lets all other goroutines run before it sleeps.
type yieldingClock struct{ clock.Real }

func (c yieldingClock) Sleep(ctx context.Context, d time.Duration) error {
	synctest.Wait()
	return c.Real.Sleep(ctx, d)
}

func TestAPollThatIsDueIsMadeAlthoughTheWaveIsEnding(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		released := make(chan struct{})
		close(released)
		for pause, want := range map[time.Duration]bool{-time.Second: false, 0: false, time.Second: true} {
			if left, err := (Executor{Clock: yieldingClock{}}).sleep(t.Context(), released, pause); err != nil || left != want {
				t.Errorf("with a pause of %s the operation is left: %v, %v; want %v", pause, left, err, want)
			}
		}
	})
}

func TestRecoveryWaitsAlthoughTheLastWaveOfTheRunHasEnded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := Executor{Clock: clock.Real{}, AtWork: &AtWork{}}
		w.AtWork.Await("run", [][]string{{"fast"}}, 0)
		w.release("run", runlog.Op{OpID: "fast", Status: runlog.OpSucceeded})
		for status, want := range map[runlog.Status]bool{runlog.StatusOpen: true, runlog.StatusSettling: false} {
			if left, err := w.sleep(t.Context(), w.released(Invocation{RunID: "run", RunStatus: status}), time.Minute); err != nil || left != want {
				t.Errorf("in a run that is %s the operation is left: %v, %v; want %v", status, left, err, want)
			}
		}
	})
}
