package durable

import (
	"cmp"
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// A newer rollout claims a stack when it submits its deploy, which may then be rejected, be cancelled or roll back. The stack still runs the
// version of a failed stage, so the revert of that stage waits for the end of that deploy, and takes the claim back if nothing has changed.
//
// The wait has no cycle. It lasts only while the newer rollout has a run, and a run waits only for earlier runs and for its approval.

// hasNewerClaim reports whether a newer rollout has claimed a stack.
func (t *turn) hasNewerClaim(s versions.Observed) bool { return s.Rank > t.order.Rank() }

// isTakenOver reports whether a newer rollout has claimed a stack, and has deployed to it.
func (t *turn) isTakenOver(s versions.Observed) bool {
	return t.hasNewerClaim(s) && s.TakenOver(t.order.Version())
}

// reclaim takes back the unused claims on the stacks that the revert of a stage is about to change. While a newer rollout may still use
// one, the error is a *step. It leaves the claims that were used, at which the revert then fails as stale.
func (t *turn) reclaim(ctx context.Context, r spec.Return) error {
	if t.order.Revert != nil {
		return nil
	}

	var stacks []versions.Observed
	for _, target := range r.Targets {
		record, _, err := t.recordOf(ctx, target.Place)
		if err != nil {
			return err
		}
		if err := t.awaitNewerDeploy(ctx, r.Environment, versions.Observed{Record: *record}); err != nil {
			return err
		}

		s, err := t.compare(ctx, record) // The runs of this record have ended, so their results are known.
		if err != nil {
			return err
		}
		stacks = append(stacks, s)
	}

	if slices.ContainsFunc(stacks, t.isTakenOver) {
		return nil
	}
	for _, seen := range stacks {
		if !t.hasNewerClaim(seen) {
			continue
		}

		err := t.updateRecord(ctx, seen.Stack, func(record *versions.Record) error {
			if record.Rank != seen.Rank || !slices.Equal(record.Runs, seen.Runs) {
				return pause(kindPark, pollInterval) // There is a further claim.
			}
			record.Rollout = t.order.ID
			record.Rank = t.order.Rank()
			if record.Deploy != nil {
				record.Deploy.Version = t.order.Version()
				record.Deploy.Rank = t.order.Rank()
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// awaitNewerDeploy returns a *step until the result of a newer rollout's deploy of a stack is known.
func (t *turn) awaitNewerDeploy(ctx context.Context, environment string, s versions.Observed) error {
	if !t.hasNewerClaim(s) || len(s.Runs) == 0 {
		return nil
	}

	running, err := t.runsWhere(ctx, s.Runs, func(_ string, h runlog.Header) bool { return h.RunID != "" && h.Status != runlog.StatusClosed })
	if err != nil {
		return err
	}
	open, err := t.IsOpen(ctx, s.Rollout)
	if err != nil {
		return err
	}

	last, err := t.header(ctx, s.Runs[len(s.Runs)-1])
	if err != nil {
		return err
	}

	aboutToSubmit := open && last.RunID == ""
	if len(running) == 0 && !aboutToSubmit {
		return nil
	}

	if stop, err := t.Stopped(ctx, t.order.ID); err != nil || stop != nil {
		return cmp.Or[error](err, stop)
	}
	t.warnOnce("the revert of %s waits for the deploy of the newer rollout %s; unless that rollout fixes the failure, run %s", environment, s.Rollout,
		diag.Slipway("cancel", s.Rollout))
	return pause(kindPark, min(t.now().Sub(t.j.Pending.Since)/10, maxOlderPoll))
}
