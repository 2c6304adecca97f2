package rollout

import (
	"strings"
	"testing"
)

const approval = `{"type":"com.gitlab.cd.steps.approval"}`

// newApprovalWorld returns a fake Host that responds to approval requests and policy evaluations with the given replies and verdicts.
func newApprovalWorld(t *testing.T, replies, verdicts []any, drivers ...string) *world {
	w := newWorld(t, drivers...)
	w.arguments["feature_flags"] = object{"hitl": true, "governance": verdicts != nil}
	w.replies = replies
	w.verdicts = verdicts
	return w
}

func approvalReply() object {
	return object{"result": "approve", "actor": object{"name": "Kim", "id": 5}}
}

func TestT72AnApprovalSaysWhatItIsFor(t *testing.T) {
	for flow, want := range map[string]string{
		flow(approval, stage("production", wait)):                                              "Approve before the stage production begins.",
		flow(approval, wait):                                                                   "Approve before the next step.",
		flow(stage("staging", approval, wait)):                                                 "Approve before the next step of the stage staging.",
		flow(stage("staging", approval), wait):                                                 "Approve before the next step.",
		flow(stage("staging", approval)):                                                       "Approve before the rollout is complete.",
		flow(`{"type":"com.gitlab.cd.steps.approval","reason":" "}`):                           "Approve before the rollout is complete.",
		flow(`{"type":"com.gitlab.cd.steps.approval","reason":"Has the night shift agreed?"}`): "Has the night shift agreed?",
	} {
		w := newApprovalWorld(t, []any{approvalReply()}, nil)
		if err := w.run(flow); err != nil {
			t.Fatal(err)
		}
		for _, e := range w.events {
			if e.name == "approval_requested" && (e.data["reason"] != want || e.data["reply"] == nil || e.data["resource"] == nil) {
				t.Errorf("%s asks %v, want %q", flow, e.data, want)
			}
		}
	}
}

func TestT73AnApprovalThatNobodyCanGiveIsRefusedBeforehand(t *testing.T) {
	w := newWorld(t, validating(`fail("called")`, `return None`))
	w.refused(flow(a, approval), "approval_unavailable", "turned off", typed("approval", 1))
	w = newApprovalWorld(t, nil, nil)
	w.arguments["callback_token"] = absent{}
	w.ends(flow(approval))
	if !w.printed("nobody can be asked") {
		t.Errorf("it says %v", w.log)
	}
}

func TestT74AReplyApprovesOrRejects(t *testing.T) {
	w := newApprovalWorld(t, []any{approvalReply()}, nil)
	w.ends(flow(approval), "step_started", "approval_requested", "step_succeeded", "rollout_succeeded")
	if !w.printed("Kim (5) has approved") {
		t.Errorf("it says %v", w.log)
	}
	for _, c := range []struct {
		answer          any
		reason, message string
	}{
		{object{"result": "reject", "actor": object{"name": "Kim", "id": "5"}}, "approval_denied", "Kim (5) has rejected it"},
		{object{"result": "reject", "actor": "Kim"}, "approval_denied", "somebody has rejected it"},
		{object{"result": "maybe"}, "approval_invalid", "neither approves nor rejects"},
		{object{"result": "approve", "position": []any{4}}, "approval_invalid", "another step"},
		{"yes", "approval_invalid", "a string"},
	} {
		w := newApprovalWorld(t, []any{c.answer}, nil)
		w.ends(flow(stage("staging", approval, wait)), "stage_started", "step_started", "approval_requested", "step_failed", "stage_failed")
		w.failed(c.reason, c.message, staged([]any{0, 0}, "com.gitlab.cd.steps.approval"))
		if !w.printed("stage staging is refused") {
			t.Errorf("it says %v", w.log)
		}
	}
}

func TestT75ARequestMayBeLost(t *testing.T) {
	w := newApprovalWorld(t, nil, nil)
	w.responses["approval_requested"] = errorResponse(503)
	w.ends(flow(approval), "step_started", "approval_requested", "step_failed")
	w.failed("approval_unavailable", "status 503", typed("approval", 0))
}

func verdict(name any) object { return object{"verdict": name, "decision_id": "d1"} }

func TestT76PoliciesDecide(t *testing.T) {
	w := newApprovalWorld(t, nil, []any{verdict("allow"), verdict("allow")})
	w.ends(flow(stage("staging", wait)), "stage_started", "step_started", "step_succeeded", "stage_succeeded", "rollout_succeeded")
	for _, c := range []struct {
		verdict         any
		reason, message string
	}{
		{verdict("deny"), "policy_denied", "com.gitlab.cd.deployment_requested of organizations/3/rollouts/7 (decision d1)"},
		{verdict("later"), "policy_verdict_unknown", "unknown verdict"},
		{object{}, "policy_verdict_unknown", "unknown verdict"},
		{"allow", "policy_verdict_unknown", "unknown verdict"},
	} {
		newApprovalWorld(t, nil, []any{c.verdict}).refused(waits, c.reason, c.message, nowhere)
	}
}

func TestT77APolicyMayAskForOneApproval(t *testing.T) {
	w := newApprovalWorld(t, []any{approvalReply()}, []any{verdict("require_approval"), verdict("allow")})
	w.ends(waits, "approval_requested", "step_started", "step_succeeded", "rollout_succeeded")
	context, _ := w.calls[len(w.calls)-6].Input["context"].(string)
	for _, c := range w.calls {
		if c.Kind == KindEvaluate {
			context = c.Input["context"].(string)
		}
	}
	if want := `{"approval":{"actor":{"id":"5","name":"Kim"},"decision_id":"d1"},"ledger":[]}`; context != want {
		t.Errorf("the second time the policy is told %s, want %s", context, want)
	}
	w = newApprovalWorld(t, []any{approvalReply()}, []any{verdict("require_approval"), verdict("require_approval")})
	w.ends(waits, "approval_requested", "step_failed")
	w.failed("policy_requires_approval", "although Kim (5) has approved d1", nowhere)
}

func TestT78ARejectedStageNeverStarts(t *testing.T) {
	w := newApprovalWorld(t, nil, []any{verdict("allow"), verdict("allow"), verdict("deny")})
	w.ends(flow(stage("staging", wait), stage("production", wait)), "stage_started", "step_started", "step_succeeded", "stage_succeeded", "step_failed")
	w.failed("policy_denied", "environment_advanced", object{"position": []any{1}, "stage_name": "production"})
	if w.printed("production is") {
		t.Errorf("it says %v", w.log)
	}
}

func TestT79APromotionNeedsAnApproval(t *testing.T) {
	promotes := strings.ReplaceAll(rolling, "run = _roll", `run = _roll, action = "com.gitlab.cd.action.promote"`)
	w := newApprovalWorld(t, nil, []any{verdict("allow"), verdict("allow"), verdict("deny")}, promotes)
	w.ends(flow(stage("staging", rolls)), "stage_started", "step_failed", "stage_failed")
	if !w.printed(`{"environment":"staging","outcome":"refused"}`) {
		t.Errorf("it says %v", w.log)
	}
}

func TestT80PoliciesNeedNames(t *testing.T) {
	w := newApprovalWorld(t, nil, []any{})
	w.arguments["organization_id"] = absent{}
	w.refused(waits, "governance_unnameable", "an organization id", nowhere)
}

func TestT81AnApprovalMayHaveADeadline(t *testing.T) {
	w := newApprovalWorld(t, []any{nil}, nil)
	w.arguments["approval_timeout"] = 3600
	w.ends(flow(approval), "step_started", "approval_requested", "step_failed")
	w.failed("approval_unavailable", "nobody has answered within 3600 seconds", typed("approval", 0))
}
