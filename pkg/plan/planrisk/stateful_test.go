package planrisk

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
)

func TestWhichChangesPutDataAtRisk(t *testing.T) {
	const table = "AWS::DynamoDB::Table"
	type changes = []diff.Change
	days := func(was, is string) []diff.PropertyChange {
		return []diff.PropertyChange{{Path: "RetentionInDays", Old: was, New: is}}
	}
	for _, c := range []struct {
		name, command string
		changes       changes
		want          string
		deletes       bool
	}{
		{name: "a replacement under Retain", changes: changes{{Type: table, Action: diff.ActionReplace, Stateful: true, Retain: true}},
			want: "is replaced: the app moves to a new, empty resource, and the old one stays in AWS"},
		{name: "a replacement", changes: changes{{Type: table, Action: diff.ActionReplace, Stateful: true}},
			want: "is replaced: the app moves to a new, empty resource, and the old one is deleted with its data", deletes: true},
		{name: "a restore from a snapshot",
			changes: changes{{Type: "AWS::RDS::DBCluster", Action: diff.ActionReplace, Retain: true, Changes: []diff.PropertyChange{{Path: "SnapshotIdentifier", New: "monday"}}}},
			want:    "is replaced: the app moves to a new resource that is restored from monday, and the old one stays in AWS"},
		{name: "the snapshot leaves the template",
			changes: changes{{Type: "AWS::RDS::DBCluster", Action: diff.ActionReplace, Retain: true, Changes: []diff.PropertyChange{{Path: "SnapshotIdentifier", Old: "monday"}}}},
			want:    "is replaced: the app moves to a new, empty resource, and the old one stays in AWS"},
		{name: "a possible replacement",
			changes: changes{{Type: "AWS::RDS::DBCluster", Action: diff.ActionUpdate, MayReplace: true, Stateful: true, UpdateReplacePolicy: "Snapshot"}},
			want: "may be replaced: the app would move to a new, empty resource, and the old one would be deleted after a final snapshot, " +
				"along with its automated backups unless DeleteAutomatedBackups is false", deletes: true},
		{name: "a possible replacement under Retain",
			changes: changes{{Type: table, Action: diff.ActionUpdate, MayReplace: true, Stateful: true, UpdateReplacePolicy: "Retain"}},
			want:    "may be replaced: the app would move to a new, empty resource, and the old one would stay in AWS"},
		{name: "a rollback returns to the original", command: "rollback", changes: changes{{Type: table, Action: diff.ActionReplace, Retain: true}},
			want: "is switched back: the app returns to the original resource, and the replacement stays in AWS"},
		{name: "a new parameter has its value", changes: changes{{Type: "AWS::SSM::Parameter", Action: diff.ActionReplace, Stateful: true}},
			want: "is replaced, and the old resource is deleted with its data", deletes: true},
		{name: "a deletion", changes: changes{{Type: table, Action: diff.ActionDelete, Stateful: true}}, want: "is deleted with its data", deletes: true},
		{name: "another logical ID",
			changes: changes{{LogicalID: "New", Type: table, Action: diff.ActionCreate}, {Type: table, Action: diff.ActionDelete, Stateful: true, Retain: true}},
			want:    "leaves the stack and stays in AWS, and the app may move to a new, empty resource"},
		{name: "an earlier resource is used again",
			changes: changes{{Type: table, Adopted: true}, {Type: table, Action: diff.ActionDelete, Stateful: true, Retain: true, Leftover: "t"}},
			want:    "leaves the stack and stays in AWS"},
		{name: "a bucket is emptied", changes: changes{{Type: "Custom::S3AutoDeleteObjects", Action: diff.ActionDelete, Stateful: true}},
			want: "is deleted, which empties its bucket or repository", deletes: true},
		{name: "a replica is removed", changes: changes{{Type: "Custom::DynamoDBReplica", Action: diff.ActionDelete}},
			want: "is deleted with its data", deletes: true},
		{name: "a lower retention", changes: changes{{Type: "Custom::LogRetention", Action: diff.ActionUpdate, MayReplace: true, Changes: days("30", "7")}},
			want: "is updated, which lowers RetentionInDays from 30 to 7"},
		{name: "a rebuilt index", changes: changes{{Type: table, Action: diff.ActionUpdate, RebuiltIndexes: []string{"byDay"}}},
			want: "is updated, which deletes and rebuilds the index byDay"},
		{name: "a new secret value",
			changes: changes{{Type: "AWS::SecretsManager::Secret", Action: diff.ActionUpdate, Changes: []diff.PropertyChange{{Path: "GenerateSecretString.PasswordLength", New: 40}}}},
			want:    "is updated, which generates a new secret value"},
		{name: "a nested stack without a plan of its own", changes: changes{{Type: "AWS::CloudFormation::Stack", Action: diff.ActionDelete, Stateful: true}},
			want: "is deleted with its data", deletes: true},
		{name: "an exempt removal", changes: changes{{Type: "AWS::CloudFormation::Stack", Action: diff.ActionDelete, Stateful: true, StatefulExempt: true}}},
		{name: "the update of an exempt resource still counts",
			changes: changes{{Type: "AWS::Logs::LogGroup", Action: diff.ActionUpdate, MayReplace: true, StatefulExempt: true, Changes: days("30", "7")}},
			want:    "is updated, which lowers RetentionInDays from 30 to 7"},
		{name: "a higher retention", changes: changes{{Type: "AWS::Logs::LogGroup", Action: diff.ActionUpdate, Changes: days("7", "30")}}},
		{name: "an unused resource is retained", changes: changes{{Type: table, Action: diff.ActionDelete, Stateful: true, Retain: true, Leftover: "t"}}},
		{name: "renewed versions", changes: changes{{Type: "AWS::Lambda::LayerVersion", Action: diff.ActionReplace}, {Type: "AWS::Lambda::Version", Action: diff.ActionDelete}}},
		{name: "an update of a custom resource", changes: changes{{Type: "Custom::AWSCDK-EKS-Cluster", Action: diff.ActionUpdate, MayReplace: true}}},
	} {
		t.Run(c.name, func(t *testing.T) {
			risks := Of([]plan.StackView{{Stack: "App", Command: c.command, Changes: c.changes}})
			var got DataRisk
			if len(risks.Stateful) > 0 {
				got = risks.Stateful[0]
			}
			if got.Reason != c.want || got.Deletes != c.deletes || got.Empty != strings.Contains(c.want, "new, empty") || len(risks.Stateful) > 1 {
				t.Errorf("got %+v, want %q and Deletes = %t", risks.Stateful, c.want, c.deletes)
			}
			if risks.MayLoseData() != (c.want != "") || risks.MayLoseData() && !risks.MayDestroy() {
				t.Errorf("MayLoseData is %t, and MayDestroy is %t", risks.MayLoseData(), risks.MayDestroy())
			}
		})
	}
}

func TestADuplicateAndAStackThatIsNotComparedMayLoseData(t *testing.T) {
	for _, v := range []plan.StackView{{Duplicate: true}, {Undecided: "a condition is not known"}} {
		if !Of([]plan.StackView{v}).MayLoseData() {
			t.Errorf("%+v passes", v)
		}
	}
}
