package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/scheduler"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/runqueue"
	"github.com/slipway-cdk/slipway/pkg/engine/stacklimit"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func (e *Engine) runQueue() runqueue.Queue {
	return runqueue.Queue{Objects: e.Objects, Clock: e.Clock, Name: runstore.Digest(e.Plane)[:16], Limit: max(e.Limit, 2), Granted: e.wakeAtGate}
}

// entryOf returns a deployment's entry in the queue, or nil if it has no operation.
func entryOf(req request.Request, plans []*planner.Stack) *runqueue.Entry {
	total := 0
	widest := 0
	for _, p := range plans {
		counts := p.Operations()
		for _, n := range counts { // a stack and its nested stacks divide their capacity evenly
			total, widest = total+n, max(widest, len(counts)*min(n, cmp.Or(req.Options.Concurrency, plan.MapWidth), plan.MapWidth))
		}
	}
	if total+len(req.Assets) == 0 {
		return nil
	}
	wants := max(widest*stacksAtOnce(req, plans, math.MaxInt), min(len(req.Assets), plan.MapWidth))
	if stacklimit.BySize(req.Options) {
		wants = max(wants, min(total, widest*stacklimit.MaxSmall, stacklimit.MaxOperations))
	}
	entry := &runqueue.Entry{RunID: req.RunID, Class: runqueue.Large, Wants: wants}
	if total <= runqueue.SmallRun {
		entry.Class = runqueue.Small
	}
	if req.Audit != nil {
		entry.Caller, _, _ = strings.Cut(req.Audit.Principal, ":") // the sessions of a role share one turn
	}
	return entry
}

// stacksAtOnce returns among how many stacks a deployment's capacity is divided at most. Further small stacks use what those leave.
func stacksAtOnce(req request.Request, plans []*planner.Stack, capacity int) int {
	changing := 0
	for _, p := range plans {
		if !p.Idle() {
			changing++
		}
	}
	return max(min(changing, stacklimit.AnySize(req.Options), capacity), 1)
}

// sizesOf returns the size of each stack operation of a deployment. byRun has the sizes of the stacks by the IDs of their runs. A deferred
// cleanup counts as much as its stack.
func sizesOf(p plan.Plan, byRun map[string]int) map[string]int {
	sizes := map[string]int{}
	for _, op := range p.Operations {
		if op.Kind != plan.KindStack {
			continue
		}
		stack, _ := operation.CutOld(op.ID)
		if size := cmp.Or(byRun[op.ChildRun], sizes[stack]); size > 0 {
			sizes[op.ID] = size
		}
	}
	return sizes
}

// widthsOf divides a deployment's capacity for each stack that has work, by the ID of its run. A stack shares the capacity only with those
// that can run beside it: the ones with work that it neither waits for nor holds up.
func widthsOf(p plan.Plan, sizes map[string]int, capacity int) map[string]int {
	if capacity == 0 {
		return nil
	}
	inOrder := map[string]int{}
	for id := range sizes {
		for dependent := range p.WithDependents([]string{id}) {
			if dependent != id && sizes[dependent] > 0 {
				inOrder[id]++
				inOrder[dependent]++
			}
		}
	}
	widths := map[string]int{}
	for _, op := range p.Operations {
		if sizes[op.ID] > 0 {
			widths[op.ChildRun] = capacity / max(len(sizes)-inOrder[op.ID], 1)
		}
	}
	return widths
}

// joinQueue puts a run into the queue. It returns the run's capacity, or the step that waits for it. entry may be nil.
func (e *Engine) joinQueue(ctx context.Context, h runlog.Header, req request.Request, entry *runqueue.Entry) (*step.Step, int, error) {
	if e.Limit == 0 || entry == nil {
		return nil, 0, nil
	}
	at, err := e.runQueue().Join(ctx, *entry)
	switch {
	case errors.Is(err, runqueue.ErrBusy):
		return &step.Step{RunID: h.RunID, Kind: step.Wait, Decision: h.Decision + 1, Seconds: 2}, 0, nil
	case err != nil || at.Slots > 0:
		return nil, at.Slots, err
	}
	held, err := e.awaitCapacity(ctx, h, req, at.Place)
	return held, 0, err
}

func (e *Engine) awaitCapacity(ctx context.Context, h runlog.Header, req request.Request, place int) (*step.Step, error) {
	return e.waitAtGate(ctx, h, req, inQueue(place), maxGateCheck)
}

func inQueue(place int) runlog.Waiting {
	return runlog.Waiting{For: runlog.ForQueue, Place: place, Reason: fmt.Sprintf("the control plane is busy, and this run is number %d in its queue", place)}
}

// returnCapacity removes runs that are about to wait from the queue.
func (e *Engine) returnCapacity(ctx context.Context, runIDs ...string) error {
	if e.Limit == 0 {
		return nil
	}
	return e.runQueue().Leave(ctx, runIDs...)
}

// stackCapacity implements scheduler.Queue for one turn. A stack's run uses the capacity of its deployment until one of the deployment's
// stacks has to wait, and returns all of it. From then on, each stack that has work joins the queue by itself. Every turn reads the queue,
// so an entry that a crash or a duplicate invocation has left lasts for one turn at most.
type stackCapacity struct {
	*Engine
	t *scheduler.Turn
}

func (s stackCapacity) Take(ctx context.Context, operations int) (int, error) {
	h := &s.t.Header
	req := s.t.Request
	entry := runqueue.Entry{RunID: h.RunID, Caller: h.Root, Class: runqueue.Large, Wants: min(req.Width, operations), Begun: true}
	if operations <= runqueue.SmallRun {
		entry.Class = runqueue.Small
	}
	at, err := s.runQueue().JoinUnlessServed(ctx, entry, h.Root)
	if err == nil && at.Slots == 0 {
		s.reportWait(ctx, h, req, inQueue(at.Place))
	}
	return min(at.Slots, req.Width), err
}

func (s stackCapacity) Return(ctx context.Context, ofDeployment bool) error {
	if ofDeployment {
		return s.returnCapacity(ctx, s.t.Header.RunID, s.t.Header.Root)
	}
	return s.returnCapacity(ctx, s.t.Header.RunID)
}

// leaveQueue frees the capacity of a run that has ended or died. If that fails, the next sweep frees it.
func (e *Engine) leaveQueue(ctx context.Context, h runlog.Header) {
	mayHaveJoined := []runlog.Command{runlog.CommandDeploy, runlog.CommandDestroy, runlog.CommandRollback, tasks.Drift}
	if e.Limit == 0 || !slices.Contains(mayHaveJoined, h.Command) {
		return
	}
	if err := e.runQueue().Leave(ctx, h.RunID); err != nil {
		e.logger().WarnContext(ctx, "the run could not leave the queue", "run", h.RunID, "error", err)
	}
}

// pruneQueue removes the runs that have ended from the queue, and returns how many wait in it.
func (e *Engine) pruneQueue(ctx context.Context) (int, error) {
	if e.Limit == 0 {
		return 0, nil
	}
	return e.runQueue().Prune(ctx, func(runID string) (bool, error) { return e.hasEnded(ctx, runID) })
}
