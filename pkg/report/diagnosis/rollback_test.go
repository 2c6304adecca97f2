package diagnosis

import (
	"fmt"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/report/timeline"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestOnlyAPossibleRollbackIsAdvised(t *testing.T) {
	cancel := func(r *timeline.Run) {
		r.Result = runlog.ResultFailed
		r.Failure = &runlog.Failure{Code: codes.Cancelled, Summary: runlog.SummaryCancelled}
	}
	kill := func(r *timeline.Run) { r.Abandoned = true }

	for name, c := range map[string]struct {
		stop      func(*timeline.Run)
		outermost func(*timeline.Run)
		advised   bool
	}{
		"after a cancellation":        {cancel, func(*timeline.Run) {}, true},
		"after the delete of a store": {cancel, func(r *timeline.Run) { r.DeletedData = true }, false},
		"with an unstable target":     {cancel, func(r *timeline.Run) { r.UnstableTarget = true }, false},
		"after a kill":                {kill, func(*timeline.Run) {}, true},
		"after a kill in the cleanup": {kill, func(r *timeline.Run) { r.Ops[0].Phase = plan.PhaseCleanup }, false},
	} {
		for _, stacks := range [][]string{{"Shop"}, {"Shop", "Shop~Data"}} {
			history := &timeline.Timeline{}
			parent := ""
			for _, stack := range stacks {
				r := &timeline.Run{Ops: []*timeline.Op{{Start: 1}}}
				r.Header = runlog.Header{RunID: stack, Parent: parent, Kind: runlog.KindStack, Command: runlog.CommandDeploy, Stack: addrs.StackRef{Name: stack}}
				c.stop(r)
				history.Runs = append(history.Runs, r)
				parent = stack
			}
			c.outermost(history.Runs[0])

			commands := fmt.Sprint((Reader{}).Diagnose(history).Causes[0].Commands)

			if strings.Contains(commands, "slipway rollback") != c.advised {
				t.Errorf("%s, in %v: the commands are %s", name, stacks, commands)
			}
		}
	}
}
