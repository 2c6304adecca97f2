package runstore

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAnExportOutlastsItsStepButNotItsDeadline(t *testing.T) {
	for delay, want := range map[time.Duration]int{time.Second: 2, time.Hour: 0} {
		synctest.Test(t, func(t *testing.T) {
			objects, log := &memory.Objects{}, &memory.RunLog{}
			var export func()
			w := EventWriter{
				Log: log, States: stackstate.New(&state.Store{Objects: objects, Clock: clock.Real{}}, log),
				Logger: slog.New(slog.DiscardHandler), Background: func(do func()) { export = do },
			}
			h := runlog.Header{
				RunID: state.DeploymentRunID(time.Now(), 1), Kind: runlog.KindStack, Result: runlog.ResultSucceeded,
				Stack: addrs.StackRef{Name: "App", Region: "eu-west-1"},
			}
			step, end := context.WithTimeout(t.Context(), time.Minute)
			w.Export(step, h, TerminalEvent(h))
			end()
			time.Sleep(delay)
			export()
			if got := len(objects.Bodies("")); got != want {
				t.Errorf("an export that begins after %s writes %d files, want %d", delay, got, want)
			}
		})
	}
}
