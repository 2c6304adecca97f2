package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/internal/core/tasks"
	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// onDrift is the value of --on-drift. If it is empty, a deploy does not check for drift. It implements pflag.Value.
type onDrift string

const (
	driftWarns   onDrift = "warn"
	driftFails   onDrift = "fail"
	driftReverts onDrift = "revert"
)

func (o *onDrift) String() string { return string(*o) }
func (o *onDrift) Type() string   { return "string" }

func (o *onDrift) Set(word string) error {
	if *o = onDrift(word); *o != driftWarns && *o != driftFails && *o != driftReverts {
		return errors.New("it must be warn, fail or revert")
	}
	return nil
}

// beforeDeploy runs a drift check on the stacks that are already deployed. Unless --on-drift is "warn", the deploy continues only if the
// check confirms that there is no drift.
func (o onDrift) beforeDeploy(ctx context.Context, c *change) error {
	if o == "" {
		return nil
	}
	b := c.backend
	f := c.flags
	in := &tasks.DriftInput{SkipAbsent: true}
	t := taskCall{command: tasks.Drift, input: in, stacks: c.stacks, changes: !f.DryRun, options: run.Options{WaitForLock: int(c.options.LockTimeout.Seconds())}}
	report, sure, err := showDrift(ctx, b, t)
	if err != nil || o == driftWarns {
		return err
	}
	left := report.Drifted()
	in.Approved = report.Revertible()
	if o == driftReverts && sure && left > 0 && left == len(in.Approved) {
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
		return refusal("drift_found", fmt.Sprintf("nothing was deployed: there is drift in %d of the resources", left),
			"For modified resources, run `slipway drift STACK` with --revert or --accept. To recreate deleted ones, run `slipway state rm STACK LOGICALID` and deploy again.")
	case !sure:
		return refusal("drift_unchecked", "nothing was deployed: it is not known whether there is drift", "Run the command again, or with --on-drift warn.")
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
