package objects_test

import (
	"errors"
	"sync/atomic"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/behind"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/objects"
)

// The test reads the run after each write, because the process may die after any of them.
func TestAClosedRunAlwaysHasItsFinalEvent(t *testing.T) {
	ctx, stands := t.Context(), &memory.Objects{}
	other := &objects.Store{Objects: stands}
	var looks atomic.Int32
	far := behind.New(intercept.Objects(func(c intercept.Call, do func(objectstore.Store) error) error {
		err := do(stands)
		if h, _ := other.Header(ctx, "r"); h.Status == runlog.StatusClosed {
			looks.Add(1)
			if told, err := other.Events(ctx, "r", ""); err != nil || len(told) != 1 || told[0].Type != runlog.RunFinished {
				t.Errorf("after %s %s: %+v, %v", c.Name, c.Of, told, err)
			}
		}
		return err
	}), clock.Real{}, objects.Kind)
	own := &objects.Store{Objects: far, Behind: far}
	h, made := own.CreateRun(ctx, runlog.Header{RunID: "r", Status: runlog.StatusOpen})
	told := own.Append(ctx, runlog.Event{RunID: "r", Type: runlog.RunFinished, ID: runlog.EventID(runlog.FinalWave, "run", runlog.RunFinished, 0)})
	h.Status = runlog.StatusClosed
	_, closed := own.UpdateHeader(ctx, h)
	if err := errors.Join(made, told, closed, far.Wait(ctx)); err != nil || looks.Load() < 2 {
		t.Fatalf("%d looks, %v", looks.Load(), err)
	}
	if events := stands.Bodies(objects.Prefix + "runs/r/events/"); len(events) != 1 {
		t.Errorf("earlier releases read the event's own object: %v", events)
	}
}
