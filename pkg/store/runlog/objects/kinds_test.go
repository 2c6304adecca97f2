package objects

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Neither package may import the other.
func TestTheRunLogAndThePlanAgreeOnTheKindOfAnAsset(t *testing.T) {
	if runlog.AssetOperation != string(plan.KindAsset) {
		t.Errorf("the run log has %q, and the plan %q", runlog.AssetOperation, plan.KindAsset)
	}
}
