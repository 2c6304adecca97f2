package durable

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/option"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// claimAll reserves the stacks of a new run for this rollout, so that older rollouts can no longer change them. If an older rollout has an
// unfinished run that the new run must wait for, claimAll returns that run's ID. Otherwise it returns "".
func (t *turn) claimAll(ctx context.Context, w Work, req request.Request, states []observed) (after string, err error) {
	if err := t.supersedeOlder(ctx, w, req.RunID); err != nil {
		return "", err
	}

	claims, err := t.prepareClaims(ctx, w, states)
	if err != nil {
		return "", err
	}

	// The first stack decides between two rollouts that claim the same stacks at the same time, so the one that loses it claims no other.
	// A claim is no lock, and waits for nothing. The other claims therefore need no order.
	lead := min(len(claims), 1)
	var unfinished []string
	for _, batch := range [][]stackClaim{claims[:lead], claims[lead:]} {
		earlier, err := parallel.Map(batch, func(c stackClaim) ([]string, error) { return t.claim(ctx, c.stack, req.RunID, w.Command, c.push) })
		if err != nil {
			return "", t.waitIfHeld(err)
		}
		unfinished = append(unfinished, slices.Concat(earlier...)...)
	}

	switch unfinished = collections.SortUnique(unfinished); len(unfinished) {
	case 0:
		return "", nil
	case 1:
		t.warn("run %s waits for the run %s of an older rollout", req.RunID, unfinished[0])
		return unfinished[0], nil
	}
	// Several older runs are unfinished, but a run can wait for only one other run. Check again later.
	return "", pause(kindPark, pollInterval)
}

// stackClaim has the arguments of turn.claim for one stack.
type stackClaim struct {
	stack addrs.StackRef
	// push adds the run's intended change to the stack's record. It may be nil.
	push func(*versions.Record) error
}

// prepareClaims returns a claim for each target of w, in their order. states has the current state of each.
func (t *turn) prepareClaims(ctx context.Context, w Work, states []observed) (_ []stackClaim, err error) {
	pushes := (w.Command == runlog.CommandDeploy || w.Command == tasks.Refactor) && !w.Returning && !t.order.Legacy
	app := ""
	if pushes {
		if app, err = t.appOf(ctx, w.Environment()); err != nil {
			return nil, err
		}
	}

	indexes := make([]int, len(w.Targets))
	for i := range indexes {
		indexes[i] = i
	}

	return parallel.Map(indexes, func(i int) (stackClaim, error) {
		target := w.Targets[i]
		now := states[i]
		c := stackClaim{stack: target.Place}
		switch {
		case pushes:
			c.push = func(r *versions.Record) (err error) {
				var stored *deployed.Record
				if len(r.Versions) > 0 { // Only the versions of earlier releases need it.
					stored, err = t.deployedRecord(ctx, r.Stack)
				}

				r.App = app
				options := collections.Omit(w.StepOptions, option.RequireApproval) // A revert has its own reasons to ask.
				r.Claim(versions.Deploy{Version: w.Version, Rank: t.order.Rank(), Target: target, Options: options}, stored, now.summary())
				return err
			}
		case w.Returning:
			c.push = func(r *versions.Record) error { return t.freshness().noteDiscarded(ctx, r, now) }
		}
		return c, nil
	})
}
