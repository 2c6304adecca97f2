package local

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// returnsTemplate has resources whose Ref value differs from their identifier. Each value that the template reads from them is stored in a
// parameter.
func returnsTemplate(comment string) object {
	parameter := func(value any) object {
		return object{"Type": "AWS::SSM::Parameter", "Properties": object{"Type": "String", "Value": value}}
	}
	ref := func(id string) object { return object{"Ref": id} }
	return object{"Resources": object{
		"Target": object{"Type": "AWS::ApplicationAutoScaling::ScalableTarget", "Properties": object{
			"MaxCapacity": 2, "MinCapacity": 1, "ResourceId": "fleet/f", "RoleARN": "arn:aws:iam::123456789012:role/x",
			"ScalableDimension": "appstream:fleet:DesiredCapacity", "ServiceNamespace": "appstream",
		}},
		"Grow": object{"Type": "AWS::ApplicationAutoScaling::ScalingPolicy", "Properties": object{
			"PolicyName": "grow", "PolicyType": "StepScaling", "ScalingTargetId": ref("Target"),
			"StepScalingPolicyConfiguration": object{
				"AdjustmentType": "ChangeInCapacity", "StepAdjustments": []any{object{"MetricIntervalLowerBound": 0, "ScalingAdjustment": 1}},
			},
		}},
		"Lake": object{"Type": "AWS::Glue::Database", "Properties": object{"CatalogId": ref("AWS::AccountId"), "DatabaseInput": object{"Name": "lake"}}},
		"Fish": object{"Type": "AWS::Glue::Table", "Properties": object{
			"CatalogId": ref("AWS::AccountId"), "DatabaseName": ref("Lake"), "TableInput": object{"Name": "fish"},
		}},
		"Group": object{"Type": "AWS::EC2::SecurityGroup", "Properties": object{"GroupDescription": "d", "VpcId": "vpc-0123456789abcdef0"}},
		"Machine": object{"Type": "AWS::StepFunctions::StateMachine", "Properties": object{
			"RoleArn": "arn:aws:iam::123456789012:role/x", "DefinitionString": `{"StartAt": "A", "States": {"A": {"Type": "Succeed", "Comment": "` + comment + `"}}}`,
		}},
		"ReadsPolicy":   parameter(ref("Grow")),
		"ReadsTarget":   parameter(ref("Target")),
		"ReadsTable":    parameter(object{"Fn::Sub": "${Lake}/${Fish}"}),
		"ReadsGroup":    parameter(object{"Fn::GetAtt": []any{"Group", "GroupName"}}),
		"ReadsRevision": parameter(object{"Fn::GetAtt": []any{"Machine", "StateMachineRevisionId"}}),
	}}
}

func TestReadersGetTheDocumentedReturnValues(t *testing.T) {
	p := openPlane(t, Options{Dir: t.TempDir()})
	deploy := func(comment string, want kinds) *state.Record {
		t.Helper()
		h := submit(t, p, writeApp(t, map[string]object{"S": returnsTemplate(comment)}, nil), run.Submission{Command: runlog.CommandDeploy})
		if h.Result != runlog.ResultSucceeded {
			t.Fatalf("got %s, want SUCCEEDED: %s", h.Result, describeRun(t, p, h))
		}
		if got := kindsOf(h); got != want {
			t.Errorf("it did %+v, want %+v", got, want)
		}
		rec, _, err := p.States().Load(t.Context(), "S", "us-east-1")
		if err != nil {
			t.Fatal(err)
		}
		return rec
	}
	rec := deploy("one", kinds{created: 11})
	arn := rec.Resources["Grow"].Attributes["Arn"]
	for id, want := range map[string]any{
		"ReadsPolicy":   arn,
		"ReadsTarget":   "fleet/f|appstream:fleet:DesiredCapacity|appstream",
		"ReadsTable":    "lake/fish",
		"ReadsGroup":    rec.Resources["Group"].ObservedProperties["GroupName"],
		"ReadsRevision": rec.Resources["Machine"].Attributes["StateMachineRevisionId"],
	} {
		if got := rec.Resources[id].Properties["Value"]; want == nil || got != want {
			t.Errorf("%s holds %v, want %v", id, got, want)
		}
	}
	deploy("one", kinds{})

	revision := rec.Resources["ReadsRevision"].Properties["Value"]
	rec = deploy("two", kinds{updated: 2})
	if got := rec.Resources["ReadsRevision"].Properties["Value"]; got == revision || got != rec.Resources["Machine"].Attributes["StateMachineRevisionId"] {
		t.Errorf("the reader of the revision holds %v, and held %v", got, revision)
	}

	// Edit the state as if an earlier deploy had resolved a Ref to the resource's whole physical ID. The next deploy must update only the SSM
	// parameter that holds this wrong value.
	_, etag, err := p.States().Load(t.Context(), "S", "us-east-1")
	if err != nil {
		t.Fatal(err)
	}
	rec.Resources["ReadsPolicy"].Properties["Value"] = rec.Resources["Grow"].PhysicalID
	must(p.States().Save(t.Context(), rec, etag))(t)
	if got := deploy("two", kinds{updated: 1}).Resources["ReadsPolicy"].Properties["Value"]; got != arn {
		t.Errorf("the reader of the policy holds %v, want %v", got, arn)
	}
}
