package services

import "testing"

func TestTheRemovedSettingsOfAnAutoScalingGroup(t *testing.T) {
	const (
		typeName = "AWS::AutoScaling::AutoScalingGroup"
		zones    = `{"AvailabilityZoneDistribution":{"CapacityDistributionStrategy":"balanced-only"}}`
	)
	group := exchange{"DescribeAutoScalingGroups", "", "<AutoScalingGroups><member><MaxSize>1</MaxSize></member></AutoScalingGroups>"}

	t.Run("the distribution across zones is reset", func(t *testing.T) {
		runScript(t, updating(typeName, "g", zones, `{}`), "",
			group, exchange{"UpdateAutoScalingGroup", "CapacityDistributionStrategy=balanced-best-effort", ""}, group, group)
	})

	t.Run("the health check and its grace period are kept", func(t *testing.T) {
		req := updating(typeName, "g", `{"MaxSize":"2","HealthCheckType":"ELB","HealthCheckGracePeriod":600}`, `{"MaxSize":"1"}`)

		runScript(t, req, "", group, exchange{"UpdateAutoScalingGroup", "MaxSize=1 !HealthCheck", ""}, group, group)
	})
}

func TestAScalableTargetChangesALimitWhileAScheduledActionHasMovedTheOther(t *testing.T) {
	for _, c := range []struct{ name, live, to, sends string }{
		{"the maximum is below the new minimum", `"MinCapacity":1,"MaxCapacity":7`, `"MinCapacity":9,"MaxCapacity":20`, `"MaxCapacity":20`},
		{"the minimum is above the new maximum", `"MinCapacity":15,"MaxCapacity":20`, `"MinCapacity":1,"MaxCapacity":10`, `"MinCapacity":1`},
		{"the maximum fits the new minimum", `"MinCapacity":1,"MaxCapacity":7`, `"MinCapacity":7,"MaxCapacity":20`, "!MaxCapacity"},
	} {
		t.Run(c.name, func(t *testing.T) {
			target := exchange{"DescribeScalableTargets", "", `{"ScalableTargets":[{` + c.live + `}]}`}
			req := updating("AWS::ApplicationAutoScaling::ScalableTarget", "table/t|dynamodb:table:WriteCapacityUnits|dynamodb",
				`{"MinCapacity":1,"MaxCapacity":20}`, "{"+c.to+"}")

			runScript(t, req, "", target, exchange{"RegisterScalableTarget", c.sends, "{}"}, target)
		})
	}
}
