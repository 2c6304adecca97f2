package workingstate

import (
	"maps"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// If a retained resource were taken for a deleted one, gc would delete the assets that it still uses.
func TestOnlyARetainedResourceIsNotedToKeepItsAssets(t *testing.T) {
	var assets Assets
	for _, op := range []runlog.Op{
		{LogicalID: "Retained", Action: string(plan.ActionForget), Status: runlog.OpSucceeded},
		{LogicalID: "Deleted", Action: string(plan.ActionDelete), Status: runlog.OpSucceeded},
		{LogicalID: "NotDeleted", Action: string(plan.ActionDelete), Status: runlog.OpFailed},
		{LogicalID: "Updated", Action: string(plan.ActionUpdate), Status: runlog.OpSucceeded},
	} {
		op.Before = []byte(`{"physicalId": "f", "resourceType": "AWS::Lambda::Function", "properties": {}}`)
		if err := assets.note(op); err != nil {
			t.Fatal(err)
		}
	}
	if !slices.Equal(assets.forgotten, []string{"Retained"}) {
		t.Errorf("the retained resources are %v, want only Retained", assets.forgotten)
	}
	if got := slices.Sorted(maps.Keys(assets.deleted)); !slices.Equal(got, []string{"Deleted"}) {
		t.Errorf("the deleted resources are %v, want only Deleted", got)
	}
}
