package inprocess

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/waits"
)

// A recovery's operations are read after firstReport. The pause then doubles up to maxReportPause.
const (
	firstReport    = 2 * time.Second
	maxReportPause = 30 * time.Second
)

// reportRecovery reports what the recovery of a run waits for. The function that it returns ends that, and reports the warnings that
// the run has left. A caller that watches the run gets no reports, because it has the run's events.
func (p *Plane) reportRecovery(ctx context.Context, runID string) (end func()) {
	if p.notice.Load() == nil || p.watchers.Load() > 0 {
		return func() {}
	}

	recovering, stop := context.WithCancel(ctx)
	var reporter sync.WaitGroup
	reporter.Go(func() { p.reportWaits(recovering, runID) })

	return func() {
		stop()
		reporter.Wait()
		if err := p.reportWarnings(ctx, runID); err != nil {
			p.logger().WarnContext(ctx, "the warnings of a recovered run could not be read", "run", runID, "error", err)
		}
	}
}

// reportWaits reports the open operations of a run until ctx ends. It uses the real clock, because a sleep advances a simulated one.
func (p *Plane) reportWaits(ctx context.Context, runID string) {
	var wall clock.Real
	var news waits.News
	for pause := firstReport; wall.Sleep(ctx, pause) == nil; pause = min(2*pause, maxReportPause) {
		open, _ := waits.Of(ctx, p.Log(), runID) // The next round reads them again.
		if text := news.Of(open, wall.Now()); text.Plain != "" {
			p.notify("The recovery waits for ", text)
		}
	}
}

// reportedWarning identifies a warning of a deployment. A stack's run and its deployment may be recovered one after the other.
type reportedWarning struct{ root, text string }

// reportWarnings reports the lasting warnings of a recovered run, and of the runs of its stacks and nested stacks. Those may have ended
// before the process died, but a command prints their warnings only with its result.
func (p *Plane) reportWarnings(ctx context.Context, runID string) error {
	recovered, err := p.Log().Header(ctx, runID)
	if err != nil {
		return err
	}
	listed, err := p.Log().ListRuns(ctx, runlog.Filter{Root: recovered.Root})
	if err != nil {
		return err
	}
	if recovered.Kind == runlog.KindStack {
		listed = slices.DeleteFunc(listed, func(h runlog.Header) bool { return outermost(h.Stack) != outermost(recovered.Stack) })
	}
	runs, err := parallel.Map(listed, func(h runlog.Header) (runlog.Header, error) { return p.Log().Header(ctx, h.RunID) })
	if err != nil {
		return err
	}

	for _, h := range runs {
		for _, d := range run.LastingWarnings(h) {
			if _, repeated := p.reported.LoadOrStore(reportedWarning{h.Root, d.Error()}, true); !repeated {
				p.notify(diag.Join(" ", diag.Say(d, "."), d.NextText()))
			}
		}
	}
	return nil
}
