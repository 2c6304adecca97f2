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
		{LogicalID: "Retained", Action: plan.ActionForget, Status: runlog.OpSucceeded},
		{LogicalID: "Deleted", Action: plan.ActionDelete, Status: runlog.OpSucceeded},
		{LogicalID: "NotDeleted", Action: plan.ActionDelete, Status: runlog.OpFailed},
		{LogicalID: "Updated", Action: plan.ActionUpdate, Status: runlog.OpSucceeded},
	} {
		op.Before = runlog.EntryOf(`{"physicalId": "f", "resourceType": "AWS::Lambda::Function", "properties": {}}`)
		assets.note(op)
	}
	if !slices.Equal(assets.forgotten, []string{"Retained"}) {
		t.Errorf("the retained resources are %v, want only Retained", assets.forgotten)
	}
	if got := slices.Sorted(maps.Keys(assets.deleted)); !slices.Equal(got, []string{"Deleted"}) {
		t.Errorf("the deleted resources are %v, want only Deleted", got)
	}
}
