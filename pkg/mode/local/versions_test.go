package local

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// TestDependentsFollowTheVersionsOfUpdatedResources deploys a versioned resource three times, with different content each time. It checks a
// parameter that refers to the resource's version.
func TestDependentsFollowTheVersionsOfUpdatedResources(t *testing.T) {
	read := func(value any) object {
		return resource("AWS::SSM::Parameter", object{"Type": "String", "Value": value})
	}
	att := func(id, name string) object { return object{"Fn::GetAtt": []any{id, name}} }
	for _, c := range []struct {
		name string
		app  func(content string) object
		want [3]string
	}{
		{"a launch template's latest version", func(content string) object {
			return object{"L": resource("AWS::EC2::LaunchTemplate", object{"LaunchTemplateData": object{"InstanceType": "t3." + content}}), "P": read(att("L", "LatestVersionNumber"))}
		}, [3]string{"1", "2", "3"}},
		{"its default version", func(content string) object {
			return object{"L": resource("AWS::EC2::LaunchTemplate", object{"LaunchTemplateData": object{"InstanceType": "t3." + content}}), "P": read(att("L", "DefaultVersionNumber"))}
		}, [3]string{"1", "1", "1"}},
		{"the published version of a state machine, which is another resource then", func(content string) object {
			return object{
				"M": resource("AWS::StepFunctions::StateMachine", object{"StateMachineName": "m", "RoleArn": "arn:aws:iam::123456789012:role/x",
					"DefinitionString": `{"StartAt":"` + content + `","States":{"` + content + `":{"Type":"Succeed"}}}`}),
				"V": with(resource("AWS::StepFunctions::StateMachineVersion", object{"StateMachineArn": object{"Ref": "M"}, "StateMachineRevisionId": att("M", "StateMachineRevisionId")}),
					"UpdateReplacePolicy", "Retain"),
				"P": read(object{"Ref": "V"}),
			}
		}, [3]string{"arn:aws:states:us-east-1:123456789012:stateMachine:m:1", "arn:aws:states:us-east-1:123456789012:stateMachine:m:2", "arn:aws:states:us-east-1:123456789012:stateMachine:m:3"}},
		{"the revision of a job definition", func(content string) object {
			return object{"J": resource("AWS::Batch::JobDefinition", object{"Type": "container", "JobDefinitionName": "j", "ContainerProperties": object{"Image": content}}), "P": read(object{"Ref": "J"})}
		}, [3]string{"arn:aws:batch:us-east-1:123456789012:job-definition/j:1", "arn:aws:batch:us-east-1:123456789012:job-definition/j:2", "arn:aws:batch:us-east-1:123456789012:job-definition/j:3"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := openPlane(t, Options{Dir: t.TempDir()})
			for i, content := range []string{"micro", "small", "large"} {
				app := writeApp(t, map[string]object{"S": {"Resources": c.app(content)}}, nil)
				if h := submit(t, p, app, run.Submission{Command: runlog.CommandDeploy}); h.Result != runlog.ResultSucceeded {
					t.Fatalf("got %s, want SUCCEEDED: %v", h.Result, describeRun(t, p, h))
				}
				if got := live(t, p, "S", "P")["Value"]; got != c.want[i] {
					t.Errorf("after deploy %d it is %v, want %s", i+1, got, c.want[i])
				}
			}
		})
	}
}
