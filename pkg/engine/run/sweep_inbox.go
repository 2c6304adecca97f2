package run

import (
	"context"
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/engine/inboxnotice"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// sweepInboxNotices makes sure that every upload which the trigger has announced ends in a run, and deletes the notices of the runs that have ended.
func (e *Engine) sweepInboxNotices(ctx context.Context) error {
	if e.Start == nil || e.Ending == nil || !e.mode().Admits {
		return nil
	}
	ids, err := inboxnotice.Before(ctx, e.Objects, e.Clock.Now().Add(-unstartedGrace))
	errs := []error{err}
	for _, id := range ids {
		if err := e.sweepInboxNotice(ctx, id); err != nil {
			errs = append(errs, fmt.Errorf("checking the upload of run %s: %w", id, err))
		}
	}
	return errors.Join(errs...)
}

func (e *Engine) sweepInboxNotice(ctx context.Context, runID string) error {
	h, err := e.runs().Header(ctx, runID)
	if err == nil && h.Status == runlog.StatusClosed {
		return inboxnotice.Delete(ctx, e.Objects, runID)
	}
	if !errors.Is(err, runlog.ErrNotFound) {
		return err
	}
	n, err := inboxnotice.Read(ctx, e.Objects, runID)
	if err != nil || n == nil || n.Plane != e.Plane {
		return err
	}
	x := n.Execution
	ending, err := e.Ending(ctx, x.Name())
	if err != nil {
		return err
	}
	if ending == nil {
		input, err := x.Input()
		if err != nil {
			return err
		}
		return e.Start(ctx, x.Name(), input)
	}
	// The execution has failed before it created the run. A failed run tells the uploader so.
	caller, err := e.Admission.Caller(x.Upload)
	if err != nil {
		caller = ""
	}
	h = runlog.Header{
		RunID: runID, Kind: runlog.KindDeployment, Command: x.Command, Root: runID, Owner: state.Owner(caller, runID), Execution: x.Name(),
		Status: runlog.StatusNew, CreatedAt: e.Clock.Now().UTC(), Audit: &runlog.Audit{Principal: caller, Uploader: n.ForAudit()},
	}
	if _, err := e.Log.CreateRun(ctx, h); err != nil && !errors.Is(err, runlog.ErrExists) {
		return err
	}
	_, err = e.recoverWithCause(ctx, runID, ending)
	return err
}
