package durable

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/revert"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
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

func (e *Engine) current(ctx context.Context, stacks []addrs.StackRef) ([]versions.Current, error) {
	return parallel.Map(stacks, func(stack addrs.StackRef) (versions.Current, error) {
		record, _, err := e.recordOf(ctx, stack)
		if err != nil {
			return versions.Current{}, err
		}
		f, err := e.readStackTree(ctx, stack)
		return versions.Current{Record: record, Family: f.states()}, err
	})
}

func stackRefsOf(targets []spec.Target) []addrs.StackRef {
	return collections.Map(targets, func(target spec.Target) addrs.StackRef { return target.Place })
}

// restoration determines what w has to do besides applying the templates: which resources of earlier app versions it must bring back, and
// which resources it must first move to another logical ID or stack. w is a deploy or a plan.
func (t *turn) restoration(ctx context.Context, w Work) (versions.Restoration, error) {
	if w.Returning {
		return t.restorationOfReturn(ctx, w)
	}
	out := versions.Restoration{Specs: map[addrs.StackRef]*restore.Spec{}}
	records, err := parallel.Map(w.Targets, func(target spec.Target) (*versions.Record, error) {
		r, _, err := t.recordOf(ctx, target.Place)
		return r, err
	})
	if err != nil {
		return out, err
	}
	for _, r := range records {
		out.Specs[r.Stack] = r.LeftByReverts()
	}
	out.Moves, err = t.pendingMoves(ctx, w)
	return out, err
}

func (t *turn) restorationOfReturn(ctx context.Context, w Work) (versions.Restoration, error) {
	returning := stackRefsOf(w.Targets)
	var others []addrs.StackRef
	for _, r := range t.j.Revert.Returns {
		for _, stack := range slices.Concat(r.Left, stackRefsOf(r.Targets)) {
			if r.Environment == w.Environment() && !slices.Contains(returning, stack) && !slices.Contains(others, stack) {
				others = append(others, stack)
			}
		}
	}
	all, err := t.current(ctx, slices.Concat(returning, others))
	if err != nil {
		return versions.Restoration{}, err
	}
	out := versions.Restoring(w.Version, all[:len(returning)], all[len(returning):])
	if len(out.Moves) == 0 {
		return out, nil
	}
	w.Targets = slices.Concat(w.Targets, out.Givers)
	denied := t.checkWorkAllowed(ctx, w.Refactor(tasks.RefactorInput{}))
	if denied != nil && unlessFailure(denied) == nil {
		for _, m := range out.Moves {
			out.Obstacles = append(out.Obstacles, m.To.String()+" has moved to "+m.From.String()+", and the admission policy does not allow the refactor that moves it back")
		}
		out.Moves = nil
		out.Givers = nil
	}
	return out, unlessFailure(denied)
}

// pendingMoves returns the resource moves in w whose resource is still at its old address. Every other move is either done already, or is
// for a resource that this environment never had.
func (t *turn) pendingMoves(ctx context.Context, w Work) ([]revert.Move, error) {
	var pending []revert.Move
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
			pending = append(pending, m)
		}
	}
	return pending, nil
}

// specsOf returns a restore.Spec for each stack in a job. A spec lists the resources of earlier versions that the deploy must bring back.
// It also returns the resource moves that are still to be done, if the job is a plan for approvers or a deploy that applies them itself.
func (t *turn) specsOf(ctx context.Context, j job) (map[addrs.StackRef]*restore.Spec, []tasks.Move, error) {
	if j.work.Command != runlog.CommandDeploy && (!j.preview || j.work.Of != runlog.CommandDeploy) {
		return nil, nil, nil
	}
	if j.prunes {
		specs, err := t.pinnedSpecs(ctx, j.work)
		return specs, nil, err
	}
	r, err := t.restoration(ctx, j.work)
	if err != nil || (!j.preview && !t.appliesMoves(j, r)) {
		return r.Specs, nil, err
	}
	return r.Specs, movesOf(r), nil
}

// movesOf returns the moves of a restoration as a refactor takes them.
func movesOf(r versions.Restoration) []tasks.Move { return collections.Map(r.Moves, revert.Move.Task) }
