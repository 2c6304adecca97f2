package planner

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/state/resend"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// This file plans what follows from the recreation of a resource. Package resend has the rule.

// noteReaders sets the Readers of each operation that may create a resource, and notes the recreations for the readers in other stacks.
func (c *comparison) noteReaders(context.Context) error {
	c.plan.recreated = recreatedByDeploy(c.result)
	readers := map[string]map[string][]string{}
	for id, refs := range c.deps {
		if workingstate.Entry(c.working.Persisted, id) == nil {
			continue
		}
		for _, ref := range refs {
			properties := resend.PropertiesOf(ref)
			if len(properties) == 0 || slices.Contains(readers[ref.Target][id], properties[0]) {
				continue
			}
			if readers[ref.Target] == nil {
				readers[ref.Target] = map[string][]string{}
			}
			readers[ref.Target][id] = append(readers[ref.Target][id], properties...)
		}
	}
	mayBeGone := map[string]bool{}
	for _, change := range c.result.Changes {
		mayBeGone[change.LogicalID] = change.Resend != nil
	}
	ops := c.plan.file.Plan.Operations
	for i, op := range ops {
		creates := op.Action == plan.ActionCreate || op.Action == plan.ActionReplace
		if op.ID == op.LogicalID && (creates || op.Speculative || mayBeGone[op.ID] || resourcetype.IsStack(op.Type)) {
			ops[i].Readers = readers[op.ID]
		}
	}
	return nil
}

// addFollowUps adds the follow-ups to the replay of a rollback journal. It returns what they are expected to do, by logical ID.
func (c *planning) addFollowUps(ctx context.Context, replay *plan.Replay) (map[string]*diff.Resend, error) {
	passed := c.stack.RecreatedByParent()
	if len(replay.Plan.Operations)+len(passed) == 0 {
		return nil, nil
	}
	reverted := map[string]workingstate.Reverted{}
	for id, undone := range replay.Undone {
		reverted[id] = workingstate.Reverted{Before: undone.Before}
	}
	used := map[string]bool{}
	for _, r := range c.working.Record.Resources {
		maps.Copy(used, collections.Set(r.Dependencies))
	}
	for _, entry := range replay.Entries {
		runID := replay.Segments[entry.Segment].RunID
		if !resourcetype.IsStack(entry.Type) || !used[entry.LogicalID] || len(entry.Operations) == 0 || runID == "" {
			continue
		}
		op, err := c.Runs.Op(ctx, runID, entry.LogicalID)
		if err != nil && !errors.Is(err, runlog.ErrNotFound) {
			return nil, fmt.Errorf("reading %s of run %s: %w", entry.LogicalID, runID, err)
		}
		id, _ := operation.CutUndo(entry.Operations[0])
		reverted[id] = workingstate.Reverted{Before: reverted[id].Before, Recreated: slices.Concat(reverted[id].Recreated, op.Recreated)}
	}
	var resends map[string]*diff.Resend
	replay.Plan, resends = workingstate.FollowUps{
		Record: c.working.Record, Reverted: reverted, Stale: c.working.StaleNames(passed), Left: c.req.Options.Orphans, Types: c.plan.file.Facts.Types,
	}.Add(replay.Plan)
	return resends, nil
}

// withResends adds to the changes that a plan shows what is written again. It returns how many resources had no change before.
func (p *Stack) withResends(resends map[string]*diff.Resend, typeOf func(id string) string) (added int) {
	rest := maps.Clone(resends)
	for i, c := range p.View.Changes {
		if rest[c.LogicalID] == nil || c.Leftover != "" {
			continue
		}
		p.View.Changes[i].Resend = rest[c.LogicalID]
		p.View.Changes[i].Revise(diff.WrittenAgain)
		delete(rest, c.LogicalID)
	}
	for _, id := range slices.Sorted(maps.Keys(rest)) {
		p.View.Changes = append(p.View.Changes, diff.Change{LogicalID: id, Type: typeOf(id), Action: diff.ActionUpdate, Speculative: true, Resend: rest[id]})
	}
	return len(rest)
}

// showPredictedResends shows what is written again because of a recreation in a parent or a nested stack.
func (p *Stack) showPredictedResends(expected predictedChanges) {
	resends := map[string]*diff.Resend{}
	for id, c := range expected.resources {
		if c.Resend != nil {
			resends[id] = c.Resend
		}
	}
	added := p.withResends(resends, func(id string) string { return expected.resources[id].Type })
	p.View.Unchanged -= added
	for i := len(p.View.Changes) - added; i < len(p.View.Changes); i++ {
		c := &p.View.Changes[i]
		c.ConstructPath = p.current.Resources[c.LogicalID].ConstructPath()
	}
}

// inherited returns diff.Input.Recreated for the prediction of a stack whose parent recreates resources with the given names.
func inherited(in diff.Input, names []string) map[string][]string {
	if len(names) == 0 || in.Record == nil {
		return in.Recreated
	}
	all := collections.Merge(in.Recreated)
	for id := range in.Record.Resources {
		all[id] = slices.Concat(all[id], names)
	}
	return all
}

// recreatedInOutputs returns the names of the recreated resources that a stack's deployed outputs refer to. passed are those of its parent.
func recreatedInOutputs(in diff.Input, result diff.Result, passed []string) []string {
	if in.Record == nil {
		return nil
	}
	names := slices.Clone(passed)
	for _, c := range result.Changes {
		names = append(names, result.Recreated(c.LogicalID)...)
	}
	return physical.Mentioned(in.Record.Outputs, names)
}
