package command

import (
	"cmp"
	"context"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// checkDriftFirst carries out --on-drift for a control plane of release 0.6.0 or earlier, whose plans lack the option. It runs the commands
// drift and drift-revert before the deploy. With any other control plane, and in the other modes, it does nothing.
func (c *change) checkDriftFirst(ctx context.Context) error {
	o := c.options.OnDrift
	if o == "" || c.plane.Capabilities().DriftReport != nil {
		return nil
	}
	c.options.OnDrift = ""
	b := c.backend
	f := c.flags
	in := &tasks.DriftInput{SkipAbsent: true}
	t := taskCall{command: tasks.Drift, input: in, stacks: c.stacks, changes: !f.DryRun, options: run.Options{WaitForLock: int(c.options.LockTimeout.Seconds())}}
	report, sure, err := showDrift(ctx, b, t)
	if err != nil || o == request.WarnOfDrift {
		return err
	}
	left := report.Drifted()
	in.Approved = report.Revertible()
	if o == request.RevertDrift && sure && left > 0 && left == len(in.Approved) {
		if f.DryRun {
			b.streams.Notice("The deploy would revert this drift first.")
			return nil
		}
		if !f.Yes && f.cdkCompat.RequireApproval != approveNever {
			if err := confirm(ctx, b.streams, "Revert these changes?"); err != nil {
				return err
			}
		}
		t.command = tasks.DriftRevert
		if report, sure, err = showDrift(ctx, b, t); err != nil {
			return err
		}
		left = report.Drifted()
	}
	switch {
	case left > 0:
		return refusal(codes.DriftFound, fmt.Sprintf("nothing was deployed: there is drift in %d of the resources", left), report.Advice())
	case !sure:
		return refusal(codes.DriftUnchecked, "nothing was deployed: it is not known whether there is drift", "Run the command again, or with --on-drift warn.")
	}
	return nil
}

// showDrift checks stacks for drift as part of a deploy, and prints what it finds. sure is true if the check skipped nothing.
func showDrift(ctx context.Context, b *backend, t taskCall) (report tasks.DriftReport, sure bool, err error) {
	out, err := runTask[tasks.DriftReport](ctx, b, t)
	found := headerDiagnostics(out.Header)
	if err := cmp.Or(err, ctx.Err(), found.Err()); err != nil || out.Report == nil {
		return report, false, err
	}
	b.streams.Drift(b.streams.Err, *out.Report)
	b.streams.Diagnostics(found)
	return *out.Report, out.Header.Result == runlog.ResultSucceeded, nil
}
