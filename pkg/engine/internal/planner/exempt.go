package planner

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// This file sets diff.Change.StatefulExempt. Each exemption needs evidence that the plan's changes alone don't have. Without that evidence,
// the change counts as data at risk.

// exemptRemovals marks the stateful resources that leave a stack without a risk to its data.
func (c *planning) exemptRemovals(ctx context.Context) {
	c.plan.exemptRetainedLogs()
	c.exemptClusterMembers(c.plan.View.Changes)
	c.exemptHarmlessDeletes()
	byDeploy := situationOf(c.req).command == runlog.CommandDeploy || c.req.Stacks[0].Part.Pruned
	if byDeploy && (c.at.pass == deploymentPass || asksIfStateful(c.stack)) {
		c.exemptParameters(ctx)
	}
}

// asksIfStateful reports whether a stack's own run is judged by the level stateful again.
func asksIfStateful(s request.Stack) bool { return s.Approval != nil && s.Approval.Stateful }

// exemptRetainedLogs marks the log groups that stay in AWS.
func (p *Stack) exemptRetainedLogs() {
	for i, change := range p.View.Changes {
		if planrisk.LeavesLogs(change) {
			p.View.Changes[i].StatefulExempt = true
		}
	}
}

// exemptClusterMembers marks the removals and replacements of the database instances whose deployed entries name a cluster.
func (c *planning) exemptClusterMembers(changes []diff.Change) {
	// A rollback may change a logical ID once for each deploy, and the state has the entry only for the first of those changes.
	seen := map[string]bool{}
	for i, change := range changes {
		isFirst := change.Leftover != "" || !seen[change.LogicalID]
		if change.Leftover == "" {
			seen[change.LogicalID] = true
		}

		leaves := change.Action == diff.ActionDelete || change.Action == diff.ActionReplace || change.MayReplace
		if leaves && isFirst && planrisk.IsClusterMember(c.leaving(change).Resource) {
			changes[i].StatefulExempt = true
		}
	}
}

// leaving returns the deployed resource that a change removes or replaces. Its entry is nil if the state lacks it.
func (c *planning) leaving(change diff.Change) state.OldHalf {
	old := state.OldHalf{Resource: workingstate.Entry(c.working.Persisted, change.LogicalID)}
	if change.Leftover == "" {
		return old
	}

	for _, pending := range slices.Concat(c.pending, c.working.Cleanup) {
		if pending.LogicalID == change.LogicalID && pending.Resource.PhysicalID == change.Leftover {
			old = pending
		}
	}
	if old.Resource != nil && old.Resource.PhysicalID != change.Leftover {
		return state.OldHalf{}
	}
	return old
}

// exemptHarmlessDeletes marks the deletes of custom resources and hosted zones that their entries show to be harmless. The remnant of a
// failed create was never in use.
func (c *planning) exemptHarmlessDeletes() {
	for i, change := range c.plan.View.Changes {
		if planrisk.DeleteRisk(change) == "" {
			continue
		}
		old := c.leaving(change)
		if r := old.Resource; r != nil {
			c.plan.View.Changes[i].StatefulExempt = old.Remnant || planrisk.IsHarmlessDelete(r.ResourceType, r.ResolvedProperties())
		}
	}
}

// exemptParameters marks the removed SSM parameters that still have the value which the template gave them.
func (c *planning) exemptParameters(ctx context.Context) {
	c.exemptUnedited(ctx, c.plan.current, c.plan.View.Changes, diff.ActionDelete)
}

// exemptReplacements marks the replacements that risk no data, because they are refused otherwise.
func (c *comparison) exemptReplacements(ctx context.Context) error {
	c.exemptClusterMembers(c.result.Changes)
	c.exemptUnedited(ctx, c.working.Persisted, c.result.Changes, diff.ActionReplace)
	return nil
}

// exemptUnedited marks the SSM parameters that have an action, and still have the value which the template gave them. It reads them, because
// a template often has only a placeholder, which somebody overwrites later. The state lacks a secret value, so that never matches.
func (c *planning) exemptUnedited(ctx context.Context, current *state.Record, changes []diff.Change, action diff.Action) {
	const value = "Value"
	var reads []*liveRead
	for i, change := range changes {
		r := workingstate.Entry(current, change.LogicalID)
		if r != nil && change.Action == action && change.Leftover == "" && resourcetype.Of(r.ResourceType).ValueInTemplate {
			reads = append(reads, &liveRead{change: i, resource: r, properties: []string{value}})
		}
	}
	c.readLive(ctx, reads)
	for _, read := range reads {
		given, _ := jsonvalue.FormatScalar(read.resource.Properties[value])
		live, _ := jsonvalue.FormatScalar(read.found.Properties[value])
		unchanged := read.err == nil && given != "" && live == given
		changes[read.change].StatefulExempt = unchanged || provider.IsNotFound(read.err)
	}
}

// exemptNested marks the removal of a nested stack whose own plan shows what happens to its resources.
func (p *Stack) exemptNested(logicalID string) {
	for i, change := range p.View.Changes {
		if change.LogicalID == logicalID && removesNested(change) {
			p.View.Changes[i].StatefulExempt = true
		}
	}
}

func removesNested(change diff.Change) bool {
	return resourcetype.IsStack(change.Type) && change.Action == diff.ActionDelete && change.Leftover == ""
}

// exemptNestedWithoutData marks the removed nested stacks in which no data is at risk. It is for a stack's own run, whose plan has no plans
// of nested stacks. The run that destroys a nested stack is not judged again, so its parent has to look.
func (planner Planner) exemptNestedWithoutData(ctx context.Context, req request.Request, s request.Stack, p *Stack) error {
	for _, change := range slices.Clone(p.View.Changes) {
		if !removesNested(change) {
			continue
		}
		n := nestedStack{logicalID: change.LogicalID, gone: true, retained: change.Retain}
		child := nestedRequest(s, n)
		gone, diags, err := planner.planGone(ctx, req, child, n, nil)
		if err != nil {
			return err
		}
		if diags.HasErrors() {
			continue
		}
		if err := planner.exemptNestedWithoutData(ctx, req, child, gone); err != nil {
			return err
		}
		if len(planrisk.DataRisks(gone.View)) == 0 {
			p.exemptNested(change.LogicalID)
		}
	}
	return nil
}
