package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/scheduler"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// A run waits in the same way for an earlier run, an approval, the queue and a lock. Its header and an event say what it waits for, and it
// uses no capacity. On a control plane its execution waits for a task token, which the process that ends the wait sends.

// A waiting run checks its situation after a twentieth of the time that it has waited, within these bounds. That updates its place, and
// makes up for a lost task token. A week of these checks adds about 4,000 events to the history of its execution.
const (
	minGateCheck = 10 * time.Second
	maxGateCheck = time.Hour
)

// waitAtGate returns the step with which a NEW run waits for at most the given time.
func (e *Engine) waitAtGate(ctx context.Context, h runlog.Header, req request.Request, why runlog.Waiting, atMost time.Duration) (*step.Step, error) {
	if why.For != runlog.ForQueue && (h.Kind == runlog.KindStack || why.For == runlog.ForRun) {
		if err := e.returnCapacity(ctx, h.Root); err != nil {
			return nil, err
		}
	}
	if e.reportWait(ctx, &h, req, why) {
		if _, err := e.runs().UpdateHeader(ctx, h); err != nil {
			return nil, fmt.Errorf("recording what run %s waits for: %w", h.RunID, err)
		}
	}
	pause := min(max(e.Clock.Now().Sub(h.CreatedAt)/20, minGateCheck), maxGateCheck, atMost)
	s := &step.Step{
		RunID: h.RunID, Kind: step.Wait, Decision: h.Decision + 1, Seconds: max(int((pause+time.Second-1)/time.Second), 1),
		Park: e.mode().Distributed && (why.For != runlog.ForLock || why.Run != ""),
	}
	return s, e.sleepRealTime(ctx, min(pause, minGateCheck)/3)
}

// reportWait puts a reason into the header and emits its event, and reports whether it is new. The caller stores the header.
func (e *Engine) reportWait(ctx context.Context, h *runlog.Header, req request.Request, why runlog.Waiting) bool {
	if h.Waiting != nil && h.Waiting.Reason == why.Reason && h.Waiting.Run == why.Run {
		return false
	}
	var list []runlog.Event
	if h.Waiting == nil && e.isTask(h.Command) { // other runs have reported their start
		list = append(list, runstore.RunEvent(*h, 0, runlog.RunStarted))
	}
	ev := runstore.WaitEvent(*h, why)
	if why.For == runlog.ForApproval {
		ev.Audit = cmp.Or(ev.Audit, req.Audit)
	}
	list = append(list, ev)
	e.events().Write(ctx, list...)
	h.Waiting = &why
	return true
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
	if err == nil && h.Waiting != nil && h.Waiting.Run != "" {
		_, err = e.Objects.Put(ctx, layout.Follower.Key(h.Waiting.Run, h.RunID), nil, objectstore.Condition{})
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
	if h.Status == runlog.StatusNew {
		if stop, err := e.Cancellation(ctx, h); err != nil || stop != nil {
			return false, err
		}
		if superseded, err := e.isSuperseded(ctx, h); err != nil || superseded {
			return false, err
		}
	}
	if h.Status == runlog.StatusOpen && h.Waiting == nil { // It pauses before a retry.
		stop, err := scheduler.CancellationOf(ctx, e.Objects, h)
		return stop == nil, err
	}
	switch h.Waiting.Kind() {
	case runlog.ForQueue:
		at, err := e.runQueue().Position(ctx, h.RunID)
		return at.Place > 0, err
	case runlog.ForApproval:
		asked, err := approval.Read(ctx, e.Objects, h.RunID)
		return asked.Pending(e.Clock.Now()), err
	case runlog.ForRun:
		return e.stillAwaitsRun(ctx, h)
	case runlog.ForLock:
		ended, err := e.hasEnded(ctx, h.Waiting.Run)
		return !ended, err
	}
	return false, nil
}

// hasEnded reports whether a run is closed, or has expired from the run log.
func (e *Engine) hasEnded(ctx context.Context, runID string) (bool, error) {
	h, err := e.runs().Header(ctx, runID)
	if errors.Is(err, runlog.ErrNotFound) {
		return true, nil
	}
	return h.Status == runlog.StatusClosed, err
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

// wakeFollowers wakes the runs that wait for a run which has ended, released its locks or requested an approval.
func (e *Engine) wakeFollowers(ctx context.Context, h runlog.Header) {
	locks := h.Kind == runlog.KindStack || e.isTask(h.Command) && !e.Commands.Kind(h.Command).ReadOnly
	ordered := h.Audit != nil && (h.Audit.Uploader != nil || h.Audit.Rollout != "" || mayTakeTurns(h))
	if !e.mode().Distributed || !locks && !ordered {
		return
	}
	wake := func() {
		prefix := layout.Follower.Prefix(h.RunID)
		infos, err := e.Objects.List(ctx, prefix, objectstore.Bounds{})
		if err != nil {
			e.logger().WarnContext(ctx, "the runs that wait for a run could not be listed", "run", h.RunID, "error", err)
		}
		for _, info := range infos {
			e.wakeAtGate(ctx, strings.TrimPrefix(info.Key, prefix))
		}
	}
	if inv := invocationOf(ctx); inv != nil && h.Inline {
		inv.background.Go(wake) // the deployment's last steps need not wait for it
		return
	}
	wake()
}

// wakeCancelled wakes a cancelled run and the runs of its stacks, which may wait to begin or to retry an operation.
func (e *Engine) wakeCancelled(ctx context.Context, runID string) error {
	h, err := e.runs().Header(ctx, runID)
	if errors.Is(err, runlog.ErrNotFound) { // its parent is about to create it
		return nil
	}
	if err != nil {
		return err
	}
	e.wakeAtGate(ctx, runID)
	if h.Status == runlog.StatusNew {
		return nil
	}
	ops, err := e.Log.Ops(ctx, runID)
	for _, child := range openChildren(ops) {
		err = errors.Join(err, e.wakeCancelled(ctx, child))
	}
	return err
}
