package command

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestARejectedDeployIsNotReportedAsContinuing(t *testing.T) {
	h := runlog.Header{Kind: runlog.KindDeployment, Command: runlog.CommandDeploy, Status: runlog.StatusClosed, Result: runlog.ResultFailed}
	if next := nextStep(h, nil).Plain; !strings.HasPrefix(next, "Nothing was deployed.") {
		t.Errorf("the advice for a deploy without stack runs is %q", next)
	}
	// Waves > 0 shows that the deploy has begun. The list of its stacks' runs is still empty, as an out-of-date listing could be.
	h.Waves = 1
	if next := nextStep(h, nil).Plain; !strings.Contains(next, "continues from the saved state") {
		t.Errorf("the advice for a deploy that has begun is %q", next)
	}
}
