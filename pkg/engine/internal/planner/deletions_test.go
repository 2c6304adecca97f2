package planner

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestTheDeleteOfALeftoverIsCheckedAgainstThatResource(t *testing.T) {
	ws := &workingstate.State{Record: &state.Record{Resources: map[string]*state.Resource{"Table": {PhysicalID: "current"}}}}
	ws.Cleanup = []state.OldHalf{
		{LogicalID: "Table", Resource: &state.Resource{PhysicalID: "first"}},
		{LogicalID: "Table", Resource: &state.Resource{PhysicalID: "second"}},
		{LogicalID: "Table", Resource: &state.Resource{PhysicalID: "remnant"}, Remnant: true},
	}
	for leftover, want := range map[string]*state.Resource{
		"current": ws.Record.Resources["Table"], "first": ws.Cleanup[0].Resource, "second": ws.Cleanup[1].Resource, "remnant": nil,
	} {
		if got := deletedBy(diff.Change{LogicalID: "Table", Action: diff.ActionDelete, Leftover: leftover}, ws); got != want {
			t.Errorf("the delete of %s is checked against %+v, want %+v", leftover, got, want)
		}
	}
}

func TestThePlanOfARollbackSaysWhetherANestedStackIsRetained(t *testing.T) {
	for action, retained := range map[plan.Action]bool{plan.ActionDelete: false, plan.ActionForget: true} {
		op := plan.Operation{ID: operation.UndoID("Data"), LogicalID: "Data", Type: resourcetype.Stack, Action: action}
		got := nestedInReplay(plan.Replay{Plan: plan.Plan{Operations: []plan.Operation{op}}})
		if len(got) != 1 || !got[0].gone || got[0].retained != retained {
			t.Errorf("%s: got %+v, want one removed stack with retained = %t", action, got, retained)
		}
	}
}

func TestARevertWarnsThatARecreatedTableIsEmpty(t *testing.T) {
	var c comparison
	c.checkRecreated(diff.Change{LogicalID: "Topic", Type: "AWS::SNS::Topic"}, nil)
	c.checkRecreated(diff.Change{LogicalID: "Table", Type: "AWS::DynamoDB::Table"}, nil)
	if got := c.differences; len(got) != 1 || got[0].LogicalID != "Table" || !strings.Contains(got[0].Detail, "created empty") {
		t.Errorf("got %v, want one warning that Table is created empty", got)
	}
}

func TestASlotIsEmptiedOnlyIfItsTargetIsDeleted(t *testing.T) {
	record := &state.Record{Resources: map[string]*state.Resource{
		"Bucket": {ResourceType: "AWS::S3::Bucket", PhysicalID: "orders"},
		"Policy": {ResourceType: "AWS::S3::BucketPolicy", PhysicalID: "orders", Properties: map[string]any{"Bucket": "orders"}},
	}}
	for retain, want := range map[bool]request.SlotChange{false: request.SlotEmptied, true: request.SlotRemoved} {
		changes := []diff.Change{{LogicalID: "Bucket", Action: diff.ActionDelete, Retain: retain}, {LogicalID: "Policy", Action: diff.ActionDelete}}
		got := newStackSlots(addrs.StackRef{Region: "eu-west-1", Name: "App"}, record, nil, changes).holdings
		if len(got) != 1 || got[0].Change != want {
			t.Errorf("with retain = %t: got %+v, want one slot with the change %q", retain, got, want)
		}
	}
}
