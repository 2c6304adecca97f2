package views

import (
	"testing"

	"github.com/slipway-cdk/slipway/internal/core/tasks"
	"github.com/slipway-cdk/slipway/internal/model/codes"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

func TestAListCallsEachRunWhatItIs(t *testing.T) {
	for want, h := range map[[3]string]runlog.Header{
		{"deploy", "SUCCEEDED", "no changes"}: {Command: runlog.CommandDeploy},
		{"publish-assets", "SUCCEEDED", ""}:   {Command: runlog.CommandDeploy, Audit: &runlog.Audit{Options: []string{"assetsOnly"}}},
		{"drift", "SUCCEEDED", "2 drifted"}:   {Command: tasks.Drift, Counts: runlog.Counts{Drifted: 2}},
		{"drift", "SUCCEEDED", ""}:            {Command: tasks.Drift},
		{"review", "SUCCEEDED", ""}:           {Command: tasks.Approve},
		{"deploy", "REJECTED", "no changes"}:  {Command: runlog.CommandDeploy, Failure: &runlog.Failure{Code: codes.Rejected, Summary: "rejected"}},
	} {
		h.Status = runlog.StatusClosed
		h.Result = runlog.ResultSucceeded
		if h.Failure != nil {
			h.Result = runlog.ResultFailed
		}
		row := runRows([]RunEntry{NewRunEntry(h)})[0]
		if got := [3]string{row.command, row.state, row.changes}; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
