package runchanges

import (
	"strings"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/report/timeline"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// View rebuilds the plan that a stack's run has worked on, from its operations and the stored values. It has no outputs, no security
// changes and no properties of new resources. ok is false if the values are missing, if the run had no operations, or if it is not a deploy
// or destroy.
func (v Values) View(run *timeline.Run) (view plan.StackView, ok bool) {
	if run.Kind != runlog.KindStack || v.Lacks(run) || run.Command != runlog.CommandDeploy && run.Command != runlog.CommandDestroy {
		return view, false
	}
	stored := map[string]diff.Change{}
	for _, c := range v[run.RunID] {
		if c.Action != diff.ActionCreate && len(c.Changes) > 0 {
			stored[c.LogicalID] = c
		}
	}
	view = plan.StackView{Stack: run.Stack.Name, Account: run.Stack.Account, Region: run.Stack.Region, Unchanged: run.Counts.Unchanged}
	for _, op := range run.Ops {
		if isPartOfAnother(run, op) {
			continue
		}
		c, known := stored[op.LogicalID]
		if known && run.Result == runlog.ResultSucceeded && op.Status == timeline.Skipped {
			continue // The update was planned for a value that turned out to be the same.
		}
		if !known || op.ID != op.LogicalID {
			c = changeOf(op)
		}
		c.Origin = op.Origin
		view.Changes = append(view.Changes, c)
	}
	return view, len(view.Changes) > 0
}

// isPartOfAnother reports whether an operation reverts another one, or deletes the old resource of a replacement in the same run.
func isPartOfAnother(run *timeline.Run, op *timeline.Op) bool {
	if plan.RoleOf(op.ID).Undo {
		return true
	}
	suffix := strings.TrimPrefix(op.ID, op.LogicalID)
	return (suffix == plan.OldSuffix || suffix == plan.FirstSuffix) && run.Op(op.LogicalID) != nil
}

// changeOf describes an operation that has no stored values.
func changeOf(op *timeline.Op) diff.Change {
	c := diff.Change{LogicalID: op.LogicalID, Type: op.Type, Action: diff.Action(op.Action)}
	switch plan.Action(op.Action) {
	case plan.ActionForget:
		c.Action = diff.ActionDelete
		c.Retain = true
	case plan.ActionRecord:
		c.Action = diff.ActionNone
		c.RecordOnly = true
	}
	if plan.RoleOf(op.ID).Old {
		c.Leftover = op.PhysicalID
	}
	return c
}
