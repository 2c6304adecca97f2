package e2e

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
)

// This test deploys templates in the sandbox, and compares the results with those recorded from CloudFormation.
func TestDeploysEndAsOnRealAccounts(t *testing.T) {
	type object = map[string]any
	resource := func(typeName string, properties object) object {
		return object{"Type": typeName, "Properties": properties}
	}
	parameter := resource("AWS::SSM::Parameter", object{"Type": "String", "Value": "v"})
	api := func(deployment, path string) object {
		ref := object{"Ref": "Api"}
		method := resource("AWS::ApiGateway::Method", object{
			"RestApiId": ref, "ResourceId": object{"Ref": "Path"}, "HttpMethod": "GET", "AuthorizationType": "NONE", "Integration": object{"Type": "MOCK"},
		})
		return object{"Resources": object{
			"Api": resource("AWS::ApiGateway::RestApi", object{"Name": "api"}),
			"Path": resource("AWS::ApiGateway::Resource", object{
				"RestApiId": ref, "ParentId": object{"Fn::GetAtt": []any{"Api", "RootResourceId"}}, "PathPart": path,
			}),
			"Get":      method,
			deployment: object{"Type": "AWS::ApiGateway::Deployment", "Properties": object{"RestApiId": ref}, "DependsOn": []any{"Get"}},
			"Stage":    resource("AWS::ApiGateway::Stage", object{"RestApiId": ref, "DeploymentId": object{"Ref": deployment}, "StageName": "prod"}),
		}}
	}
	for _, c := range []struct {
		name      string
		templates []object
		code      int
		says      string
		not       string
	}{
		{
			"a resource that depends on one which is not created",
			[]object{{
				"Conditions": object{"Never": object{"Fn::Equals": []any{"a", "b"}}},
				"Resources": object{
					"On": object{"Type": "AWS::SQS::Queue", "Condition": "Never"}, "P": object{"Type": "AWS::SQS::Queue", "DependsOn": "On"},
				},
			}}, command.ExitFailed, "P depends on On, which is not created", "created  App",
		},
		{
			"a loop in the outputs",
			[]object{{
				"Transform": "AWS::LanguageExtensions", "Resources": object{"P": parameter},
				"Outputs": object{"Fn::ForEach::Each": []any{"Name", []any{"Alpha", "Beta"}, object{"${Name}Out": object{"Value": object{"Fn::Sub": "${Name}-value"}}}}},
			}}, command.ExitDone, "BetaOut = Beta-value", "Warning",
		},
		{
			// The new deployment also has the old path, which only the cleanup deletes. CloudFormation reports a success all the same.
			"a route that an API gets", []object{api("First", "a"), api("Second", "b")}, command.ExitPartial, "Deploy the same stacks again", "FAILED",
		},
		{
			"a route that an API gets, with the advised second deploy",
			[]object{api("First", "a"), api("Second", "b"), api("Second", "b")}, command.ExitDone, "SUCCEEDED", "Warning",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			in, text, code := newInProcess(t, ""), "", 0
			for _, template := range c.templates {
				body, err := json.Marshal(template)
				if err != nil {
					t.Fatal(err)
				}
				in.write("App.json", string(body))
				text, code = in.execute("deploy", "--yes", "--app", in.app)
			}
			if code != c.code || !strings.Contains(text, c.says) || strings.Contains(text, c.not) {
				t.Errorf("exit code %d, want %q and not %q:\n%s", code, c.says, c.not, text)
			}
		})
	}
}
