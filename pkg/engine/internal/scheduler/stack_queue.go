package scheduler

import (
	"context"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Queue gives the run of a stack its capacity in a control plane's queue. Both methods are idempotent.
type Queue interface {
	// Take returns the run's capacity, given how many operations it has left. If that is 0, the run is in the queue and its header says so.
	Take(ctx context.Context, operations int) (capacity int, err error)
	// Return gives back the run's own capacity, and that of its deployment too if ofDeployment is true.
	Return(ctx context.Context, ofDeployment bool) error
}

// longWait is the shortest wait, such as that before a retry, for which it pays to return capacity.
const longWait = 10 * time.Second

// useQueue takes the capacity that a wave needs, or returns it if the run is about to wait or to end. It returns a step if the wave has to
// wait for capacity. A round of polls needs none, because its invocations return at once.
func (s *StackTurn) useQueue(ctx context.Context, due plan.Wave) (held *step.Step, err error) {
	s.width = s.Request.Width
	works := len(due.Start) > 0 || slices.ContainsFunc(due.Poll, func(id string) bool { return !s.inRounds() || !Stabilizing(s.Ops[id]) })
	switch {
	case s.Queue == nil:
	case works:
		left := 0
		for _, planned := range s.Current().Operations {
			if s.Ops[planned.ID].Status != runlog.OpSucceeded {
				left++
			}
		}
		if s.width, err = s.Queue.Take(ctx, left); err == nil && s.width == 0 {
			return &step.Step{Kind: step.Wait, Seconds: int(maxWait / time.Second), Park: true}, nil
		}
	case due.Done, s.followed > 0: // other stacks may be using the deployment's capacity
		err = s.Queue.Return(ctx, false)
	case s.inRounds(), due.Wait > longWait:
		err = s.Queue.Return(ctx, true)
	}
	s.Header.Waiting = nil
	return nil, err
}
