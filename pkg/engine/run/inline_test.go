package run

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAnOperationHasThePhysicalIDOfTheCurrentResource(t *testing.T) {
	a, b := &state.Resource{PhysicalID: "a"}, &state.Resource{PhysicalID: "b"}
	for _, c := range []struct {
		before, after *state.Resource
		id            string
	}{{a, b, "b"}, {a, nil, "a"}, {nil, b, "b"}, {nil, nil, ""}} {
		var op runlog.Op
		if err := workingstate.SetRecords(&op, c.before, c.after); err != nil || op.PhysicalID != c.id || (!op.Before.IsZero()) != (c.before != nil) || (!op.After.IsZero()) != (c.after != nil) {
			t.Errorf("got %+v, %v, want the given entries and the physical ID %q", op, err, c.id)
		}
	}
}
