package remote

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// silentMachine is a Starter whose executions never admit a request.
type silentMachine struct{}

func (silentMachine) StartExecution(context.Context, string, []byte) error { return nil }

func (silentMachine) Running(context.Context, string, []byte) (bool, error) { return false, nil }

func TestAnUnresponsivePlannerIsReportedAfter15SecondsAndCanThenBeLeft(t *testing.T) {
	for name, c := range map[string]struct{ cancelAt, wantEnd time.Duration }{
		"an early Ctrl-C waits for the run": {time.Second, 15 * time.Second},
		"a later one ends the wait":         {time.Minute, time.Minute},
		"without one the wait times out":    {time.Hour, admissionTimeout},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				var notices []time.Duration
				p := &Plane{Clock: clock.Real{}, notice: func(diag.Text) { notices = append(notices, time.Since(began)) }}
				ctx, cancel := context.WithTimeout(t.Context(), c.cancelAt)
				defer cancel()

				late := errors.New("late")
				err := p.start(ctx, silentMachine{}, "run", nil, late, func(context.Context) (bool, error) { return false, nil })

				if !errors.Is(err, late) {
					t.Errorf("got %v, want the error with the run's ID", err)
				}
				if took := time.Since(began); took < c.wantEnd || took > c.wantEnd+maxWaitPause {
					t.Errorf("the wait has ended after %s, want %s", took, c.wantEnd)
				}
				if c.wantEnd > slowAdmission && (len(notices) != 1 || notices[0].Truncate(time.Second) != slowAdmission) {
					t.Errorf("the notices came after %v, want one after %s", notices, slowAdmission)
				}
			})
		})
	}
}
