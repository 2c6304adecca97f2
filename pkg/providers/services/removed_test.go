package services

import "testing"

func TestRemovedSettingsAreNotReset(t *testing.T) {
	database := exchange{"DescribeDBInstances", "", "<DBInstances><DBInstance><DBInstanceStatus>available</DBInstanceStatus></DBInstance></DBInstances>"}
	runScript(t, updating("AWS::RDS::DBInstance", "d", `{"BackupRetentionPeriod": 35, "MultiAZ": true, "DeletionProtection": true}`, `{}`), "", database, database)

	pool := exchange{"DescribeUserPool", "", `{"UserPool":{"Id":"p","DeletionProtection":"ACTIVE","UserPoolTier":"LITE"}}`}
	t.Run("a pool is not updated for them", func(t *testing.T) {
		req := updating("AWS::Cognito::UserPool", "p", `{"UserPoolName":"a","DeletionProtection":"ACTIVE","UserPoolTier":"LITE"}`,
			`{"UserPoolName":"a"}`)
		runScript(t, req, "", pool)
	})
	t.Run("a later update of the pool repeats its protection", func(t *testing.T) {
		req := updating("AWS::Cognito::UserPool", "p", `{"UserPoolName":"a"}`, `{"UserPoolName":"b"}`)
		runScript(t, req, "", pool, pool, exchange{"UpdateUserPool", `"DeletionProtection":"ACTIVE"`, "{}"}, pool)
	})
	t.Run("a later update of the pool repeats its tier", func(t *testing.T) {
		req := updating("AWS::Cognito::UserPool", "p", `{"UserPoolName":"a"}`, `{"UserPoolName":"b"}`)
		runScript(t, req, "", pool, pool, exchange{"UpdateUserPool", `"UserPoolTier":"LITE"`, "{}"}, pool)
	})
	t.Run("a repository stays immutable", func(t *testing.T) {
		req := updating("AWS::ECR::Repository", "r",
			`{"RepositoryName":"r","ImageTagMutability":"IMMUTABLE_WITH_EXCLUSION","ImageTagMutabilityExclusionFilters":[{"ImageTagMutabilityExclusionFilterValue":"a"}]}`,
			`{"RepositoryName":"r"}`)
		runScript(t, req, "",
			exchange{"DescribeRepositories", "", `{"repositories":[{"repositoryName":"r"}]}`},
			exchange{"ListTagsForResource", "", "{}"})
	})
}

func TestASettingInsideAPropertyIsKeptAndARollbackRestoresIt(t *testing.T) {
	group := exchange{"Describe*", "", "<AutoScalingGroups><member><MaxSize>1</MaxSize></member></AutoScalingGroups>"}
	req := updating("AWS::AutoScaling::AutoScalingGroup", "g",
		`{"MixedInstancesPolicy": {"InstancesDistribution": {"OnDemandBaseCapacity": 1, "OnDemandPercentageAboveBaseCapacity": 0}}}`,
		`{"MixedInstancesPolicy": {"InstancesDistribution": {"OnDemandBaseCapacity": 1}}}`)
	runScript(t, req, "", group, exchange{"Update*", "OnDemandBaseCapacity=1 !AboveBaseCapacity", ""}, group, group)

	req.Undoing = true
	req.Former = map[string]any{"MixedInstancesPolicy.InstancesDistribution.OnDemandPercentageAboveBaseCapacity": 40}
	runScript(t, req, "", group, exchange{"Update*", "AboveBaseCapacity=40", ""}, group, group)
}
