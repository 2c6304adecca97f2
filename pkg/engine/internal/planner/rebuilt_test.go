package planner

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/plan/diff"
)

func TestRebuildingAnIndexNeedsConsent(t *testing.T) {
	diags := guardStateful([]diff.Change{
		{LogicalID: "Orders", Action: diff.ActionUpdate, RebuiltIndexes: []string{"byCustomer"}},
		{LogicalID: "Customers", Action: diff.ActionUpdate},
	})
	if len(diags) != 1 || !diags.HasErrors() || !strings.Contains(diags[0].Summary, "byCustomer of Orders") {
		t.Errorf("the diagnostics are %v", diags)
	}
}
