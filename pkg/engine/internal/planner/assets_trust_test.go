package planner

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/assettrust"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// uncalledJudge panics if it is called.
type uncalledJudge struct{ assettrust.Judge }

func TestTheRulesUnderTheLockAcceptAStackThatHasNoPlan(t *testing.T) {
	planner := Planner{Publishers: uncalledJudge{}}
	at := situation{command: runlog.CommandDeploy, pass: ownRunPass}

	diags, err := planner.judgePlan(t.Context(), underLock, at, request.Request{}, request.Stack{}, nil)

	if err != nil {
		t.Fatal(err)
	}
	if len(diags) > 0 {
		t.Errorf("got %v, want only the errors of the stack's planning", diags)
	}
}
