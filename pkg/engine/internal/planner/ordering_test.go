package planner

import (
	"maps"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

func TestTheSecondOfTwoEqualRulesWaitsForTheFirst(t *testing.T) {
	rule := func(port string) wantedSlot {
		return wantedSlot{Type: "AWS::EC2::SecurityGroupIngress", Properties: map[string]any{
			"GroupId": "sg-1", "IpProtocol": "tcp", "FromPort": port, "ToPort": port, "CidrIp": "10.0.0.0/16",
		}}
	}
	wanted := map[string]wantedSlot{"First": rule("443"), "Other": rule("80"), "Second": rule("443")}
	var creates plan.Plan
	for _, id := range slices.Sorted(maps.Keys(wanted)) {
		creates.Operations = append(creates.Operations, plan.Operation{ID: id, LogicalID: id, Action: plan.ActionCreate})
	}
	want := map[string][]string{"Second": {"First"}}
	for _, op := range newStackSlots(addrs.StackRef{Region: "eu-west-1", Name: "App"}, nil, wanted, nil).Order(creates).Operations {
		if !slices.Equal(op.DependsOn, want[op.ID]) {
			t.Errorf("%s depends on %v, want %v", op.ID, op.DependsOn, want[op.ID])
		}
	}
}

func TestOnlyACreateOrAReplacementProvidesTheBucketOfAnAsset(t *testing.T) {
	for action, want := range map[diff.Action]bool{diff.ActionCreate: true, diff.ActionReplace: true, diff.ActionUpdate: false} {
		p := Stack{desired: map[string]map[string]any{"Staging": {"BucketName": "assets"}}}
		p.View.Changes = []diff.Change{{LogicalID: "Staging", Type: "AWS::S3::Bucket", Action: action}}
		if got := p.creates(asset.Target{Bucket: "assets"}); got != want {
			t.Errorf("%s: creates = %t, want %t", action, got, want)
		}
	}
}

func TestAChangingExportOfUnknownOriginProtectsItsStackOnlyIfSomethingIsDeleted(t *testing.T) {
	for action, want := range map[diff.Action][]string{diff.ActionDelete: {"App"}, diff.ActionUpdate: nil} {
		p := new(Stack)
		p.exportChanges = map[string]schema.Replacement{"table-name": schema.ReplaceMaybe}
		p.View.Stack = "App"
		p.View.Changes = []diff.Change{{LogicalID: "Table", Action: action}}
		if got := exportsOf(newReferences(nil, nil), []*Stack{p}); len(got) != 1 || !slices.Equal(got[0].Sources, want) || !slices.Equal(got[0].Deletions, want) {
			t.Errorf("%s: got %+v, want one export whose sources and protected deletions are %v", action, got, want)
		}
	}
}
