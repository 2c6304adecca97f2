package views

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestTheRunOfAnUploadWithAFlowNamesItsRollout(t *testing.T) {
	h := runlog.Header{
		RunID: "r1", Root: "r1", Kind: runlog.KindDeployment, Command: runlog.CommandDeploy, Status: runlog.StatusClosed, Result: runlog.ResultSucceeded,
		Audit: &runlog.Audit{Principal: "inbox/web", Flow: "flow.yaml", StartedRollout: "270102080404123456"},
	}
	var out strings.Builder

	(&Streams{Out: Stream{Writer: &out}}).RunTable([]RunEntry{NewRunEntry(h)})

	if want := "STARTED ROLLOUT  see rollout 270102080404123456"; !strings.Contains(out.String(), want) {
		t.Errorf("the list lacks %q:\n%s", want, &out)
	}
}
