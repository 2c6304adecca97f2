package remote

import (
	"context"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// ownPlan implements plane.Capabilities.OwnPlan. It waits until a deploy run has computed its plan, and returns that plan. The control
// plane publishes the plan before the run starts its work (status OPEN). If the run has to wait first, for example for an approval, the
// plan is published at about the time that the wait begins.
func (p *Plane) ownPlan(ctx context.Context, runID string) (runlog.Header, []plan.StackView, error) {
	for began := p.Clock.Now(); ; {
		polled := p.Clock.Now()
		h, err := p.Log().Header(ctx, runID)
		if err != nil {
			return h, nil, fmt.Errorf("reading the header of run %s: %w", runID, err)
		}
		if h.Status != runlog.StatusNew || h.Waiting != nil {
			switch r, err := p.report(ctx, runID); {
			case err != nil:
				return h, nil, err
			case r != nil:
				return h, append([]plan.StackView{}, r.Plans...), nil // A deploy that skips all its stacks has an empty plan.
			case h.Status == runlog.StatusClosed && h.Epoch == 0:
				return h, nil, nil
			case h.Status == runlog.StatusOpen || h.Status == runlog.StatusClosed:
				return h, nil, fmt.Errorf("run %s has no report", runID)
			}
		}
		if err := p.pause(ctx, polled, min(polled.Sub(began)/20, maxWaitPause)); err != nil {
			return h, nil, err
		}
	}
}
