package bootstrap

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

func TestTheGuardDeniesChangesToTheControlPlaneOnly(t *testing.T) {
	guard := Installation{Plane: "slipway", Account: "111122223333", Region: "eu-west-1", StateBucket: "state"}.Guards()
	policy := iampolicy.New(append(guard, iampolicy.Allow("All", []string{"*"}, "*"))...)
	for call, want := range map[string]bool{
		"s3:PutObject state/slipway/policy.json": false, "s3:DeleteObjectVersion state/cdkd/a": false, "s3:PutBucketPolicy state": false,
		"s3:PutLifecycleConfiguration state": false, "s3:PutObject slipway-111122223333-eu-west-1/inbox/web/app.zip": false,
		"dynamodb:PutItem table/SlipwayControlPlane-RunLog-0123456789ab": false, "dynamodb:DeleteTable table/SlipwayControlPlane-RunLog": false,
		"lambda:UpdateFunctionCode function:slipway-planner": false, "lambda:InvokeFunction function:slipway-janitor:$LATEST": false,
		"states:UpdateStateMachine stateMachine:slipway-run": false, "states:StopExecution execution:slipway-run:a": false,
		"ssm:PutParameter parameter/slipway/control-plane": false, "events:DisableRule rule/SlipwayControlPlane-Sweep-0123456789ab": false,
		"s3:GetObject state/slipway/policy.json": false, "s3:GetObjectVersion state/slipway/runs/a/request.json": false,
		"s3:GetObject state/custom-resource-responses/a.json": false, "s3:DeleteObject state/slipway/audit/a.json": false,
		"s3:GetObject slipway-responses-111122223333-us-west-2/custom-resource-responses/a.json": false,
		"s3:PutObject slipway-responses-111122223333-us-west-2/custom-resource-responses/a.json": false,
		"s3:PutBucketPolicy slipway-responses-111122223333-us-west-2":                            false,
		"kms:ScheduleKeyDeletion key/slipway-vault":                                              false, "kms:Decrypt key/slipway-vault": false,
		"s3:PutObject slipway-assets-111122223333-eu-west-1/a.zip": false, "s3:PutBucketPolicy slipway-assets-111122223333-us-west-2": false,

		"s3:PutObject cdk-slipway-assets-111122223333-eu-west-1/a.zip": true,
		"kms:Decrypt key/mine": true, "events:DisableRule rule/Sweep": true, "s3:GetObject state/slipway/templates/a.json": true,
		"s3:GetObject state/cdkd/a": true, "s3:PutObject state-of-mine/a": true, "s3:PutObject slipway-111122223333-logs/a": true,
		"lambda:UpdateFunctionCode function:slipway-planner-of-mine": true, "states:StartExecution stateMachine:slipway-runner": true,
		"dynamodb:PutItem table/RunLog": true, "ssm:PutParameter parameter/slipway/mine": true, "ssm:GetParameter parameter/slipway/control-plane": true,
	} {
		action, resource, _ := strings.Cut(call, " ")
		service, _, _ := strings.Cut(action, ":")
		arn := "arn:aws:" + service + ":eu-west-1:111122223333:" + resource
		if service == "s3" {
			arn = "arn:aws:s3:::" + resource
		}
		aliases := map[string][]string{"kms:ResourceAliases": {strings.Replace(resource, "key/", "alias/", 1)}}
		if d, err := iampolicy.Evaluate(iampolicy.Call{Action: action, Resource: arn, Context: aliases}, policy); err != nil || d.Allowed != want {
			t.Errorf("%s is allowed: %t, %v", call, d.Allowed, err)
		}
	}
	// IAM limits a role's inline policies to 10,240 characters in total.
	longest := Installation{Plane: strings.Repeat("p", 31), Account: "111122223333", Region: "ap-southeast-1", StateBucket: strings.Repeat("b", 63)}
	if text, err := json.Marshal(longest.Guards()); err != nil || len(text) > 5000 {
		t.Errorf("the statement has %d characters: %v", len(text), err)
	}
}

func TestOnlyANewFirstPolicyHasTheSourceIdentity(t *testing.T) {
	const role = "arn:aws:iam::111122223333:role/deploy"
	bucket := &memory.Objects{}
	_, err := WritePolicy(t.Context(), bucket, role)
	if p, unread := admission.ReadPolicy(t.Context(), bucket); err != nil || unread != nil || !p.Rules[0].Roles[0].SourceIdentity {
		t.Errorf("the first policy is %+v: %v, %v", p, err, unread)
	}
	released, err := json.MarshalIndent(json.RawMessage(`{"version":1,"rules":[{"name":"everybody who may upload, under the execution role of this account",
		"principals":["*"],"stacks":["*"],"commands":["deploy","destroy","rollback","plan","cancel","approve","drift","drift-accept","drift-revert","events",
		"events-prune","export","import","migrate","orphan","refactor","scrub","state-mv","state-pull","state-push","state-rm"],
		"roles":[{"arn":"`+role+`"}],"options":["*"],"origins":["https://*"]}]}`), "", "  ")
	if err == nil {
		_, err = bucket.Put(t.Context(), layout.PolicyKey, released, objectstore.Condition{})
	}
	if err != nil {
		t.Fatal(err)
	}
	unchanged, err := WritePolicy(t.Context(), bucket, role)
	if now, _ := bucket.Get(t.Context(), layout.PolicyKey); err != nil || !unchanged || string(now.Body) != string(released) {
		t.Errorf("the first policy of 0.2.0 is recognized: %t, %v, and is now %s", unchanged, err, now.Body)
	}
}
