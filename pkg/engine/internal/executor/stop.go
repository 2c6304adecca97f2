package executor

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// A stopping run finishes its writes, spreads nothing further, and hands its waits to the next run. This file lets an operation notice
// that its run is stopping, and decides whether its wait ends.

const (
	// stopGrace is how long a stopping run still waits for a resource to stabilize.
	stopGrace = 3 * time.Second
	// giveUpGrace is how long a stopping run that has lost its lock still waits for a create, in order to learn its ID.
	giveUpGrace = 30 * time.Second
	// stoppingSlice is the longest slice of a stopping run. The lock is checked between slices, so a forced unlock soon takes effect.
	stoppingSlice = 20 * time.Second
	// hostedCheckEvery replaces cancelCheckEvery on a control plane, where the operations of a run can't share their checks.
	hostedCheckEvery = 5 * time.Second
)

// stopWatch lets the operations of one run in one process share their checks for a stop.
type stopWatch struct {
	// users is guarded by AtWork.mu.
	users int

	mu       sync.Mutex
	checked  time.Time
	stopping bool
}

// watchStop returns the watch of the operations that stop for the same objects. The caller must call leave.
func (a *AtWork) watchStop(keys []string, now time.Time) (w *stopWatch, leave func()) {
	a.mu.Lock()
	defer a.mu.Unlock()

	name := strings.Join(keys, " ")
	if a.stops == nil {
		a.stops = map[string]*stopWatch{}
	}
	if a.stops[name] == nil {
		a.stops[name] = &stopWatch{checked: now} // The turn that has chosen the wave has just checked.
	}
	w = a.stops[name]
	w.users++

	return w, func() {
		a.mu.Lock()
		defer a.mu.Unlock()
		w.users--
		if w.users == 0 {
			delete(a.stops, name)
		}
	}
}

// isStopping calls check if the last call is at least an interval ago, and reports whether any call has returned true.
func (w *stopWatch) isStopping(now time.Time, interval time.Duration, check func() bool) bool {
	w.mu.Lock()
	due := !w.stopping && now.Sub(w.checked) >= interval
	if due {
		w.checked = now
	}
	w.mu.Unlock()

	found := due && check()

	w.mu.Lock()
	defer w.mu.Unlock()
	w.stopping = w.stopping || found
	return w.stopping
}

// stopKeys returns the keys of the objects that stop an operation. A recovery does not roll back, so a failure does not stop it.
func stopKeys(o Invocation, input runstore.OperationInput) []string {
	keys := runstore.CancelKeys(o.RunID, input.Root)
	if input.RollsBack() && o.RunStatus == runlog.StatusOpen {
		keys = append(keys, runstore.FailedKey(o.RunID, input.Root, input.State().StackRef))
	}
	return keys
}

// announceFailure stops the other operations of a stack and of its nested stacks after a failure that will be rolled back. If the write
// fails, the next turn stops them.
func (e Executor) announceFailure(ctx context.Context, o Invocation, input runstore.OperationInput, op runlog.Op) {
	failedForGood := op.Status == runlog.OpFailed && isFinal(op)
	if !failedForGood || !input.RollsBack() || o.RunStatus != runlog.StatusOpen || isStopping(op) || input.Nested() {
		return
	}

	key := runstore.FailedKey(o.RunID, input.Root, input.State().StackRef)
	if err := runstore.PutOnce(ctx, e.Waves.Objects, key, &runstore.Failed{At: e.Clock.Now().UTC()}); err != nil {
		e.Logger.WarnContext(ctx, "a failure could not be announced", "run", o.RunID, "op", op.OpID, "error", err)
	}
}

func isStopping(op runlog.Op) bool { return !op.StoppingSince.IsZero() }

// beginStop makes the rest of a call that of a stopping run. A nested stack's own run stops its operations.
func (e Executor) beginStop(c *providerCall, op runlog.Op) runlog.Op {
	if c.input.Nested() {
		return op
	}

	now := e.Clock.Now()
	c.req.Stop = true
	if limit := now.Add(stoppingSlice); limit.Before(c.until) {
		c.until = limit
	}
	if !isStopping(op) {
		op.StoppingSince = now
		op.NotBefore = now
	}
	return op
}

// awaitPoll is sleep for the pause before a poll. It returns early if it finds that the run is stopping. Its checks count toward the
// pause, and their interval is in real time even on a scaled clock.
func (e Executor) awaitPoll(ctx context.Context, o Invocation, c *providerCall, op runlog.Op, pause time.Duration) (_ runlog.Op, left bool, err error) {
	if isStopping(op) || c.input.Nested() {
		left, err = e.sleep(ctx, c.req.Release, pause)
		return op, left, err
	}

	interval := cmp.Or(o.checkEvery, cancelCheckEvery)
	check := func() bool {
		began := e.Clock.Now()
		found := runstore.AnyExists(ctx, e.Waves.Objects, stopKeys(o, c.input))
		pause -= clock.Played(e.Clock, e.Clock.Now().Sub(began))
		return found
	}
	for !o.watch.isStopping(e.Clock.Now(), interval, check) {
		if pause > 0 && e.AtWork.delaysRetry(o, e.Clock.Now()) {
			return op, true, nil
		}

		part := pause
		if clock.Wall(e.Clock)(pause) > interval {
			part = max(clock.Played(e.Clock, interval), time.Millisecond)
		}
		pause -= part

		if left, err = e.sleep(ctx, c.req.Release, part); left || err != nil || pause <= 0 {
			return op, left, err
		}
	}
	return e.beginStop(c, op), false, nil
}

// endOfWait returns when a stopping run ends an operation that is still in progress. ends is false if the run keeps waiting for it.
func (c *providerCall) endOfWait(o Invocation, op runlog.Op) (at time.Time, ends bool) {
	creates := c.input.Creates() && !c.deleting
	known := c.input.Operation.Action == plan.ActionUpdate || (creates && op.PhysicalID != "")

	switch {
	case !isStopping(op):
	case op.OnlyReads && known && c.req.OwnStack == nil:
		return op.StoppingSince.Add(stopGrace), true
	case o.lockLost && creates && (known || op.Handle.Passive || provider.IsCustom(op.Type) || c.req.OwnStack != nil):
		// Any other create is still looking for its resource, or is repeating its request. Both end by themselves.
		return op.StoppingSince.Add(giveUpGrace), true
	}
	return time.Time{}, false
}

// endWait ends an operation at the time that endOfWait has returned.
func (e Executor) endWait(ctx context.Context, c *providerCall, op runlog.Op, progress provider.Progress) (runlog.Op, error) {
	if c.input.Creates() && !c.knowsCreated(op) {
		if op.PhysicalID != "" {
			op.Leaves = op.PhysicalID
		}
		op.PhysicalID = ""
		return notRepeated(op), nil
	}

	if !op.OnlyReads {
		mark := provider.Unfinished{Partial: true, Request: openRequest(op)}
		return e.leaveUnfinished(ctx, c, stopped(op, "the run has lost its lock, and has given it up"), mark, progress)
	}
	return e.leaveUnfinished(ctx, c, stopped(op, reasonNotAwaited), provider.Unfinished{}, progress)
}

// knowsCreated reports whether a create that is still in progress has enough for an entry. A custom resource needs its handler's response,
// and the last resort needs the outputs of its stack. Cloud Control reports a custom name even if that is somebody else's resource.
func (c *providerCall) knowsCreated(op runlog.Op) bool {
	if op.PhysicalID == "" || provider.IsCustom(op.Type) || c.req.OwnStack != nil {
		return false
	}

	_, customName := diff.FixedName(c.req.Schema(), c.input.Recordable())
	return op.OnlyReads || !c.byCloudControl || customName == ""
}

const reasonNotAwaited = "the run has stopped before the resource was stable"

// stopped returns an operation that a stopping run has ended.
func stopped(op runlog.Op, why string) runlog.Op {
	op = failed(op, &provider.Error{Kind: provider.KindFailed, Code: provider.CodeStopped, Message: why})
	op.Code = codes.Stopped
	return op
}

// keptWait says why a stopping run keeps waiting for an operation, for how long, and what gives that up. It returns "" for any other wait.
func (c *providerCall) keptWait(o Invocation, op runlog.Op, progress provider.Progress) diag.Text {
	if !isStopping(op) || o.lockLost || op.NotBefore.Sub(op.StoppingSince) <= stopGrace {
		return diag.Text{}
	}

	var reason string
	switch {
	case op.Doubts > 0:
		reason = "a request has had no response"
	case provider.IsCustom(op.Type):
		reason = "the handler may still be working"
	case c.req.OwnStack != nil:
		reason = "CloudFormation has not finished the request"
	case c.byCloudControl:
		reason = "Cloud Control has not finished the request"
	case c.deleting || c.input.Operation.Action == plan.ActionDelete:
		reason = "a delete can't be stopped"
	case op.Leaves != "":
		reason = "AWS is still spreading the new version"
	default:
		reason = "the operation has writes left"
	}

	limit := "up to AWS's own time limit"
	if deadline := progress.Outstanding.Deadline; !deadline.IsZero() {
		limit = "until " + deadline.UTC().Format("Jan 2 15:04 MST") + " at most"
	} else if op.Doubts > 0 {
		limit = fmt.Sprintf("for at most %d requests", retry.MaxUnknownOutcomes)
	}

	wayOut := diag.Say(diag.Slipway("force-unlock").On(addrs.Outermost(c.input.State().StackRef)), " gives it up")
	if c.pollsCloudControlDelete(op) {
		wayOut = diag.Say("Slipway can't give up a delete that Cloud Control has accepted")
	}
	return diag.Say("the run is stopping, but has to wait because ", reason, ", ", limit, "; ", wayOut)
}
