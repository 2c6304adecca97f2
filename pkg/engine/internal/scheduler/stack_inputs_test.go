package scheduler

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
)

type object = map[string]any

func TestADeletionTakesTheSnapshotThatItsPolicyAsksFor(t *testing.T) {
	before := &state.Resource{PhysicalID: "volume-1", ResourceType: "AWS::EC2::Volume"}
	op := func(action plan.Action, policy string, first bool) plan.Operation {
		return plan.Operation{Action: action, Policy: policy, DeleteFirst: first}
	}
	for _, c := range []struct {
		name    string
		op      plan.Operation
		before  *state.Resource
		replace string
		skip    bool
		want    bool
	}{
		{"a deletion", op(plan.ActionDelete, planner.PolicySnapshot, false), before, "", false, true},
		{"a deletion without a policy", op(plan.ActionDelete, "Delete", false), before, planner.PolicySnapshot, false, false},
		{"a replacement that deletes first", op(plan.ActionReplace, "", true), before, planner.PolicySnapshot, false, true},
		{"one whose template asks for none", op(plan.ActionReplace, planner.PolicySnapshot, true), before, "", false, false},
		{"one that leaves the old half for now", op(plan.ActionReplace, "", false), before, planner.PolicySnapshot, false, false},
		{"an update", op(plan.ActionUpdate, planner.PolicySnapshot, true), before, planner.PolicySnapshot, false, false},
		{"nothing to delete", op(plan.ActionDelete, planner.PolicySnapshot, false), nil, "", false, false},
		{"a run that skips them", op(plan.ActionDelete, planner.PolicySnapshot, false), before, "", true, false},
	} {
		s := turnAt(1, nil)
		s.working = &workingstate.State{}
		s.Request.Options.SkipFinalSnapshot = c.skip
		if got := s.finalSnapshot(c.op, c.before, c.replace); (got != "") != c.want {
			t.Errorf("%s: finalSnapshot = %q, want a snapshot = %t", c.name, got, c.want)
		}
	}
}

func TestTheActionOfAnOperationOnceItsValuesAreKnown(t *testing.T) {
	const topicType = "AWS::SNS::Topic"
	before := &state.Resource{ResourceType: topicType, PhysicalID: "a", Properties: object{"DisplayName": "one"}}
	same, other, fifo := object{"DisplayName": "one"}, object{"DisplayName": "two"}, object{"DisplayName": "one", "FifoTopic": true}
	update := plan.Operation{ID: "A", LogicalID: "A", Type: topicType, Action: plan.ActionUpdate}
	replace := plan.Operation{ID: "A", LogicalID: "A", Type: topicType, Action: plan.ActionReplace, DeleteFirst: true}
	with := func(op plan.Operation, fn func(*plan.Operation)) plan.Operation { fn(&op); return op }
	speculative := with(replace, func(op *plan.Operation) { op.Speculative = true })
	undo := with(update, func(op *plan.Operation) { op.ID = operation.UndoID("A") })
	for _, c := range []struct {
		name        string
		planned     plan.Operation
		before      *state.Resource
		properties  object
		action      plan.Action
		deleteFirst bool
	}{
		{"an update of what has changed", update, before, other, plan.ActionUpdate, false},
		{"an update of what has not", update, before, same, plan.ActionRecord, false},
		{"an update of what can't be changed in place", update, before, fifo, plan.ActionReplace, false},
		{"an update of what is not recorded", update, nil, same, plan.ActionUpdate, false},
		{"a replacement without doubt", replace, before, same, plan.ActionReplace, true},
		{"a replacement that was only possible, of what has not changed", speculative, before, same, plan.ActionRecord, false},
		{"a replacement that was only possible, of what can be changed", speculative, before, other, plan.ActionUpdate, false},
		{"a replacement that was only possible, and is needed", speculative, before, fifo, plan.ActionReplace, true},
		{"a resource of another type", with(speculative, func(op *plan.Operation) { op.Type = "AWS::SQS::Queue" }), before, same, plan.ActionReplace, true},
		{"a creation", with(update, func(op *plan.Operation) { op.Action = plan.ActionCreate }), before, same, plan.ActionCreate, false},
		{"a deletion", with(update, func(op *plan.Operation) { op.Action = plan.ActionDelete }), before, same, plan.ActionDelete, false},
		{"an undo of what is as it was", undo, before, same, plan.ActionRecord, false},
		{"an undo of what is not", undo, before, other, plan.ActionUpdate, false},
		{"an undo of what would be a replacement", undo, before, fifo, plan.ActionUpdate, false},
		{"an undo by a replacement", with(undo, func(op *plan.Operation) { op.Action = plan.ActionReplace }), before, same, plan.ActionReplace, false},
	} {
		if got := reassessed(provider.Request{Type: c.planned.Type}.Schema(), c.planned, c.before, c.properties); got.Action != c.action || got.DeleteFirst != c.deleteFirst {
			t.Errorf("%s: %s, delete first: %v", c.name, got.Action, got.DeleteFirst)
		}
	}
}
