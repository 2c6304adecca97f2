package e2e

import "testing"

func TestWhatCloudFormationDeploysOnlyGetsAWarning(t *testing.T) {
	for name, c := range map[string]struct{ resource, warning string }{
		"a log group with the policy Snapshot": {`"It": {"Type": "AWS::Logs::LogGroup", "DeletionPolicy": "Snapshot"}`, "--skip-final-snapshot"},
		"a topic with the policy Snapshot":     {`"It": {"Type": "AWS::SNS::Topic", "UpdateReplacePolicy": "Snapshot"}`, "counts as Delete"},
		"the ARN of an SSM parameter": {
			`"It": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": "v", "Arn": "arn:aws:ssm:us-east-1:123456789012:parameter/x"}}`,
			"Arn is set by AWS",
		},
		"a version that the schema lacks": {`"It": {"Type": "AWS::DocDB::DBCluster", "Properties": {"EngineVersion": "5.0"}}`, "must be one of"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newGroupWorld(t)
			w.synth("App", templateWith(c.resource))
			w.expect(0, deployAll, "Warning", c.warning)
			w.expect(0, "diff --all --fail")
		})
	}
}

func TestTheSandboxHasAnAttributeThatALaterCommitReads(t *testing.T) {
	w := newGroupWorld(t)
	retention := handled("Retention", "Custom::LogRetention", "Delete", "")
	w.synth("App", templateWith(emptyingHandler, retention))
	w.expect(0, deployAll)

	w.synth("App", templateWith(emptyingHandler, retention, settingWith(`{"Fn::GetAtt": ["Retention", "LogGroupName"]}`)))
	w.expect(0, deployAll)
	w.expect(0, "diff --all --fail")
}
