package run

import (
	"context"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/runqueue"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// The gate holds a NEW deployment back until the runs before it have ended (gate_order.go, gate_merges.go), it has its approval
// (gate_approval.go), and it has its capacity in the queue (gate_queue.go). wait.go says how it waits. Open calls resumeAtGate first,
// which is cheap. Then it plans, and calls passGate with the plan. A run that has waited is planned again.
// A newer deploy ends the wait for an approval (gate_latest.go), and a freeze refuses a run (gate_freeze.go).

// resumeAtGate returns the step of a run that must keep waiting or that ends here. It returns nil if the run may be planned.
func (e *Engine) resumeAtGate(ctx context.Context, h *runlog.Header, req request.Request) (*step.Step, error) {
	if early := req.NotBefore.Sub(e.Clock.Now()); early > 0 {
		return &step.Step{RunID: h.RunID, Kind: step.Wait, Decision: h.Decision + 1, Seconds: int(early/time.Second) + 1}, nil
	}
	switch h.Waiting.Kind() {
	case runlog.ForQueue:
		at, err := e.runQueue().Position(ctx, h.RunID)
		if err != nil || at.Place == 0 {
			return nil, err
		}
		return e.awaitCapacity(ctx, *h, req, at.Place)
	case runlog.ForApproval:
		asked, err := approval.Read(ctx, e.Objects, h.RunID)
		if err != nil {
			return nil, err
		}
		return e.awaitApproval(ctx, h, req, asked)
	}
	return nil, nil
}

// passGate returns the step of a planned deployment that has to wait or that ends here. Otherwise it returns the run's capacity, which is 0
// without a limit, and binds the request to the plan that was approved. moved is set if the run has passed before, and has applied its moves.
// The caller must wait for background before it stores the plan or returns.
func (e *Engine) passGate(
	ctx context.Context, h *runlog.Header, req *request.Request, plans []*planner.Stack, moved *movesFile, background *errgroup.Group,
) (held *step.Step, capacity int, err error) {
	if missing := e.checkOmitted(ctx, *req); missing != nil {
		held, err = e.refuseAtGate(ctx, *h, missing)
		return held, 0, err
	}
	if moved != nil {
		req.PlanRun = moved.PlanRun
	} else if planner.DemandsApproval(*req) {
		if held, err = e.approvePlans(ctx, h, *req, plans); held != nil || err != nil {
			return held, 0, err
		}
		req.PlanRun = h.RunID
	}
	if competes(*h, *req) {
		h := *h
		req := *req
		background.Go(func() error { return e.supersedeOutdated(ctx, h, req, nil) })
	}
	held, capacity, err = e.joinQueue(ctx, *h, *req, entryOf(*req, plans))
	if capacity > 0 {
		req.Width = capacity / stacksAtOnce(*req, plans, capacity)
	}
	if held == nil && err == nil && req.InboxKey != "" {
		held, err = e.awaitEarlier(ctx, *h, *req, true)
	}
	return held, capacity, err
}

// passGateAsTask is resumeAtGate and passGate for a task. It returns the ETags of the state that was approved, if any was.
func (e *Engine) passGateAsTask(ctx context.Context, h *runlog.Header) (held *step.Step, seen map[string]string, err error) {
	req, err := e.Request(ctx, h.RunID)
	if runstore.IsAbsent(err) {
		return nil, nil, nil // the task reports an upload that was not admitted
	}
	if err != nil {
		return nil, nil, err
	}
	needsApproval := planner.DemandsApproval(req) && !e.Commands.Kind(h.Command).ReadOnly && (req.Options.Task == nil || !req.Options.Task.DryRun)
	if h.Status != runlog.StatusNew {
		if !needsApproval {
			return nil, nil, nil
		}
		asked, err := approval.Read(ctx, e.Objects, h.RunID)
		return nil, asked.Task.Seen, err
	}
	if h.Waiting != nil {
		stop, err := e.Cancellation(ctx, *h)
		if err != nil {
			return nil, nil, err
		}
		if stop != nil {
			held, err = e.refuseAtGate(ctx, *h, stop.Refusal(""))
			return held, nil, err
		}
	}
	if held, err = e.resumeAtGate(ctx, h, req); held != nil || err != nil {
		return held, nil, err
	}
	if held, err = e.refuseIfFrozen(ctx, *h, req); held != nil || err != nil {
		return held, nil, err
	}
	if needsApproval {
		return e.approveTask(ctx, h, req)
	}
	if req.Audit != nil && req.Audit.Principal == Schedule {
		held, _, err = e.joinQueue(ctx, *h, req, &runqueue.Entry{RunID: h.RunID, Caller: Schedule, Class: runqueue.Scheduled})
	}
	return held, nil, err
}

// Schedule is the principal of the runs that a control plane starts by itself.
const Schedule = "schedule"

func (e *Engine) refuseAtGate(ctx context.Context, h runlog.Header, why diag.Diagnostics) (*step.Step, error) {
	s, err := e.refuse(ctx, h, why)
	return &s, err
}
