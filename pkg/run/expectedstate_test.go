package run_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/run/request"
)

func TestAnUnexpectedStateIsReportedInsteadOfTheErrorsOfItsPlan(t *testing.T) {
	w := newWorld(t)
	w.deploy(before())
	broken := object{"Resources": object{"Topic": object{"Type": "AWS::SNS::Topic", "Properties": object{"DisplayName": object{"Ref": "Missing"}}}}}
	if h := w.deployWith(broken, nil); h.Failure == nil || h.Failure.Summary == request.SummaryUnexpectedState {
		t.Fatalf("without an expected state, the failure is %+v", h.Failure)
	}
	h := w.deployWith(broken, nil, func(r *run.Request) { r.Stacks[0].ExpectedState = new(string) })
	if h.Failure == nil || h.Failure.Summary != request.SummaryUnexpectedState {
		t.Errorf("with another expected state, the failure is %+v", h.Failure)
	}
}
