package run_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAnUnexpectedStateIsReportedInsteadOfTheErrorsOfItsPlan(t *testing.T) {
	w := newWorld(t)
	w.deploy(before())
	broken := object{"Resources": object{"Topic": object{"Type": "AWS::SNS::Topic", "Properties": object{"DisplayName": object{"Ref": "Missing"}}}}}
	if h := w.deployWith(broken, nil); h.Failure == nil || h.Failure.Summary == request.SummaryUnexpectedState {
		t.Fatalf("without an expected state, the failure is %+v", h.Failure)
	}
	h := w.deployWith(broken, nil, func(r *request.Request) { r.Stacks[0].ExpectedState = new(string) })
	if h.Failure == nil || h.Failure.Summary != request.SummaryUnexpectedState {
		t.Errorf("with another expected state, the failure is %+v", h.Failure)
	}
}

func TestADeferredCleanupDoesNotOverwriteADeployThatCameBetween(t *testing.T) {
	for _, hotfix := range []bool{false, true} {
		w := imported(t)
		etag := must(w.states.ETag(w.Context(), "Producer", region))(w)
		changed := resources(object{"P": topic(object{"DisplayName": "release"})})
		m := w.submitApp(app{command: runlog.CommandDeploy, stacks: []appStack{
			{name: "Producer", template: changed, expected: &etag},
			{name: "Consumer", template: resources(object{"C": queue(object{})}), dependsOn: []string{"Producer"}},
		}})
		for w.children(m.runID)["Producer"].Status != runlog.StatusClosed && w.stepAll() {
		}
		if hotfix {
			w.succeeded(w.finishOnly(w.submit(order{stack: "Producer", template: producer(true)})))
		}
		h := w.finish(m)
		if refused := h.Failure != nil && h.Failure.Summary == request.SummaryUnexpectedState; refused != hotfix || !hotfix && h.Failure != nil {
			t.Errorf("with a hotfix: %t; the failure is %+v", hotfix, h.Failure)
		}
	}
}

func TestTheCleanupOfAPlainDeployDoesNotOverwriteANewerDeploy(t *testing.T) {
	w := imported(t)
	older := w.submitApp(app{command: runlog.CommandDeploy, stacks: []appStack{
		{name: "Producer", template: resources(object{"P": topic(object{"DisplayName": "older"})})},
		{name: "Consumer", template: resources(object{"C": queue(object{})}), dependsOn: []string{"Producer"}},
	}})
	for w.children(older.runID)["Producer"].Status != runlog.StatusClosed && w.stepAll() {
	}
	w.succeeded(w.finishOnly(w.submit(order{stack: "Producer", template: producer(true)})))
	newer := must(w.states.ETag(w.Context(), "Producer", region))(w)

	h := w.finish(older)

	if !h.Failure.HasCode(codes.UnexpectedState) {
		t.Errorf("the failure is %+v", h.Failure)
	}
	if must(w.states.ETag(w.Context(), "Producer", region))(w) != newer {
		t.Error("the cleanup has changed the state of the newer deploy")
	}
}
