package closing

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run/internal/ledger"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestCountsAddUp(t *testing.T) {
	times := func(n int) runlog.Counts {
		return runlog.Counts{Created: n, Updated: 2 * n, Replaced: 3 * n, Deleted: 4 * n, Unchanged: 5 * n, Failed: 6 * n, Skipped: 7 * n}
	}
	if got := add(times(1), times(2)); got != times(3) {
		t.Errorf("%+v", got)
	}
	var c runlog.Counts
	if count(&c, plan.Operation{ID: "A"}, runlog.Op{Action: string(plan.ActionUpdate), Reason: ledger.ReasonUnchanged}); c != (runlog.Counts{Unchanged: 1}) {
		t.Errorf("an update that has changed nothing: %+v", c)
	}
}

func TestAnExportThatIsKeptForAnOutputThatHasFailedStaysOne(t *testing.T) {
	outputs := map[string]any{"kept": "v"}
	before := &state.Record{Outputs: outputs, ExportNames: []string{"kept"}}
	if !outputExports(diff.OutputSet{Failed: []string{"Out"}}, before, outputs)["kept"] || outputExports(diff.OutputSet{}, before, outputs)["kept"] {
		t.Fail()
	}
}
