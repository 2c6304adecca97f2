package rollout

import (
	"fmt"
	"strings"
	"testing"
)

func TestARetrySkipsEarlierStagesAndRepeatsTheirLastApproval(t *testing.T) {
	const approval = `{"type":"com.gitlab.cd.steps.approval"}`
	w := newWorld(t, rolling)
	w.arguments = object{"first_step": 3, "feature_flags": object{"hitl": true, "governance": true}}
	w.replies = []any{object{"result": "approve"}}
	w.verdicts = []any{object{"verdict": "allow"}, object{"verdict": "allow"}}
	w.ends(flow(approval, stage("staging", rolls, approval), stage("eu", rolls), stage("us", rolls)),
		"stage_started", "step_started", "approval_requested", "step_succeeded", "stage_succeeded",
		"stage_started", "step_started", "step_succeeded", "stage_succeeded", "rollout_succeeded")
	if at := fmt.Sprint(w.events[0].data["position"], w.events[2].data["position"], w.events[5].data["position"]); at != "[1] [1 1] [3]" {
		t.Errorf("the approval's stage, the approval and the next stage are at %s", at)
	}
	if !w.printed(`[{"environment":"staging","outcome":"healthy"},{"environment":"eu","outcome":"healthy"}]`) {
		t.Errorf("the ledger lacks the skipped stages:\n%s", strings.Join(w.log, "\n"))
	}
}

func TestPoliciesApplyToAStepOutsideAStage(t *testing.T) {
	w := newWorld(t, rolling)
	w.arguments = object{"feature_flags": object{"governance": true}}
	w.verdicts = []any{object{"verdict": "allow"}, object{"verdict": "deny"}}
	w.ends(flow(wait, rolls), "step_started", "step_succeeded", "step_failed")
	w.failed("policy_denied", "environment_advanced", object{"position": []int{1}, "step_type": "com.x.roll", "environment": "stg"})
}

func TestParallelServicesAllStartAndAllEnd(t *testing.T) {
	w := newWorld(t, handler(`report([("stg", "web"), ("prod", "web")], lambda: [failure("com.x.no", "it failed"), None], together = True)`))
	w.ends(flow(rolls), "step_started", "service_started", "service_started", "service_failed", "service_succeeded", "step_failed")
	if got := w.events[4].data["environment"]; got != "prod" {
		t.Errorf("the second service is in %v", got)
	}
}
