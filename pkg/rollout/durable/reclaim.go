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

// hasPendingClaim reports whether a newer rollout has claimed a stack directly after this one, and has not deployed its version.
func (t *turn) hasPendingClaim(s versions.Observed) bool {
	return s.Rank > t.order.Rank() && s.Index(t.order.Version()) == 1 && !s.Versions[0].Complete()
}

// withoutUnusedClaims returns the stacks of an environment as they were before a newer rollout claimed them. If there is no such claim, or
// if a newer rollout has changed any of them, it returns them as they are, and false.
func (t *turn) withoutUnusedClaims(stacks []versions.Observed) (_ []versions.Observed, found bool) {
	before := slices.Clone(stacks)
	for i, s := range stacks {
		if s.Rank <= t.order.Rank() {
			continue
		}
		unchanged, ok := versions.StillAt(s, t.order.Version())
		if !ok || !t.hasPendingClaim(s) {
			return stacks, false
		}
		before[i] = unchanged
		found = true
	}
	return before, found
}

// reclaim takes back the unused claims on the stacks that the revert of a stage is about to change. While a newer rollout may still use
// one, the error is a *step. It leaves the claims that were used, at which the revert then fails as stale.
func (t *turn) reclaim(ctx context.Context, r spec.Return) error {
	if t.order.Revert != nil {
		return nil
	}

	var stacks []versions.Observed
	for _, target := range r.Targets {
		s, err := t.observeRecord(ctx, target.Place)
		if err != nil {
			return err
		}
		if err := t.awaitNewerDeploy(ctx, r.Environment, s); err != nil {
			return err
		}
		stacks = append(stacks, s)
	}

	before, found := t.withoutUnusedClaims(stacks)
	if !found {
		return nil
	}
	for i, seen := range stacks {
		err := t.updateRecord(ctx, seen.Stack, func(record *versions.Record) error {
			if record.Rank != seen.Rank || !slices.Equal(record.Runs, seen.Runs) {
				return pause(kindPark, pollInterval) // There is a further claim.
			}
			record.Rollout = t.order.ID
			record.Rank = t.order.Rank()
			record.Versions = before[i].Versions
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
	if !t.hasPendingClaim(s) {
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

	// The newer rollout may be about to submit its run, or to record the result.
	_, unchanged := versions.StillAt(s, t.order.Version())
	unrecorded := open && unchanged && !s.Versions[0].Untouched
	if len(running) == 0 && !unrecorded {
		return nil
	}

	if stop, err := t.Stopped(ctx, t.order.ID); err != nil || stop != nil {
		return cmp.Or[error](err, stop)
	}
	t.warnOnce("the revert of %s waits for the deploy of the newer rollout %s; unless that rollout fixes the failure, run %s", environment, s.Rollout,
		diag.Slipway("cancel", s.Rollout))
	return pause(kindPark, min(t.now().Sub(t.j.Pending.Since)/10, maxOlderPoll))
}
