package services

import (
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestTheTargetGroupOfAProxy(t *testing.T) {
	const (
		groupType  = "AWS::RDS::DBProxyTargetGroup"
		properties = `{"DBProxyName":"p","TargetGroupName":"default","DBClusterIdentifiers":["Orders"],"ConnectionPoolConfigurationInfo":{}}`
		cluster    = "<member><Type>TRACKED_CLUSTER</Type><RdsResourceId>orders</RdsResourceId></member>"
	)
	group := exchange{"DescribeDBProxyTargetGroups", "DBProxyName=p", "<TargetGroups><member><TargetGroupArn>arn</TargetGroupArn></member></TargetGroups>"}
	targets := func(members ...string) exchange {
		return exchange{"DescribeDBProxyTargets", "", "<Targets>" + strings.Join(members, "") + "</Targets>"}
	}
	writer := func(state string) exchange {
		return targets(cluster, `<member><Type>RDS_INSTANCE</Type><RdsResourceId>writer</RdsResourceId><TrackedClusterId>orders</TrackedClusterId>
			<TargetHealth><State>`+state+`</State><Reason>AUTH_FAILURE</Reason></TargetHealth></member>`)
	}
	register := exchange{"RegisterDBProxyTargets", "DBClusterIdentifiers.member.1=orders !DBInstance", ""}
	ready := writer("AVAILABLE")
	t.Run("a create waits for the instances of a cluster", func(t *testing.T) {
		runScript(t, creating(groupType, properties), "", group, targets(), group, register, writer("REGISTERING"), writer("UNAVAILABLE"), ready, group, ready)
	})
	t.Run("it fails with the reason if they stay unavailable", func(t *testing.T) {
		failing := writer("UNAVAILABLE")
		runScriptEvery(t, 30*time.Minute, creating(groupType, properties), "writer: AUTH_FAILURE", group, targets(), group, register, failing, failing, failing)
	})
	t.Run("it does not adopt a database that was registered before", func(t *testing.T) {
		runScript(t, creating(groupType, properties), provider.KindAlreadyExists, group, ready)
	})
	t.Run("a delete deregisters the cluster and waits", func(t *testing.T) {
		deregister := exchange{"DeregisterDBProxyTargets", "DBProxyName=p member.1=orders !writer", ""}
		runScript(t, deleting(groupType, "arn", properties), "", group, ready, deregister, group, ready, group, targets())
	})
	t.Run("it leaves a later proxy of the same name alone", func(t *testing.T) {
		runScript(t, deleting(groupType, "former", properties), "", group, group)
	})
	t.Run("it succeeds if the proxy is gone", func(t *testing.T) {
		runScript(t, deleting(groupType, "arn", properties), "", times(2, exchange{"Describe*", "", xmlError("DBProxyNotFoundFault")})...)
	})
}
