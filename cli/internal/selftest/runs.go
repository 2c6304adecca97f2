package selftest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/resume"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func (t *Test) deploy(ctx context.Context, stack, resources string) (string, error) {
	return t.submit(ctx, runlog.CommandDeploy, stack, resources)
}

// submit starts to deploy or destroy a stack, and returns the run's ID. It ignores the cancellation of ctx, so that the
// caller always learns the ID of a run that was started.
func (t *Test) submit(ctx context.Context, command runlog.Command, stack, resources string) (string, error) {
	asm, err := t.writeApp(stack, resources, "")
	if err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), runTimeout)
	defer cancel()
	return t.Plane.Submit(ctx, asm, asm.Stacks, run.Submission{Command: command, Caller: t.Caller, Options: request.Options{WaitForLock: int(runTimeout.Seconds())}})
}

// await waits for a run to end and returns its summary. After a timeout or Ctrl-C, await cancels the run, because a run that kept going
// could recreate the stack after the self-test has destroyed it.
func (t *Test) await(ctx context.Context, runID string) (runlog.Header, error) {
	waiting, stop := context.WithTimeout(ctx, runTimeout)
	defer stop()
	h, err := t.Plane.Wait(waiting, runID)
	if err == nil {
		return h, nil
	}
	if ctx.Err() != nil {
		t.Progress("interrupted, and cleaning up; another Ctrl-C leaves the stack in your account")
	}
	cancelling, done := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
	defer done()
	if t.Plane.Cancel(cancelling, runID, t.Caller) == nil {
		_, _ = t.Plane.Wait(cancelling, runID) // Ignore the error, because the later destroy waits for the stack's lock anyway.
	}
	return h, fmt.Errorf("waiting for run %s: %w", runID, err)
}

// verify waits for the run that a self-test step has started, and checks that it had the expected result. It returns a text that says how
// long the run took.
func (t *Test) verify(ctx context.Context, runID string, r route, s step, began time.Time) (string, error) {
	h, err := t.await(ctx, runID)
	if err != nil {
		return "", err
	}
	took := t.Clock.Now().Sub(began)
	events, err := t.stackEvents(ctx, runID)
	if err != nil {
		return "", err
	}
	rolledBack := slices.ContainsFunc(events, func(e runlog.Event) bool { return e.Type == runlog.RollbackStarted })
	fails := s.want.Failed > 0
	if !fails && h.Result != runlog.ResultSucceeded {
		return "", unexpected(h)
	}
	if h.Counts != s.want || rolledBack != fails || (h.Result == runlog.ResultSucceeded) == fails {
		return "", fmt.Errorf("%w; it counts %+v, and should count %+v", unexpected(h), h.Counts, s.want)
	}
	if !r.modelled {
		return fmt.Sprintf("%.1f s", took.Seconds()), nil
	}
	detail := fmt.Sprintf("%.1f s, with an overhead of %.1f s", took.Seconds(), max(took-busy(events), 0).Seconds())
	if s.model > 0 {
		detail += fmt.Sprintf(" (the model has about %d s)", s.model)
	}
	return detail, nil
}

func unexpected(h runlog.Header) error {
	if h.Failure == nil {
		return fmt.Errorf("run %s ended as %s", h.RunID, h.Result)
	}
	return fmt.Errorf("run %s ended as %s: %s", h.RunID, h.Result, diag.Diagnostic{Summary: h.Failure.Summary, Detail: h.Failure.Detail}.Error())
}

// stackEvents returns the events of the single stack that a run has deployed. Those events belong to a child run, which it looks up first.
func (t *Test) stackEvents(ctx context.Context, runID string) ([]runlog.Event, error) {
	events, err := t.Plane.Log().Events(ctx, runID, "")
	for _, e := range events {
		if e.ChildRun != "" {
			return t.Plane.Log().Events(ctx, e.ChildRun, "")
		}
	}
	return nil, err
}

// busy returns the total time during which at least one operation was in progress.
func busy(events []runlog.Event) (total time.Duration) {
	start := func(e runlog.Event) time.Time { return e.Time.Add(-time.Duration(e.DurationMs) * time.Millisecond) }
	var counted time.Time
	for _, e := range slices.SortedFunc(slices.Values(events), func(a, b runlog.Event) int { return start(a).Compare(start(b)) }) {
		if (e.Type == runlog.OpDone || e.Type == runlog.OpFail) && e.Time.After(counted) {
			total += min(e.Time.Sub(start(e)), e.Time.Sub(counted))
			counted = e.Time
		}
	}
	return total
}

// destroy destroys a route's stack, and deletes the stack's history. With --direct, it starts over if the machine was offline or asleep.
func (t *Test) destroy(ctx context.Context, r route) error {
	var h runlog.Header
	err := resume.Repeat(ctx, t.Plane, func() error {
		id, err := t.submit(ctx, runlog.CommandDestroy, r.stack, changed)
		if err == nil {
			h, err = t.await(ctx, id)
		}
		return err
	})
	if err != nil {
		return err
	}
	if h.Result != runlog.ResultSucceeded {
		return unexpected(h)
	}
	state := r.state()
	left, err := state.List(ctx, layout.State.Prefix(r.statePrefix, r.stack), objectstore.Bounds{})
	if slices.ContainsFunc(left, func(info objectstore.Info) bool { return layout.State.Matches(info.Key) }) {
		return errors.New("the destroy has left the stack's state")
	}
	for _, info := range left {
		err = errors.Join(err, state.Delete(ctx, info.Key, objectstore.Condition{}))
	}
	return err
}
