package main

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/setup/planepack"
)

// The execution role is the IAM role that deploys users' stacks. Its policy denies changes to the control plane's own resources. Package
// bootstrap writes that policy from a separate list of resource names, because it can't read them from the template. This test checks that
// list against the template.
func TestAnExecutionRoleIsDeniedChangesToEveryPart(t *testing.T) {
	const here = ":eu-west-1:111122223333:"
	guard := bootstrap.Installation{Plane: "acme", Account: "111122223333", Region: "eu-west-1", StateBucket: "state"}.Guard()
	filled := strings.NewReplacer("[NamePrefix]", "acme", "[AWS::Region]", "eu-west-1", "[AWS::AccountId]", "111122223333")
	for id, r := range readTemplate(t).Resources {
		name := func(property string) string { return filled.Replace(rendered(r.Properties[property])) }
		var call iampolicy.Call
		switch r.Type {
		case "AWS::Lambda::Function":
			call = iampolicy.Call{Action: "lambda:UpdateFunctionCode", Resource: "arn:aws:lambda" + here + "function:" + name("FunctionName")}
		case "AWS::StepFunctions::StateMachine":
			call = iampolicy.Call{Action: "states:UpdateStateMachine", Resource: "arn:aws:states" + here + "stateMachine:" + name("StateMachineName")}
		case "AWS::S3::Bucket":
			call = iampolicy.Call{Action: "s3:PutBucketPolicy", Resource: "arn:aws:s3:::" + name("BucketName")}
		case "AWS::SSM::Parameter":
			call = iampolicy.Call{Action: "ssm:PutParameter", Resource: "arn:aws:ssm" + here + "parameter" + name("Name")}
		case "AWS::DynamoDB::Table":
			call = iampolicy.Call{Action: "dynamodb:PutItem", Resource: "arn:aws:dynamodb" + here + "table/" + bootstrap.StackName("acme") + "-" + id + "-0123456789ab"}
		case "AWS::Events::Rule":
			call = iampolicy.Call{Action: "events:DisableRule", Resource: "arn:aws:events" + here + "rule/" + bootstrap.StackName("acme") + "-" + id + "-0123456789ab"}
		default:
			continue
		}
		if denied, err := guard.Applies(call); err != nil || !denied {
			t.Errorf("%s is missing from Guard in pkg/setup/bootstrap: %v", call.Resource, err)
		}
	}
}

func TestNoFunctionCanChangeThePolicyOrDeleteAuditRecords(t *testing.T) {
	f := readTemplate(t)
	attached := iampolicy.New(iampolicy.Allow("All", []string{"*"}, "*"))
	for _, name := range planepack.Functions() {
		for _, request := range []string{
			"PutObject /slipway/policy.json", "DeleteObject /slipway/policy.json", "PutLifecycleConfiguration",
			"DeleteObject /slipway/audit/a.json", "DeleteObjectVersion /slipway/audit/a.json", "DeleteObject /slipway/audit-reads/a.json",
		} {
			action, key, _ := strings.Cut(request, " ")
			call := iampolicy.Call{Action: "s3:" + action, Resource: "arn:aws:s3:::state-bucket" + key}
			if d, err := iampolicy.Evaluate(call, policiesOf(t, f, name), attached); err != nil || d.Allowed {
				t.Errorf("the %s is allowed %s, want a denial: %v", name, request, err)
			}
		}
	}
}

func TestEventBridgePermissionsNameOnlyTheirRule(t *testing.T) {
	for id, r := range readTemplate(t).Resources {
		if r.Type == "AWS::Lambda::Permission" && (r.Properties["SourceAccount"] != nil || r.Properties["SourceArn"] == nil) {
			t.Errorf("%s has %v, want SourceArn without SourceAccount", id, r.Properties)
		}
	}
}
