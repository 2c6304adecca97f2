package views

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

func TestARolloutThatAFreezeHasRefusedHasANextStep(t *testing.T) {
	failure := rollout.Data{Reason: spec.Failf(codes.Frozen, "").Reason}

	got := new(Streams).flowDiagnostic("rollout_failed", "the rollout has failed", failure)

	if !strings.Contains(got.Next, "after the freeze") {
		t.Errorf("the next step is %q", got.Next)
	}
}
