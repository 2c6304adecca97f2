package durable

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestARevertWhoseMovesAJournalPreventsAdvisesTheRollback(t *testing.T) {
	target := func(name string) spec.Target {
		return spec.Target{Place: addrs.StackRef{Account: "111111111111", Region: "eu-west-1", Name: name}}
	}
	revert := Work{Returning: true, Targets: []spec.Target{target("Web"), target("Data")}}
	refused := runlog.Header{Diagnostics: diag.Diagnostics{{Severity: diag.Error, Code: codes.RollbackPending, Stack: "Data~Tables"}}}

	advice, _ := (&Engine{Runs: &run.Engine{}}).adviceFor(revert, refused)

	if want := ". First run `slipway rollback 111111111111/eu-west-1/Data`."; advice.Plain != want {
		t.Errorf("got %q, want %q", advice, want)
	}
}
