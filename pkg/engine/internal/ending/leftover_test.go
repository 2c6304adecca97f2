package ending

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestTheDeleteOfALeftoverIsCounted(t *testing.T) {
	id := operation.OldID("Task")
	var file planner.File
	file.Plan.Operations = []plan.Operation{{ID: id, LogicalID: "Task", Action: plan.ActionDelete, Phase: plan.PhaseCleanup, Leftover: true}}
	var h runlog.Header
	(&closing{header: &h, file: file, ops: map[string]runlog.Op{id: {Status: runlog.OpSucceeded, Action: plan.ActionDelete}}}).judge()
	if want := (runlog.Counts{Deleted: 1}); h.Counts != want {
		t.Errorf("got the counts %+v, want %+v", h.Counts, want)
	}
}
