package run_test

import (
	"context"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestTheWarningsOfADeadRunLastWithoutTheAdviceToDeployOrRollBack(t *testing.T) {
	h := runlog.Header{Stack: stackRef("App"), Result: runlog.ResultFailed, Diagnostics: diag.Diagnostics{
		{Code: codes.RollbackPending, Next: "Roll back."},
		{Code: "resource_left_over", Next: "The next deploy deletes it."},
		{Code: codes.ResourceRetained},
		{Code: codes.NotRestored, Next: "Deploy."},
		{Code: codes.OutcomeUnknown, Next: "Check the account."},
	}}

	same(t, "the lasting warnings", diag.Diagnostics{
		{Stack: "App", Code: codes.ResourceRetained},
		{Stack: "App", Code: codes.NotRestored},
		{Stack: "App", Code: codes.OutcomeUnknown, Next: "Check the account."},
	}, run.LastingWarnings(h))
}

func TestOnAControlPlaneTheNextRunNamesWhatAnInterruptedOneHasReleased(t *testing.T) {
	for _, dies := range []bool{true, false} {
		w := newWorld(t, "dies ", dies)
		w.strays = true
		w.succeeded(w.deploy(resources(object{"A": showing("1"), "Kept": with(showing("kept"), object{"DeletionPolicy": "Retain"})})))
		m := w.submitDeploy(one("A", showing("2")))
		repeated := silent("stays in AWS")
		if dies {
			m.untilClose()
			m.buried()
			repeated = says("in the interrupted run "+m.runID+", AWS::SNS::Topic", "stays in AWS")
		}
		w.finish(m)

		w.engine.Wake = func(context.Context, string) error { return nil }
		w.succeeded(w.deploy(one("A", showing("3"))), repeated)
		w.succeeded(w.deploy(one("A", showing("4"))), silent("stays in AWS"))
	}
}
