package console

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

func TestTheWarningOfARevertKeepsItsAdvice(t *testing.T) {
	const advice = "Approving the revert accepts that."
	replaced := diff.Change{LogicalID: "Jobs", Type: "AWS::SQS::Queue", Action: diff.ActionReplace, Stateful: true}
	shown := ofRollout(spec.Plan{
		Stacks:   []plan.StackView{{Stack: "Shop", Changes: []diff.Change{replaced}}},
		Warnings: diag.Diagnostics{{Severity: diag.Warning, Code: codes.DataLoss, Stack: "Shop", LogicalID: "Jobs", Summary: "it loses data", Next: advice}},
	})

	if len(shown.Warnings) != 1 {
		t.Fatalf("the warnings are %q, want one", shown.Warnings)
	}
	if !strings.HasSuffix(shown.Warnings[0], advice) {
		t.Errorf("the warning is %q", shown.Warnings[0])
	}
}
