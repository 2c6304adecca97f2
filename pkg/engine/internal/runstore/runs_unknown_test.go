package runstore

import (
	"context"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/execution"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

type unknownExecutions struct{}

func (unknownExecutions) Running(context.Context, string) (bool, error) {
	return false, execution.ErrUnknown
}

func TestAnUnknownExecutionRunsIfItHasJustOpenedItsRun(t *testing.T) {
	now := time.Date(2027, 1, 1, 12, 0, 0, 0, time.UTC)
	runs := Runs{Clock: clocktest.NewFake(now), Executions: unknownExecutions{}}

	for _, c := range []struct {
		status runlog.Status
		age    time.Duration
		want   bool
	}{
		{runlog.StatusOpen, 3 * time.Second, true},
		{runlog.StatusOpen, time.Hour, false},
		{runlog.StatusNew, 0, false},
		{runlog.StatusClosed, 3 * time.Second, false},
	} {
		h := runlog.Header{Status: c.status, StartedAt: now.Add(-c.age), Inline: true, Execution: "name"}
		if got, err := runs.Running(t.Context(), h); got != c.want || err != nil {
			t.Errorf("%+v: got %t, %v", c, got, err)
		}
	}
}
