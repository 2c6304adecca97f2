package durable

import (
	"context"
	"maps"

	"github.com/slipway-cdk/slipway/pkg/engine/revert"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// stackTree maps stack names to states, for one stack and its nested stacks. Stacks without state are omitted.
type stackTree map[string]observed

// stackTreeOf reads the states of a stack's nested stacks. The last argument is the state of the stack itself.
func (e *Engine) stackTreeOf(ctx context.Context, stack addrs.StackRef, now observed) (stackTree, error) {
	if now.record == nil {
		return stackTree{}, nil
	}
	all := stackTree{stack.Name: now}
	for id, r := range now.record.Resources {
		if !resourcetype.IsStack(r.ResourceType) {
			continue
		}
		nested := stack
		nested.Name = state.NestedStackName(stack.Name, id)
		below, err := e.readStackTree(ctx, nested)
		if err != nil {
			return nil, err
		}
		maps.Copy(all, below)
	}
	return all, nil
}

func (e *Engine) readStackTree(ctx context.Context, stack addrs.StackRef) (stackTree, error) {
	now, err := e.observe(ctx, stack)
	if err != nil {
		return nil, err
	}
	return e.stackTreeOf(ctx, stack, now)
}

func (f stackTree) states() revert.Family {
	states := revert.Family{}
	for name, now := range f {
		states[name] = now.record
	}
	return states
}

func (f stackTree) snapshots() map[string]restore.Snapshot {
	snapshots := map[string]restore.Snapshot{}
	for name, now := range f {
		snapshots[name] = restore.Take(now.record, now.generation)
	}
	return snapshots
}

func stackRefsOf(targets []spec.Target) []addrs.StackRef {
	return collections.Map(targets, func(target spec.Target) addrs.StackRef { return target.Place })
}

// pendingMoves returns the resource moves in w whose resource is still at its old address. Every other move is either done already, or is
// for a resource that this environment never had.
func (t *turn) pendingMoves(ctx context.Context, w Work) ([]tasks.Move, error) {
	var pending []tasks.Move
	for _, m := range w.Moves {
		var entries [2]*state.Resource
		for i, at := range []revert.Address{m.From, m.To} {
			now, err := t.observe(ctx, at.StackRef)
			if err != nil {
				return nil, err
			}
			if now.record != nil {
				entries[i] = now.record.Resources[at.LogicalID]
			}
		}
		if entries[0] != nil && entries[1] == nil {
			pending = append(pending, m.Task())
		}
	}
	return pending, nil
}

// specsOf returns a restore.Spec for each stack in a job. A spec lists the resources of earlier versions that the deploy must bring back.
// It also returns the resource moves that are still to be done, if the job is a plan for approvers.
func (t *turn) specsOf(ctx context.Context, j job) (map[addrs.StackRef]*restore.Spec, []tasks.Move, error) {
	if j.work.Returning || (j.work.Command != runlog.CommandDeploy && (!j.preview || j.work.Of != runlog.CommandDeploy)) {
		return nil, nil, nil
	}
	if j.prunes {
		specs, err := t.pinnedSpecs(ctx, j.work)
		return specs, nil, err
	}

	records, err := t.recordsOf(ctx, stackRefsOf(j.work.Targets))
	if err != nil {
		return nil, nil, err
	}
	specs := map[addrs.StackRef]*restore.Spec{}
	for _, r := range records {
		specs[r.Stack] = r.LeftByReverts()
	}
	if !j.preview {
		return specs, nil, nil
	}

	moves, err := t.pendingMoves(ctx, j.work)
	return specs, moves, err
}
