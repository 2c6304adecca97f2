package run

import (
	"context"
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/internal/feature/approval"
	"github.com/slipway-cdk/slipway/internal/feature/runqueue"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/run/step"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// The gate holds a NEW run back until it has its approval and its slots in the queue. While it waits, the run has no lock and uses
// no function: its execution waits for a task token, which a review, a free slot or a cancellation sends. Open calls resumeAtGate first,
// which is cheap. Then it plans, and calls passGate with the plan. A run that has waited is planned again.

// A waiting run checks its situation after a twentieth of the time that it has waited, within these bounds. That updates its place, and
// makes up for a lost task token. A week of these checks adds about 4,000 events to the history of its execution.
const (
	minGateCheck = 10 * time.Second
	maxGateCheck = time.Hour
)

// resumeAtGate returns the step of a run that must keep waiting or that ends here. It returns nil if the run may be planned.
func (e *Engine) resumeAtGate(ctx context.Context, h *runlog.Header, req request.Request) (*step.Step, error) {
	if early := req.NotBefore.Sub(e.Clock.Now()); early > 0 {
		return &step.Step{RunID: h.RunID, Kind: step.Wait, Decision: h.Decision + 1, Seconds: int(early/time.Second) + 1}, nil
	}
	switch {
	case h.Waiting == nil:
		return nil, nil
	case h.Waiting.Place > 0:
		at, err := e.runQueue().Position(ctx, h.RunID)
		if err != nil || at.Place == 0 {
			return nil, err
		}
		return e.awaitSlots(ctx, *h, req, at.Place)
	}
	asked, err := approval.Read(ctx, e.Objects, h.RunID)
	if err != nil {
		return nil, err
	}
	return e.awaitApproval(ctx, h, req, asked)
}

// passGate returns the step of a planned deployment that has to wait or that ends here. Otherwise it returns the run's slots, which are 0
// without a limit, and binds the request to the plan that was approved.
func (e *Engine) passGate(ctx context.Context, h *runlog.Header, req *request.Request, plans []*planner.Stack) (held *step.Step, slots int, err error) {
	if demandsApproval(*req) {
		if held, err = e.approvePlans(ctx, h, *req, plans); held != nil || err != nil {
			return held, 0, err
		}
		req.PlanRun = h.RunID
	}
	held, slots, err = e.joinQueue(ctx, *h, *req, entryOf(*req, plans))
	if slots > 0 {
		req.Width = slots / stacksAtOnce(*req, plans, slots)
	}
	return held, slots, err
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
	needsApproval := demandsApproval(req) && !taskKinds[h.Command].ReadOnly && (req.Options.Task == nil || !req.Options.Task.DryRun)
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

// waitAtGate returns the step that waits for at most the given time. If the reason is new, it reports an event and stores the reason.
func (e *Engine) waitAtGate(ctx context.Context, h runlog.Header, req request.Request, why runlog.Waiting, ev runlog.Event, atMost time.Duration) (*step.Step, error) {
	if h.Waiting == nil || h.Waiting.Place != why.Place || !h.Waiting.ApprovalUntil.Equal(why.ApprovalUntil) {
		ev.ID = runlog.EventID(0, "wait."+runstore.Digest(ev.Message)[:8], ev.Type, 0)
		list := []runlog.Event{runstore.RunEvent(h, 0, runlog.RunStarted), ev}
		if req.OldClient { // it shows warnings, and skips the events that it does not know
			ev.Type, ev.ID = runlog.Warned, ev.ID+"w"
			list = append(list, ev)
		}
		if h.Waiting != nil || !isTask(h.Command) {
			list = list[1:] // the start has been reported
		}
		e.events().Write(ctx, list...)
		h.Waiting = &why
		if _, err := e.Log.UpdateHeader(ctx, h); err != nil {
			return nil, fmt.Errorf("recording what run %s waits for: %w", h.RunID, err)
		}
	}
	pause := min(max(e.Clock.Now().Sub(h.CreatedAt)/20, minGateCheck), maxGateCheck, atMost)
	s := &step.Step{RunID: h.RunID, Kind: step.Wait, Decision: h.Decision + 1, Seconds: int(pause/time.Second) + 1, Park: e.mode().Distributed}
	return s, e.sleepRealTime(ctx, time.Second/4)
}

// parked is slipway/runs/{id}/parked.json, the task token of a run's latest wait.
type parked struct {
	Token string `json:"token"`
}

// parkAtGate stores the token of a waiting run, and then checks whether the wait is already over. A process that ends the wait stores that
// fact first and reads the token second, so one of the two always wakes the run.
func (e *Engine) parkAtGate(ctx context.Context, in PlannerInput) error {
	h, err := e.ownHeader(ctx, in)
	if err != nil {
		return err
	}
	key := runstore.ParkedKey(h.RunID)
	body, err := runstore.Encode(key, &parked{in.Token})
	if err == nil {
		_, err = e.Objects.Put(ctx, key, body, objectstore.Condition{})
	}
	if err != nil {
		return fmt.Errorf("storing the task token of run %s: %w", h.RunID, err)
	}
	if waits, err := e.stillWaitsAtGate(ctx, h); err != nil || waits {
		return err
	}
	return e.Wake(ctx, in.Token)
}

func (e *Engine) stillWaitsAtGate(ctx context.Context, h runlog.Header) (bool, error) {
	if stop, err := e.Cancellation(ctx, h); err != nil || stop != nil || h.Waiting == nil {
		return false, err
	}
	if h.Waiting.Place > 0 {
		at, err := e.runQueue().Position(ctx, h.RunID)
		return at.Place > 0, err
	}
	asked, err := approval.Read(ctx, e.Objects, h.RunID)
	return asked.Pending(e.Clock.Now()), err
}

// wakeAtGate ends the wait of a run, if it has one. A failure only delays the run until its next check.
func (e *Engine) wakeAtGate(ctx context.Context, runID string) {
	if !e.mode().Distributed {
		return
	}
	var p parked
	err := runstore.Get(ctx, e.Objects, runstore.ParkedKey(runID), &p)
	if err == nil {
		err = e.Wake(ctx, p.Token)
	}
	if err != nil && !runstore.IsAbsent(err) {
		e.logger().WarnContext(ctx, "a waiting run could not be woken", "run", runID, "error", err)
	}
}
