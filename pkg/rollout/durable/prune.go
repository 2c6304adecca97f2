package durable

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/revert"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// A deploy step plans and checks its prune, but leaves the stacks, which a revert would need. When its stage has succeeded, the rollout
// repeats the deploy, which then only prunes. A step outside a stage waits for the end of the rollout.

// postponePrune notes the prune of a step's job for later.
func (t *turn) postponePrune(j *job) {
	if !j.work.Options.Group.Prune || t.summary.Step == nil {
		return
	}
	j.work.Options.Group.PruneLater = true
	later := pendingPrune{
		Stage: t.summary.Step.Position[0], Environment: j.work.Environment(), Options: collections.Omit(j.work.StepOptions, "moves", "recreateVia"),
		Services: collections.Map(j.work.Targets, func(target spec.Target) string { return target.Service }), Reviewed: j.reviewed,
	}
	if j.approved != nil {
		later.Approved = new(*j.approved)
	}
	t.j.Prunes = append(slices.DeleteFunc(t.j.Prunes, func(p pendingPrune) bool {
		return p.Environment == later.Environment && slices.Equal(p.Services, later.Services)
	}), later)
}

// pruneBefore makes the prunes that are due before an event. The version has proven itself by then, so a failure only makes the result partial.
func (t *turn) pruneBefore(ctx context.Context, e rollout.Event) error {
	due := func(p pendingPrune) bool {
		return e.Type == rollout.RolloutSucceeded || (e.Type == rollout.StageSucceeded && p.Stage == e.Data.Position[0])
	}
	for i := slices.IndexFunc(t.j.Prunes, due); i >= 0; i = slices.IndexFunc(t.j.Prunes, due) {
		t.j.Pending = cmp.Or(t.j.Pending, &pendingCall{Since: t.now()})
		err := t.prune(ctx, t.j.Prunes[i])
		if unlessFailure(err) != nil {
			return err
		}
		if err != nil {
			t.j.Partial = true
			t.warn("%s was not pruned: %v", t.j.Prunes[i].Environment, err)
		}
		t.j.Prunes = slices.Delete(t.j.Prunes, i, i+1)
		t.j.Pending = nil
	}
	return nil
}

func (t *turn) prune(ctx context.Context, p pendingPrune) error {
	targets, err := t.order.Services(p.Environment, p.Services)
	if err != nil {
		return err
	}
	j := job{key: "prune", approved: p.Approved, reviewed: p.Reviewed, prunes: true}
	if j.work, err = newWork(t.order, runlog.CommandDeploy, targets, p.Options); err != nil {
		return err
	}
	j.work.Options.OnDrift = ""
	if p.Approved == nil && p.Reviewed == nil {
		if j.reviewed, err = t.planInEvents(ctx, p, targets); err != nil {
			return err
		}
	}
	if t.begun(j.key) == nil {
		groups, err := stackgroup.Index{Objects: t.Runs.Objects, States: t.states()}.Read(ctx)
		departed := slices.DeleteFunc(groups[j.work.Options.Group.Name].Stacks, func(e stackgroup.Entry) bool {
			return slices.ContainsFunc(t.order.Stacks, func(s spec.Stack) bool { return s.Name == e.Name && !s.Removed })
		})
		if err != nil || len(departed) == 0 {
			return asFailure("run_failed", err)
		}
		t.warnOnce("%s is pruned of %s", p.Environment, strings.Join(collections.Map(departed, func(e stackgroup.Entry) string { return e.Name }), ", "))
	}
	_, err = t.runJob(ctx, j)
	return err
}

// pinnedSpecs keeps a repeated deploy to the SSM values that the stage has tested.
func (t *turn) pinnedSpecs(ctx context.Context, w Work) (map[addrs.StackRef]*restore.Spec, error) {
	all, err := parallel.Map(w.Targets, func(target spec.Target) (revert.Stack, error) {
		tree, err := t.readStackTree(ctx, target.Place)
		return revert.Stack{StackRef: target.Place, Family: tree.states(), Returns: true, Version: tree.snapshots()}, err
	})
	if err != nil {
		return nil, err
	}

	specs := revert.MatchResources(all, nil).Specs
	for _, s := range specs {
		s.Revert = false
	}
	return specs, nil
}
