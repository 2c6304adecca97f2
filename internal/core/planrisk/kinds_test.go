package planrisk

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestWhichRemovalsOfEntriesRiskData(t *testing.T) {
	const logs = "AWS::Logs::LogGroup"
	function := &state.Resource{ResourceType: "AWS::Lambda::Function", PhysicalID: "api"}
	for name, c := range map[string]struct {
		entry        state.Resource
		risks, store bool
	}{
		"a retained table":           {entry: state.Resource{ResourceType: "AWS::DynamoDB::Table", DeletionPolicy: "Retain"}, risks: true, store: true},
		"a key":                      {entry: state.Resource{ResourceType: "AWS::KMS::Key"}, risks: true},
		"a parameter":                {entry: state.Resource{ResourceType: "AWS::SSM::Parameter"}, risks: true},
		"a replica":                  {entry: state.Resource{ResourceType: "Custom::DynamoDBReplica"}, risks: true},
		"a role":                     {entry: state.Resource{ResourceType: "AWS::IAM::Role"}},
		"the emptier of a bucket":    {entry: state.Resource{ResourceType: "Custom::S3AutoDeleteObjects"}},
		"files that stay":            {entry: state.Resource{ResourceType: "Custom::CDKBucketDeployment"}},
		"files that go":              {entry: state.Resource{ResourceType: "Custom::CDKBucketDeployment", Properties: map[string]any{"RetainOnDelete": false}}, risks: true},
		"a function's retained logs": {entry: state.Resource{ResourceType: logs, PhysicalID: "/aws/lambda/api", DeletionPolicy: "Retain"}},
		"a function's deleted logs":  {entry: state.Resource{ResourceType: logs, PhysicalID: "/aws/lambda/api"}, risks: true},
		"other retained logs":        {entry: state.Resource{ResourceType: logs, PhysicalID: "audit", DeletionPolicy: "Retain"}, risks: true},
	} {
		risks := RemovalRisksData(map[string]*state.Resource{"Function": function, "Entry": &c.entry}, "Entry")
		if store := IsStore(c.entry.ResourceType); risks != c.risks || store != c.store {
			t.Errorf("%s: RemovalRisksData = %t and IsStore = %t, want %t and %t", name, risks, store, c.risks, c.store)
		}
	}
}

func TestALogGroupFollowsAFunctionThatHasLeftTheState(t *testing.T) {
	for name, c := range map[string]struct {
		retained, source string
		want             bool
	}{
		"the function's log group":        {"/aws/lambda/old", "Fn", true},
		"a log group that is deleted":     {"", "Fn", false},
		"one that had another purpose":    {"audit", "Fn", false},
		"one that follows something else": {"/aws/lambda/old", "Queue", false},
	} {
		change := diff.Change{
			Type: "AWS::Logs::LogGroup", Action: diff.ActionReplace, RetainedID: c.retained,
			Changes: []diff.PropertyChange{{Path: "LogGroupName", Unknown: true, NewRefs: []string{c.source}}},
		}
		if got := FollowsFunction(change, func(id string) bool { return id == "Fn" }); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
