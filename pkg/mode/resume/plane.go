// Package resume lets a command go on after its machine was offline or asleep. A process whose heartbeat has lapsed must not touch its runs
// again, because others may have taken them over. The command therefore does what its user would do: it starts over as a new process,
// recovers its runs, plans again, and carries out what is left of the approved plan.
package resume

import (
	"context"
	"sync/atomic"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// maxSuccessors is how often one command starts over.
const maxSuccessors = 10

// processes is a Plane that passes every call to the latest of a command's processes.
type processes struct {
	latest     atomic.Pointer[plane.Plane]
	notice     func(diag.Text)
	successors int
}

// Wrap returns a Plane on which Repeat and Command survive a lapsed heartbeat. notice gets the reasons for delays. A mode without a
// heartbeat needs no wrapper.
func Wrap(first plane.Plane, notice func(diag.Text)) plane.Plane {
	can := first.Capabilities()
	if can.WatchDelays != nil {
		can.WatchDelays(notice)
	}
	if can.Successor == nil {
		return first
	}
	p := &processes{notice: notice}
	p.latest.Store(&first)
	return p
}

// Repeat calls f, and calls it again in a new process whenever it has failed after a lapse. It does not do so after ctx has ended.
func Repeat(ctx context.Context, on plane.Plane, f func() error) error {
	p, wrapped := on.(*processes)
	for {
		failure := f()
		if failure == nil || !wrapped || ctx.Err() != nil || p.successors == maxSuccessors {
			return failure
		}
		next, err := p.Capabilities().Successor(ctx)
		if err != nil {
			return err
		}
		if next == nil {
			return failure
		}
		next.Capabilities().WatchDelays(p.notice)
		p.latest.Store(&next)
		p.successors++
	}
}

func (p *processes) current() plane.Plane { return *p.latest.Load() }

func (p *processes) Identity(ctx context.Context) (account, region string, err error) {
	return p.current().Identity(ctx)
}

func (p *processes) Submit(ctx context.Context, asm *assembly.Assembly, stacks []*assembly.Stack, sub run.Submission) (string, error) {
	return p.current().Submit(ctx, asm, stacks, sub)
}

func (p *processes) Wait(ctx context.Context, runID string) (runlog.Header, error) {
	return p.current().Wait(ctx, runID)
}

func (p *processes) Cancel(ctx context.Context, runID, by string) error {
	return p.current().Cancel(ctx, runID, by)
}

func (p *processes) PlanViews(ctx context.Context, runID string) ([]plan.StackView, error) {
	return p.current().PlanViews(ctx, runID)
}

func (p *processes) Log() runlog.Store {
	return p.current().Log()
}

func (p *processes) States() *state.Store {
	return p.current().States()
}

func (p *processes) Capabilities() plane.Capabilities {
	return p.current().Capabilities()
}

func (p *processes) Close() error {
	return p.current().Close()
}
