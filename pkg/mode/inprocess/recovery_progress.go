package inprocess

import (
	"context"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/store/waits"
)

// A recovery's operations are read after firstReport. The pause then doubles up to maxReportPause.
const (
	firstReport    = 2 * time.Second
	maxReportPause = 30 * time.Second
)

// reportRecovery reports what the recovery of a run waits for. The function that it returns ends that, and reports what was given up. A
// caller that watches the run gets no reports, because it has the run's events.
func (p *Plane) reportRecovery(ctx context.Context, runID string) (end func()) {
	if p.notice.Load() == nil || p.watchers.Load() > 0 {
		return func() {}
	}
	runs, _ := p.included(ctx, runID) // The recovery itself reports a run that can't be read.

	recovering, stop := context.WithCancel(ctx)
	var reporter sync.WaitGroup
	reporter.Go(func() { p.reportWaits(recovering, runID) })

	return func() {
		stop()
		reporter.Wait()
		for _, h := range runs {
			if hasBegun(h) {
				p.reportUnknownOutcomes(ctx, h.RunID)
			}
		}
	}
}

// reportWaits reports the open operations of a run until ctx ends. It uses the real clock, because a sleep advances a simulated one.
func (p *Plane) reportWaits(ctx context.Context, runID string) {
	var wall clock.Real
	var news waits.News
	for pause := firstReport; wall.Sleep(ctx, pause) == nil; pause = min(2*pause, maxReportPause) {
		open, _ := waits.Of(ctx, p.Log(), runID) // The next round reads them again.
		if text := news.Of(open, wall.Now()); text != "" {
			p.notify("The recovery waits for " + text)
		}
	}
}

func (p *Plane) reportUnknownOutcomes(ctx context.Context, runID string) {
	h, _ := p.Log().Header(ctx, runID) // Without the header there is nothing to report.
	for _, d := range h.Diagnostics {
		if d.Code == codes.OutcomeUnknown {
			p.notify(d, ". ", d.NextText())
		}
	}
}
