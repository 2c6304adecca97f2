package timeleft

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAFinishedStackDoesNotAffectTheSameNameInAnotherAccount(t *testing.T) {
	planned := func(account, region string) plan.StackView {
		return plan.StackView{Stack: "web", Account: account, Region: region, Changes: []diff.Change{{LogicalID: "Jobs", Action: diff.ActionCreate}}}
	}
	f := New(nil, []plan.StackView{planned("1", "us"), planned("2", "us"), planned("2", "eu")})
	f.Events([]runlog.Event{
		{Type: runlog.RunFinished, Stack: "web", Account: "1", Region: "us"},
		{Type: runlog.RunFinished, Stack: "web", Account: "2", Region: "eu"},
	})
	if _, waits := f.left[Operation{Stack: "web", Account: "2", Region: "us", LogicalID: "Jobs", Action: "create"}]; !waits || len(f.left) != 1 {
		t.Errorf("these operations are left: %v", f.left)
	}
}
