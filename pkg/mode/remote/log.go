package remote

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// callerLog is a read-only view of the run log for a user of the control plane. Such a user may read each run's header (its status) and
// events. The records of operations contain resource state, so the user may not read them. callerLog therefore reconstructs the operations
// from the events.
type callerLog struct {
	runlog.Store
	plane *Plane
}

// Header implements runlog.Store. Like Events and ListRuns, it waits while DynamoDB is throttled.
func (f callerLog) Header(ctx context.Context, runID string) (h runlog.Header, err error) {
	err = f.plane.retryThrottled(ctx, func() (err error) {
		h, err = f.Store.Header(ctx, runID)
		return err
	})
	h.Failure = f.unmasked(ctx, runID, h.Failure)
	return h, err
}

// UncachedHeader implements runlog.Store.
func (f callerLog) UncachedHeader(ctx context.Context, runID string) (runlog.Header, error) {
	return f.Header(ctx, runID)
}

// unmasked returns a failure in AWS's words if this caller has requested the run, and otherwise as it is.
func (f callerLog) unmasked(ctx context.Context, runID string, failure *runlog.Failure) *runlog.Failure {
	if failure == nil || !strings.Contains(failure.Detail, secret.Mask) {
		return failure
	}
	whole := *failure
	if r, err := f.plane.report(ctx, runID); err == nil && r != nil {
		whole.Detail = cmp.Or(r.Failure, whole.Detail)
	}
	return &whole
}

// Events implements runlog.Store.
func (f callerLog) Events(ctx context.Context, runID, after string) (events []runlog.Event, err error) {
	err = f.plane.retryThrottled(ctx, func() (err error) {
		events, err = f.Store.Events(ctx, runID, after)
		return err
	})
	for i, e := range events {
		events[i].Failure = f.unmasked(ctx, cmp.Or(e.ChildRun, runID), e.Failure)
	}
	return events, err
}

// ListRuns implements runlog.Store.
func (f callerLog) ListRuns(ctx context.Context, filter runlog.Filter) (list []runlog.Header, err error) {
	err = f.plane.retryThrottled(ctx, func() (err error) {
		list, err = f.Store.ListRuns(ctx, filter)
		return err
	})
	return list, err
}

// Ops implements runlog.Store. It reconstructs the run's operations from the run's events.
func (f callerLog) Ops(ctx context.Context, runID string) ([]runlog.Op, error) {
	events, err := f.Events(ctx, runID, "")
	if err != nil {
		return nil, err
	}
	ops := map[string]*runlog.Op{}
	for _, e := range events {
		status, ok := statusOf(e.Type)
		if !ok {
			continue
		}
		id := operationOf(e)
		op := ops[id]
		if op == nil {
			op = &runlog.Op{OpID: id, LogicalID: e.LogicalID, Type: e.ResourceType, Action: plan.Action(e.Action), StartedAt: e.Time}
			ops[id] = op
		}
		if e.Attempt < op.Attempt || op.Status.Ended() && e.Attempt == op.Attempt {
			continue
		}
		if e.Type == runlog.OpProgress {
			op.Waiting = e.Message
		} else if e.Attempt > op.Attempt {
			op.Waiting = ""
		}
		op.Attempt = e.Attempt
		op.Wave = e.Wave
		op.Status = status
		op.PhysicalID = cmp.Or(e.PhysicalID, op.PhysicalID)
		op.ChildRun = cmp.Or(e.ChildRun, op.ChildRun)
		op.Error = e.Error
		op.SetReason(e.Advised.Of(e.Message))
		op.Code = e.Code
		op.Unfinished = e.Code == codes.Unfinished
		if status.Ended() {
			op.FinishedAt = e.Time
		}
	}
	out := make([]runlog.Op, 0, len(ops))
	for _, op := range ops {
		out = append(out, *op)
	}
	slices.SortFunc(out, func(a, b runlog.Op) int { return strings.Compare(a.OpID, b.OpID) })
	return out, nil
}

// OpsByID implements runlog.Store. It returns all operations of the run.
func (f callerLog) OpsByID(ctx context.Context, runID string, _ []string) ([]runlog.Op, error) {
	return f.Ops(ctx, runID)
}

// Op implements runlog.Store.
func (f callerLog) Op(ctx context.Context, runID, opID string) (runlog.Op, error) {
	ops, err := f.Ops(ctx, runID)
	if err != nil {
		return runlog.Op{}, err
	}
	if i := slices.IndexFunc(ops, func(op runlog.Op) bool { return op.OpID == opID }); i >= 0 {
		return ops[i], nil
	}
	return runlog.Op{}, fmt.Errorf("operation %s of run %s: %w", opID, runID, runlog.ErrNotFound)
}

// statusOf returns the operation status that an event type implies. ok is false for the events of a run itself.
func statusOf(t runlog.EventType) (s runlog.OpStatus, ok bool) {
	switch t {
	case runlog.OpStarted, runlog.AssetStarted, runlog.StackStarted:
		return runlog.OpIntent, true
	case runlog.OpProgress, runlog.OpRetry:
		return runlog.OpRunning, true
	case runlog.OpDone, runlog.OpRetain, runlog.AssetPublished, runlog.AssetSkipped, runlog.StackFinished:
		return runlog.OpSucceeded, true
	case runlog.OpFail, runlog.AssetFailed:
		return runlog.OpFailed, true
	case runlog.OpSkip:
		return runlog.OpSkipped, true
	}
	return "", false
}

// operationOf extracts the operation ID from an event's ID, which has the form "wave.operation.type.attempt" (see runlog.EventID). The
// operation ID is the only part that can contain dots.
func operationOf(e runlog.Event) string {
	_, rest, _ := strings.Cut(e.ID, ".")
	if i := strings.LastIndexByte(rest, '.'); i >= 0 {
		rest = rest[:i]
	}
	return strings.TrimSuffix(rest, "."+string(e.Type))
}

// unreachable stands in for the state bucket, which callers of a control plane can't access.
type unreachable struct{}

var _ objectstore.Store = unreachable{}

// ErrUnreachable returns the error for any attempt to use the state bucket.
func ErrUnreachable() diag.Diagnostics {
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "unsupported_in_mode", Summary: "this needs the state of the stacks, which callers of a control plane can't read",
		Detail: "it is in the control plane's state bucket",
		Next:   "If you have permissions for the state bucket, add --direct.",
	}}
}

func (unreachable) Get(context.Context, string) (objectstore.Object, error) {
	return objectstore.Object{}, ErrUnreachable()
}

func (unreachable) Head(context.Context, string) (objectstore.Info, error) {
	return objectstore.Info{}, ErrUnreachable()
}

func (unreachable) Put(context.Context, string, []byte, objectstore.Condition) (string, error) {
	return "", ErrUnreachable()
}

func (unreachable) Delete(context.Context, string, objectstore.Condition) error {
	return ErrUnreachable()
}

func (unreachable) List(context.Context, string, objectstore.Bounds) ([]objectstore.Info, error) {
	return nil, ErrUnreachable()
}

func (unreachable) Versioning() objectstore.Versioned { return nil }
