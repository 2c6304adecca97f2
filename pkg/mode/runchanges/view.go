package runchanges

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/report/timeline"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// View rebuilds the plan that a stack's run has worked on, from its operations and the stored values. It has no security changes and no
// properties of new resources. ok is false if the values are missing, if the run has changed nothing, or if it is not a deploy or destroy.
func (v Values) View(run *timeline.Run) (view plan.StackView, ok bool) {
	if run.Kind != runlog.KindStack || v.Lacks(run) || run.Command != runlog.CommandDeploy && run.Command != runlog.CommandDestroy {
		return view, false
	}
	stored := map[string]diff.Change{}
	for _, c := range v[run.RunID].Changes {
		if c.Action != diff.ActionCreate && len(c.Changes) > 0 {
			stored[c.LogicalID] = c
		}
	}
	view = plan.StackView{Stack: run.Stack.Name, Account: run.Stack.Account, Region: run.Stack.Region, Unchanged: run.Counts.Unchanged}
	for _, op := range Changes(run) {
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
	view.Outputs = v.OutputsOf(run)
	return view, len(view.Changes)+len(view.Outputs) > 0
}

// OutputsOf returns the changes of a run's outputs, as far as they are stored.
func (v Values) OutputsOf(run *timeline.Run) []diff.OutputChange {
	// The values may be those of a plan run, which lists also the outputs that have turned out to stay.
	return slices.DeleteFunc(slices.Clone(v[run.RunID].Outputs), func(o diff.OutputChange) bool { return !slices.Contains(run.Outputs, o.Name) })
}

// Changes returns the operations of a run that people regard as changes of their own.
func Changes(run *timeline.Run) []*timeline.Op {
	return slices.DeleteFunc(slices.Clone(run.Ops), func(op *timeline.Op) bool { return isPartOfAnother(run, op) })
}

// PropertiesOf returns the names of the top-level properties that an operation changes, in the template or only in AWS.
func PropertiesOf(op *timeline.Op) []string {
	if ResolvesDrift(op) && op.Message != "" {
		return strings.Split(op.Message, ", ")
	}

	names := slices.Clone(op.Properties)
	for _, name := range slices.Concat(op.Reverted, op.Overwritten) {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// ResolvesDrift reports whether `drift --accept` or `drift --revert` has succeeded with an operation.
func ResolvesDrift(op *timeline.Op) bool {
	return op.Status == timeline.Succeeded && (op.Action == "accept" || op.Action == "revert")
}

// isPartOfAnother reports whether an operation reverts another one of the same run, or deletes the old resource of its replacement.
func isPartOfAnother(run *timeline.Run, op *timeline.Op) bool {
	if role := op.Role(); role.Undo {
		return role.Old || run.Command != runlog.CommandRollback
	}

	deletesOld := op.ID == operation.OldID(op.LogicalID) || op.ID == operation.FirstID(op.LogicalID)
	return deletesOld && run.Op(op.LogicalID) != nil
}

// changeOf describes an operation that has no stored values.
func changeOf(op *timeline.Op) diff.Change {
	c := diff.Change{LogicalID: op.LogicalID, Type: op.Type, Action: diff.Action(op.Action)}
	switch op.Action {
	case plan.ActionForget:
		c.Action = diff.ActionDelete
		c.Retain = true
	case plan.ActionRecord:
		c.Action = diff.ActionNone
		c.RecordOnly = true
	}
	if op.Role().Old {
		c.Leftover = op.PhysicalID
	}
	return c
}
