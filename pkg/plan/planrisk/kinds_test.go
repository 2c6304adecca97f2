package planrisk

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/plan/diff"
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
		"other retained logs":        {entry: state.Resource{ResourceType: logs, PhysicalID: "audit", DeletionPolicy: "Retain"}},
		"logs with a snapshot":       {entry: state.Resource{ResourceType: logs, PhysicalID: "audit", DeletionPolicy: "Snapshot"}, risks: true},
		"a distribution":             {entry: state.Resource{ResourceType: "AWS::CloudFront::Distribution"}, risks: true},
		"an Aurora instance":         {entry: instanceIn("RDS", "main"), store: true},
		"a DocumentDB instance":      {entry: instanceIn("DocDB", "main"), store: true},
		"a Neptune instance":         {entry: instanceIn("Neptune", "main"), store: true},
		"an instance on its own":     {entry: instanceIn("RDS", nil), risks: true, store: true},
		"an empty cluster name":      {entry: instanceIn("RDS", ""), risks: true, store: true},
		"a redacted cluster name":    {entry: instanceIn("RDS", "***"), risks: true, store: true},
	} {
		risks := RemovalRisksData(map[string]*state.Resource{"Function": function, "Entry": &c.entry}, "Entry")
		if store := IsStore(c.entry.ResourceType); risks != c.risks || store != c.store {
			t.Errorf("%s: RemovalRisksData = %t and IsStore = %t, want %t and %t", name, risks, store, c.risks, c.store)
		}
	}
}

func instanceIn(service string, cluster any) state.Resource {
	return state.Resource{ResourceType: "AWS::" + service + "::DBInstance", Properties: map[string]any{"DBClusterIdentifier": cluster}}
}

func TestALogGroupIsExemptOnlyIfItStaysInAWS(t *testing.T) {
	const logs = "AWS::Logs::LogGroup"
	for name, c := range map[string]struct {
		change diff.Change
		want   bool
	}{
		"it is replaced and retained": {diff.Change{Type: logs, Action: diff.ActionReplace, Retain: true}, true},
		"it is replaced and deleted":  {diff.Change{Type: logs, Action: diff.ActionReplace}, false},
		"it would be retained":        {diff.Change{Type: logs, Action: diff.ActionUpdate, MayReplace: true, UpdateReplacePolicy: "Retain"}, true},
		"it would be deleted first":   {diff.Change{Type: logs, Action: diff.ActionUpdate, MayReplace: true, UpdateReplacePolicy: "Retain", DeleteFirst: true}, false},
		"it takes a table's place":    {diff.Change{Type: logs, OldType: "AWS::DynamoDB::Table", Action: diff.ActionReplace, Retain: true}, false},
	} {
		if got := LeavesLogs(c.change); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
