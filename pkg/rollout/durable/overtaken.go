package durable

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// With "supersede: true" in its flow, a step that waits for its requireApproval is overtaken once a newer rollout, other than a revert,
// has claimed one of its stacks in each of its environments. Its request then gets the decision "superseded". A decision is written once,
// so either that or an approver's counts. An approved step finds the claim before it deploys.
//
// The older rollout logs its request and then reads the claims, in park. The newer one writes its claims and then reads the logged
// requests, in endOvertaken. At least one of them therefore sees both.

// stepReply begins the reply of each request for a step's requireApproval.
const stepReply = "step-"

// decideIfOvertaken supersedes a rollout's open approval request if its step is overtaken. It returns the decision that counts, or nil if
// the step is not overtaken. request may be nil.
func (f freshness) decideIfOvertaken(ctx context.Context, request *rollout.Data) (*spec.Decision, error) {
	if request == nil || !strings.HasPrefix(request.Reply, stepReply) || !f.supersedes() {
		return nil, nil
	}

	newer := ""
	stacks := f.stacksOfStep(*request)
	for _, environment := range slices.Sorted(maps.Keys(stacks)) {
		var err error
		if newer, err = f.newerClaimant(ctx, stacks[environment]); err != nil || newer == "" {
			return nil, err
		}
	}
	if newer == "" {
		return nil, nil
	}

	d := &spec.Decision{Reply: request.Reply, Result: overtaken, Name: "rollout " + newer}
	return write(ctx, f.Engine, decisionKey(f.order.ID, request.Reply), d, "")
}

// stacksOfStep returns the stacks of the step that has made an approval request, by environment. The stacks of a driver's step are known
// only from the request's plans.
func (f freshness) stacksOfStep(request rollout.Data) map[string][]addrs.StackRef {
	stacks := map[string][]addrs.StackRef{}
	for _, p := range f.j.Plans {
		if p.Reply == request.Reply {
			stacks[p.Step.Environment] = p.Stacks
		}
	}

	for _, s := range f.order.Steps() {
		if s.Type != spec.DeployType || !slices.Equal(s.Position, request.Position) {
			continue
		}
		for _, environment := range s.Environments { // The plans cover only one batch of them.
			if targets, err := f.order.Services(environment, s.Services); err == nil { // The step has been validated.
				stacks[environment] = stackRefsOf(targets)
			}
		}
	}
	return stacks
}

// newerClaimant returns the ID of a newer rollout, other than a revert, that has claimed one of the stacks. It returns "" if there is none.
func (f freshness) newerClaimant(ctx context.Context, stacks []addrs.StackRef) (string, error) {
	records, err := f.recordsOf(ctx, stacks)
	if err != nil {
		return "", err
	}

	for _, r := range records {
		switch superseded, err := f.hasSupersedingClaim(ctx, r); {
		case err != nil:
			return "", err
		case superseded:
			return r.Rollout, nil
		}

		// A revert replaces the claim of the rollout that it reverts, but the record keeps that rollout's step.
		if last := r.LastDeploy(); last != nil && last.Rank > f.order.Rank() {
			return last.Version, nil
		}
	}
	return "", nil
}

// endOvertaken ends the older rollouts that the claims of w have overtaken. It only logs an error, because another rollout's damaged
// data must not stop this one. The older rollout then finds the claims in its next turn.
func (t *turn) endOvertaken(ctx context.Context, w Work) {
	if !w.Changes() || w.Returning {
		return
	}

	infos, err := t.Runs.Objects.List(ctx, openPrefix, objectstore.Bounds{})
	for _, info := range infos {
		if id := strings.TrimPrefix(info.Key, openPrefix); id != t.order.ID {
			err = errors.Join(err, t.endIfOvertaken(ctx, id, w))
		}
	}
	if err != nil && t.Runs.Logger != nil {
		t.Runs.Logger.WarnContext(ctx, "an overtaken rollout may still wait", "rollout", t.order.ID, "error", err)
	}
}

func (t *turn) endIfOvertaken(ctx context.Context, id string, w Work) error {
	o, err := t.Order(ctx, id)
	if err != nil {
		return err
	}
	sharesStack := slices.ContainsFunc(o.Targets(), func(target spec.Target) bool { return has(w.Targets, target.Place) })
	if !sharesStack || o.Rank() >= t.order.Rank() {
		return nil
	}

	j, summary, err := t.loadLog(ctx, id)
	if err != nil {
		return err
	}
	older := freshness{Engine: t.Engine, order: o, j: j}
	d, err := older.decideIfOvertaken(ctx, summary.Approval)
	if err != nil || d == nil || d.Result != overtaken {
		return err
	}

	c, _, err := read[runner](ctx, t.Engine, openKey(id))
	if err != nil || c == nil {
		return err
	}
	if t.Runs.Holder == "" || !t.isPaused(ctx, c) || !older.onlyHasToClose() {
		return t.wakeIfSignaled(ctx, c)
	}

	// With --local and --direct, no process runs a paused rollout, so this one takes its last turn.
	_, err = t.advance(ctx, id, c)
	return err
}

// onlyHasToClose reports whether an overtaken rollout ends without running a driver, calling a receiver or starting a run. Those
// are left to a command that resumes the rollout.
func (f freshness) onlyHasToClose() bool {
	hasFailedJob := slices.ContainsFunc(f.j.Pending.Jobs, func(p *jobRecord) bool { return p.Failure != nil })
	return len(f.order.Drivers) == 0 && f.order.Callback == "" && !hasFailedJob && len(f.j.Refusals) == 0
}
