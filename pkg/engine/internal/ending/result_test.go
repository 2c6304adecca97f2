package ending

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestCountsAddUp(t *testing.T) {
	times := func(n int) runlog.Counts {
		return runlog.Counts{Created: n, Updated: 2 * n, Replaced: 3 * n, Deleted: 4 * n, Unchanged: 5 * n, Failed: 6 * n, Skipped: 7 * n}
	}
	if got := add(times(1), times(2)); got != times(3) {
		t.Errorf("the sum is %+v, want %+v", got, times(3))
	}
	var c runlog.Counts
	count(&c, runlog.Op{Action: plan.ActionUpdate, Code: codes.Unchanged})
	if c != (runlog.Counts{Unchanged: 1}) {
		t.Errorf("an update that has changed nothing: %+v", c)
	}
}

func TestAReplacementThatDidNotSucceedIsCountedOnce(t *testing.T) {
	for _, c := range []struct {
		action      plan.Action
		status, old runlog.OpStatus
		want        runlog.Counts
	}{
		{plan.ActionReplace, runlog.OpFailed, runlog.OpSkipped, runlog.Counts{Failed: 1}},
		{plan.ActionReplace, runlog.OpSkipped, runlog.OpSkipped, runlog.Counts{Skipped: 1}},
		{plan.ActionReplace, runlog.OpSucceeded, runlog.OpSucceeded, runlog.Counts{Replaced: 1}},
		// In these two an old resource remains beside the current one.
		{plan.ActionReplace, runlog.OpSucceeded, runlog.OpSkipped, runlog.Counts{Replaced: 1, Skipped: 1}},
		{plan.ActionUpdate, runlog.OpFailed, runlog.OpSkipped, runlog.Counts{Failed: 1, Skipped: 1}},
	} {
		var file planner.File
		file.Plan.Operations = []plan.Operation{
			{ID: "A", Action: c.action, Phase: plan.PhaseForward}, {ID: operation.OldID("A"), Action: plan.ActionDelete, Phase: plan.PhaseCleanup},
		}
		var h runlog.Header
		(&closing{header: &h, file: file, ops: map[string]runlog.Op{"A": {Status: c.status, Action: c.action}, operation.OldID("A"): {Status: c.old}}}).judge()
		if h.Counts != c.want {
			t.Errorf("%s %s, the old resource %s: %+v, want %+v", c.action, c.status, c.old, h.Counts, c.want)
		}
	}
}

func TestAnExportThatIsKeptForAnOutputThatHasFailedStaysOne(t *testing.T) {
	outputs := map[string]any{"kept": "v"}
	before := &state.Record{Outputs: outputs, ExportNames: []string{"kept"}}
	if !outputExports(diff.OutputSet{Failed: []string{"Out"}}, before, outputs)["kept"] || outputExports(diff.OutputSet{}, before, outputs)["kept"] {
		t.Fail()
	}
}
