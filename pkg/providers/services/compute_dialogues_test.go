package services

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// The provider must not adopt an identical network ACL entry that already exists, even though AWS would accept the duplicate create. Two
// resources would then share the entry, and deleting either resource would delete it.
// Recorded check: network-acl-entry-create-duplicate-delete. (Each "Recorded check" in this file names the check in
// aws/aws-emulator-evaluation-suite that recorded the behavior on AWS.)
func TestAnEqualEntryOfANetworkACLIsNotTakenOver(t *testing.T) {
	req := provider.Request{Type: "AWS::EC2::NetworkAclEntry", Properties: sdktest.Object(
		`{"NetworkAclId": "acl", "RuleNumber": 100, "Protocol": -1, "RuleAction": "ALLOW", "CidrBlock": "10.0.0.1/8"}`)}
	there := exchange{"DescribeNetworkAcls", "", `<R><networkAclSet><item><entrySet><item><ruleNumber>100</ruleNumber><egress>false</egress><protocol>-1</protocol>
		<ruleAction>allow</ruleAction><cidrBlock>10.0.0.0/8</cidrBlock></item></entrySet></item></networkAclSet></R>`}
	runScript(t, req, "this operation has not created it", there)
	req.Repeat = true
	runScript(t, req, "", there, there)
}

// DescribeVolumesModifications may return NotFound just after ModifyVolume. That does not mean that the volume is gone.
// Recorded check: volume-modify-size-and-type-lifecycle
func TestAVolumeWhoseModificationIsNotListedYetIsNotGone(t *testing.T) {
	size := func(n string) exchange {
		return exchange{"DescribeVolumes", "", "<R><volumeSet><item><volumeId>v</volumeId><size>" + n + "</size></item></volumeSet></R>"}
	}
	runScript(t, updating("AWS::EC2::Volume", "v", `{"Size": 1}`, `{"Size": 2}`), "", size("1"), exchange{"ModifyVolume", "Size=2", ""},
		size("1"), exchange{"DescribeVolumesModifications", "", xmlError("InvalidVolumeModification.NotFound")}, size("2"), size("2"), size("2"))
}

// If an update removes all security groups, the provider passes the update to Cloud Control. A VPC endpoint gets the default group instead.
// Recorded check: set-security-groups-empty-list-not-silently-accepted
func TestNoServiceIsSentAnEmptyListOfSecurityGroups(t *testing.T) {
	runScript(t, updating("AWS::ElasticLoadBalancingV2::LoadBalancer", "b", `{"Subnets": ["a"], "SecurityGroups": ["sg"]}`, `{"Subnets": ["b"]}`), provider.CodeHandOver)
	runScript(t, updating("AWS::RDS::DBCluster", "d", `{"VpcSecurityGroupIds": ["sg"]}`, `{"VpcSecurityGroupIds": []}`), provider.CodeHandOver)
	runScript(t, updating("AWS::ElastiCache::ReplicationGroup", "g", `{"SecurityGroupIds": ["sg"]}`, `{"SecurityGroupIds": []}`), provider.CodeHandOver)
	endpoint := exchange{"DescribeVpcEndpoints", "", "<R><vpcEndpointSet><item><state>available</state><groupSet><item><groupId>sg</groupId></item></groupSet></item></vpcEndpointSet></R>"}
	runScript(t, updating("AWS::EC2::VPCEndpoint", "e", `{"SecurityGroupIds": ["sg"]}`, `{"SecurityGroupIds": []}`), "", endpoint,
		exchange{"DescribeSecurityGroups", "default", "<R><securityGroupInfo><item><groupId>own</groupId></item></securityGroupInfo></R>"},
		exchange{"ModifyVpcEndpoint", "AddSecurityGroupId.1=own RemoveSecurityGroupId.1=sg", ""}, endpoint, endpoint)
}

// The endpoint's subnet was swapped outside the template. Adding the declared one again would fail if both are in one Availability Zone.
func TestAnUpdateOfAVPCEndpointLeavesItsUnchangedListsAlone(t *testing.T) {
	endpoint := func(group string) exchange {
		return exchange{"DescribeVpcEndpoints", "", "<R><vpcEndpointSet><item><state>available</state><subnetIdSet><item>other</item></subnetIdSet>" +
			"<groupSet><item><groupId>" + group + "</groupId></item></groupSet></item></vpcEndpointSet></R>"}
	}
	req := updating("AWS::EC2::VPCEndpoint", "e",
		`{"SubnetIds": ["declared"], "SecurityGroupIds": ["old"]}`, `{"SubnetIds": ["declared"], "SecurityGroupIds": ["new"]}`)

	runScript(t, req, "", endpoint("old"),
		exchange{"ModifyVpcEndpoint", "AddSecurityGroupId.1=new RemoveSecurityGroupId.1=old !AddSubnetId", ""}, endpoint("new"), endpoint("new"))
}

// The create fails because the name is taken, but no lookup finds a load balancer with that name. The provider then tries once more.
// Recorded check: delete-load-balancer-name-and-arn-lookups-refused-then-reused
func TestACreateIsRetriedOnceIfNoResourceHasTheTakenName(t *testing.T) {
	req := provider.Request{Type: "AWS::ElasticLoadBalancingV2::LoadBalancer", Properties: sdktest.Object(`{"Name": "b"}`)}
	const active = "<LoadBalancers><member><LoadBalancerArn>b</LoadBalancerArn><State><Code>active</Code></State></member></LoadBalancers>"
	none := exchange{"DescribeLoadBalancers", "", xmlError("LoadBalancerNotFound")}
	taken := exchange{"Create*", "", xmlError("DuplicateLoadBalancerName in its words")}
	before := slices.Concat([]exchange{none, taken}, times(11, none))
	runScript(t, req, "in its words", slices.Concat(before, []exchange{taken})...)
	runScript(t, req, "", slices.Concat(before, []exchange{{"Create*", "", active}}, slices.Repeat([]exchange{{"Describe*", "", active}}, 4))...)
}

// If the template omits IPV6Enabled, an update keeps the distribution's current value. If the update removes the property, it sends true.
// Recorded check: distribution-config-defaults-materialized
func TestADistributionWithoutAnIPv6Setting(t *testing.T) {
	config := func(more string) string {
		return `{"DistributionConfig": {` + more + `"Enabled": true, "Origins": [{"Id": "o", "DomainName": "d"}],
			"DefaultCacheBehavior": {"TargetOriginId": "o", "ViewerProtocolPolicy": "allow-all"}}}`
	}
	for _, c := range [][3]string{{`"IPV6Enabled": false,`, "false", "true"}, {`"Comment": "c",`, "true", "true"}, {`"Comment": "c",`, "false", "false"}} {
		live := exchange{"GET", "", "<R><DistributionConfig><IsIPV6Enabled>" + c[1] + "</IsIPV6Enabled></DistributionConfig></R>"}
		runScript(t, updating("AWS::CloudFront::Distribution", "E", config(c[0]), config("")), "", live, live, exchange{"PUT", "<IsIPV6Enabled>" + c[2], "<R></R>"}, live)
	}
}

func TestDeletingAnAutoScalingGroup(t *testing.T) {
	const typeName = "AWS::AutoScaling::AutoScalingGroup"
	group := func(content string) exchange {
		return exchange{"Describe*", "", "<AutoScalingGroups><member><MaxSize>1</MaxSize>" + content + "</member></AutoScalingGroups>"}
	}
	req := provider.Request{Type: typeName, PhysicalID: "g"}
	none := exchange{"Describe*", "", ""}
	// The delete succeeds if the group has disappeared in the meantime. Recorded check: delete-nonexistent-group-fails
	runScript(t, req, "", group(""), exchange{"Delete*", "ForceDelete=true", xmlError("ValidationError AutoScalingGroup name not found - AutoScalingGroup 'g' not found")}, none)
	// AWS rejects ForceDelete for a group whose lifecycle policy retains instances, so the provider deletes without it.
	// Recorded check: deep-autoscaling-2-asg-enforce-terminate-hook-abandon-retain-rejects-force-delete, and the adjacent checks in
	// aws/aws-emulator-evaluation-suite
	const retains = "<InstanceLifecyclePolicy><RetentionTriggers><TerminateHookAbandon>retain</TerminateHookAbandon></RetentionTriggers></InstanceLifecyclePolicy>"
	plain := exchange{"Delete*", "ForceDelete=false", ""}
	runScript(t, req, "", group(retains), plain, none)
	runScript(t, req, "", group(retains+"<Instances><member><LifecycleState>Terminating:Retained</LifecycleState></member></Instances>"), plain, none)
	runScript(t, req, "", group("<DeletionProtection>prevent-force-deletion</DeletionProtection>"), plain, none)
	runScript(t, req, "is protected", group("<DeletionProtection>prevent-all-deletion</DeletionProtection>"))
}

// The response to CreateDeployment is lost, and the CodeDeploy deployment then fails. The provider must find it and report the failure.
// Recorded check: after-allow-traffic-hook-failure-without-auto-rollback-leaves-alias-at-target
func TestAnUnobservedTrafficShiftFailureFailsTheDeploy(t *testing.T) {
	req := updating("AWS::Lambda::Alias", "arn:aws:lambda:eu-west-1:111122223333:function:f:live", `{"FunctionVersion": "1"}`, `{"FunctionVersion": "2"}`)
	req.UpdatePolicy = sdktest.Object(`{"CodeDeployLambdaAliasUpdate": {"ApplicationName": "app", "DeploymentGroupName": "group"}}`)
	mark := (&sdk.Call[int]{Request: provider.Request{Token: "token", LogicalID: "Resource"}}).Marked("", 0)
	deployment := func(id, status, description string) exchange {
		return exchange{"GetDeployment", id, `{"deploymentInfo": {"status": "` + status + `", "description": "` + description + `"}}`}
	}
	both := exchange{"ListDeployments", "Failed Stopped", `{"deployments": ["d-2", "d-1"]}`}
	own := deployment("d-1", "Failed", mark)
	alias := exchange{"GET", "", `{"FunctionVersion": "1"}`}
	other := deployment("d-2", "InProgress", "")
	runScript(t, req, "d-1 has failed", exchange{"ListDeployments", "!Failed", "{}"}, alias, exchange{"CreateDeployment", "", "{"}, both, other, own, own)
	req.Repeat = true
	runScript(t, req, "d-1 has failed", both, other, own, own)
	// Recorded check: concurrent-deployment-same-group-rejected-while-active. The provider waits until somebody else's deployment has ended,
	// whatever its result.
	old := deployment("d-1", "Failed", "")
	runScript(t, req, "", both, other, old, both, deployment("d-2", "Stopped", ""), old, alias, exchange{"CreateDeployment", "", `{"deploymentId": "d-3"}`},
		deployment("d-3", "Succeeded", mark), exchange{"PUT", "", "{}"}, exchange{"GET", "", `{"FunctionVersion": "2"}`})
}

func TestABusyCacheThatIsReportedAsAvailable(t *testing.T) {
	const typeName = "AWS::ElastiCache::ReplicationGroup"
	available := exchange{"Describe*", "", "<ReplicationGroups><ReplicationGroup><Status>available</Status></ReplicationGroup></ReplicationGroups>"}
	// ElastiCache rejects the delete for 15 minutes, and the provider keeps retrying.
	// Recorded check: delete-replication-group-snapshotting-state-blocked
	refused := exchange{"Delete*", "", xmlError("InvalidReplicationGroupState Cache cluster g-001 is not in a valid state to be deleted.")}
	runScript(t, provider.Request{Type: typeName, PhysicalID: "g"}, "",
		append(times(90, available, refused), available, exchange{"Delete*", "", ""}, exchange{"Describe*", "", ""})...)
	runScript(t, updating(typeName, "g", `{"CacheNodeType": "a"}`, `{"CacheNodeType": "b"}`), "",
		available, exchange{"Modify*", "", ""}, available, available, exchange{"ListTags*", "", xmlError("ReplicationGroupNotFoundFault")})
}

func TestUpgradesOfADatabase(t *testing.T) {
	for _, c := range []struct{ kind, engine, live, want, after, sends, failure string }{
		{"DBCluster", "aurora-postgresql", "16.8", "16.9", "16.9", "version", ""},
		{"DBCluster", "aurora-postgresql", "16.8", "17.4", "17.4", "version group", ""},
		{"DBCluster", "aurora-mysql", "8.0.mysql_aurora.3.08.0", "8.0.mysql_aurora.3.09.0", "8.0.mysql_aurora.3.09.0", "version", ""},
		{"DBCluster", "aurora-mysql", "8.0.mysql_aurora.3.08.0", "8.4", "8.4.7", "version group", ""},
		{"DBCluster", "aurora-postgresql", "16.8", "17.4", "16.8", "version group", "still has version 16.8"},
		{"DBInstance", "postgres", "14.20", "15", "14.20", "version", "still has version 14.20"},
		{"DBInstance", "postgres", "14.2", "14.20", "14.20", "version", ""},
		// The database already runs version 14, so no version is sent. Recorded check: modify-instance-engine-version-downgrade-rejected
		{"DBInstance", "postgres", "14.20", "14", "", "", ""},
	} {
		const group = `{"DBInstanceParameterGroupName": "p", "EngineVersion": "`
		req := updating("AWS::RDS::"+c.kind, "d", group+`1"}`, group+c.want+`"}`)
		version := c.live
		sends := ""
		_, err := sdktest.Operation{Types: setOf(req.Type), Request: req, Answer: func(call, sent string) (int, string) {
			if sdktest.Field(sent, "EngineVersion") == c.want {
				version = c.after
				sends = "version"
			}
			if sdktest.Field(sent, "DBInstanceParameterGroupName") != "" {
				sends += " group"
			}
			return reply(call, fmt.Sprintf(`<%[1]ss><%[1]s><Status>available</Status><DBInstanceStatus>available</DBInstanceStatus>
				<Engine>%s</Engine><EngineVersion>%s</EngineVersion></%[1]s></%[1]ss>`, c.kind, c.engine, version))
		}}.Follow(t)
		if sends != c.sends || !strings.Contains(fmt.Sprint(err), cmp.Or(c.failure, "<nil>")) {
			t.Errorf("%+v: sends %q, ends with %v", c, sends, err)
		}
	}
}

func TestResponsesForFileSystemsServicesAndScalableTargets(t *testing.T) {
	mark := (&sdk.Call[int]{Request: provider.Request{Token: "token", LogicalID: "Resource"}}).Mark()
	system := func(state string) exchange {
		return exchange{"DescribeFileSystems", "", `{"FileSystems":[{"FileSystemId":"f","CreationToken":"` + mark + `","LifeCycleState":"` + state +
			`","ThroughputMode":"provisioned","ProvisionedThroughputInMibps":1.0}]}`}
	}
	target := exchange{"DescribeScalableTargets", "", `{"ScalableTargets":[{"ScalableTargetARN":"a"}]}`}
	tags := exchange{"ListTagsForResource", "", `{"Tags":{"k":"v"}}`}
	// The template's ClientToken already belongs to another EFS access point, so the create must fail.
	// Recorded check: create-access-point-token-reuse-conflict
	t.Run("the template's token is another access point's", func(t *testing.T) {
		runScript(t, creating("AWS::EFS::AccessPoint", `{"FileSystemId":"f","ClientToken":"web"}`), provider.KindAlreadyExists,
			exchange{"CreateAccessPoint", "", jsonError("AccessPointAlreadyExists")},
			exchange{"DescribeAccessPoints", "url:FileSystemId=f", `{"AccessPoints":[{"AccessPointId":"old","ClientToken":"web"}]}`})
	})
	// EFS returns FileSystemAlreadyExists for a creation token that was used before. The provider must then find that file system.
	// Recorded check: create-file-system-token-reuse-conflict
	t.Run("a token that is used again finds its file system", func(t *testing.T) {
		runScript(t, creating("AWS::EFS::FileSystem", `{"Encrypted":true}`), "",
			exchange{"CreateFileSystem", "", jsonError("FileSystemAlreadyExists")}, system("available"), system("available"),
			system("available"))
	})
	t.Run("but not one that is being deleted", func(t *testing.T) {
		req := creating("AWS::EFS::FileSystem", `{"Encrypted":true}`)
		req.Repeat = true
		runScript(t, req, "",
			system("deleting"), exchange{"DescribeFileSystems", "", "{}"}, exchange{"CreateFileSystem", "", `{"FileSystemId":"f"}`},
			system("available"), system("available"))
	})
	// Recorded check: update-file-system-throughput-mode-transition
	t.Run("throughput has fractions", func(t *testing.T) {
		req := updating("AWS::EFS::FileSystem", "f", `{"ThroughputMode":"provisioned","ProvisionedThroughputInMibps":1}`,
			`{"ThroughputMode":"provisioned","ProvisionedThroughputInMibps":1.5}`)
		runScript(t, req, "",
			system("available"), exchange{"UpdateFileSystem", "1.5", "{}"}, system("updating"), system("available"),
			exchange{"DescribeFileSystems", "", strings.Replace(system("available").response, "1.0", "1.5", 1)})
	})
	// Recorded check: cfn-ecs-fargate-service-in-place-update-retained-replacement-then-inactive
	t.Run("a service that is deleted again is followed while it drains", func(t *testing.T) {
		runScript(t, deleting("AWS::ECS::Service", "a/c/s", ""), "",
			exchange{"DeleteService", `"force":true`, jsonError("ServiceNotActiveException Service was not ACTIVE.")},
			exchange{"DescribeServices", "", `{"services":[{"status":"DRAINING"}]}`},
			exchange{"DescribeServices", "", `{"services":[{"status":"INACTIVE"}]}`})
	})
	// An earlier create request takes effect just before the retry, which then fails because it has tags. The provider must find the
	// scalable target and succeed.
	// Recorded check: register-upsert-carrying-tags-rejected-and-bounds-kept
	t.Run("a target with tags whose first create arrives late", func(t *testing.T) {
		req := creating("AWS::ApplicationAutoScaling::ScalableTarget",
			`{"ResourceId":"r","ScalableDimension":"d","ServiceNamespace":"ecs","Tags":[{"Key":"k","Value":"v"}]}`)
		req.Repeat = true
		runScript(t, req, "",
			exchange{"DescribeScalableTargets", "", "{}"},
			exchange{"RegisterScalableTarget", "", jsonError("ValidationException The scalable target that you tried to tag already exists.")},
			target, tags, target, tags)
	})
}
