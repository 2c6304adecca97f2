package services

import "testing"

func TestRemovedSettingsAreNotReset(t *testing.T) {
	database := exchange{"DescribeDBInstances", "", "<DBInstances><DBInstance><DBInstanceStatus>available</DBInstanceStatus></DBInstance></DBInstances>"}
	converse(t, updating("AWS::RDS::DBInstance", "d", `{"BackupRetentionPeriod": 35, "MultiAZ": true, "DeletionProtection": true}`, `{}`), "", database, database)

	const pool = `DescribeUserPool => {"UserPool":{"Id":"p","DeletionProtection":"ACTIVE","UserPoolTier":"LITE"}}`
	otherUpdate := func(name, sends string) dialogue {
		return dialogue{
			name: name, typeName: "Cognito::UserPool", id: "p", previous: `{"UserPoolName":"a"}`, properties: `{"UserPoolName":"b"}`,
			calls: pool + "\nUpdateUserPool " + sends + "\n" + pool,
		}
	}
	holdAll(t,
		dialogue{
			name: "a pool is not updated for them", typeName: "Cognito::UserPool", id: "p",
			previous: `{"UserPoolName":"a","DeletionProtection":"ACTIVE","UserPoolTier":"LITE"}`, properties: `{"UserPoolName":"a"}`, calls: pool,
		},
		otherUpdate("a later update of the pool repeats its protection", `"DeletionProtection":"ACTIVE"`),
		otherUpdate("a later update of the pool repeats its tier", `"UserPoolTier":"LITE"`),
		dialogue{
			name: "a repository stays immutable", typeName: "ECR::Repository", id: "r", properties: `{"RepositoryName":"r"}`,
			previous: `{"RepositoryName":"r","ImageTagMutability":"IMMUTABLE_WITH_EXCLUSION","ImageTagMutabilityExclusionFilters":[{"ImageTagMutabilityExclusionFilterValue":"a"}]}`,
			calls:    `DescribeRepositories => {"repositories":[{"repositoryName":"r"}]}` + "\nListTagsForResource",
		},
	)
}

func TestASettingInsideAPropertyIsKeptAndARollbackRestoresIt(t *testing.T) {
	group := exchange{"Describe", "", "<AutoScalingGroups><member><MaxSize>1</MaxSize></member></AutoScalingGroups>"}
	req := updating("AWS::AutoScaling::AutoScalingGroup", "g",
		`{"MixedInstancesPolicy": {"InstancesDistribution": {"OnDemandBaseCapacity": 1, "OnDemandPercentageAboveBaseCapacity": 0}}}`,
		`{"MixedInstancesPolicy": {"InstancesDistribution": {"OnDemandBaseCapacity": 1}}}`)
	converse(t, req, "", group, exchange{"Update", "OnDemandBaseCapacity=1 !AboveBaseCapacity", ""}, group, group)

	req.Undoing, req.Former = true, map[string]any{"MixedInstancesPolicy.InstancesDistribution.OnDemandPercentageAboveBaseCapacity": 40}
	converse(t, req, "", group, exchange{"Update", "AboveBaseCapacity=40", ""}, group, group)
}
