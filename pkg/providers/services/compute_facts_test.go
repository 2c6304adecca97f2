package services

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// The compute, database and load balancing tests use responses that were recorded on AWS. Their comments cite the check in
// aws/aws-emulator-evaluation-suite that recorded each response.

func TestDeleteErrorsAreClassified(t *testing.T) {
	const gone, inUse, protected = provider.Kind(""), provider.KindDependencyViolation, provider.KindProtected
	for check, cases := range map[string][]struct {
		typeName, refusal string
		means             provider.Kind
	}{
		"deploy-cloudfront-distribution-and-monitoring-subscription-round-trip-and-delete": {
			{"CloudFront::Distribution", "NoSuchDistribution", gone},
		},
		"deploy-cloudfront-1-distribution-nonexistent-cache-policy-rejected-rolls-back": {
			{"CloudFront::CachePolicy", "NoSuchCachePolicy", gone},
			{"CloudFront::OriginAccessControl", "NoSuchOriginAccessControl", gone},
		},
		"cache-policy-update-stale-etag-fails": {{"CloudFront::CachePolicy", "PreconditionFailed", provider.KindConflict}},
		"delete-function-stale-etag-rejected": {
			{"CloudFront::Function", "InvalidIfMatchVersion", provider.KindConflict},
			{"CloudFront::Function", "NoSuchFunctionExists", gone},
		},
		"terminate-instance-with-disable-api-termination-fails": {
			{"EC2::Instance", "OperationNotPermitted The instance 'x' may not be terminated. Modify its 'disableApiTermination' instance attribute and try again.", protected},
		},
		"deploy-ec2-instance-launch-template-nonexistent-version-rejected": {
			{"EC2::LaunchTemplate", "InvalidLaunchTemplateId.NotFound", gone},
		},
		"deploy-ec2-interface-vpc-endpoint-dns-entries-match-getatt-and-delete": {
			{"EC2::VPCEndpoint", "InvalidVpcEndpointId.NotFound", gone},
		},
		"deploy-ec2-network-acl-entry-and-subnet-association-round-trip-and-delete": {
			{"EC2::NetworkAcl", "InvalidNetworkAclID.NotFound", gone},
		},
		"network-acl-entry-create-duplicate-delete": {{"EC2::NetworkAclEntry", "InvalidNetworkAclEntry.NotFound", gone}},
		"volume-delete-while-attached-fails": {
			{"EC2::Volume", "VolumeInUse", inUse},
			{"EC2::Volume", "InvalidVolume.NotFound", gone},
		},
		"xsvc-ec2-3-lambda-vpc-eni-dependency-violation-rejected": {
			{"EC2::SecurityGroup", "DependencyViolation resource x has a dependent object", inUse},
		},
		"delete-target-group-in-use-fails": {{"ElasticLoadBalancingV2::TargetGroup", "ResourceInUse", inUse}},
		"cfn-elbv2-gateway-load-balancer-geneve-target-group-lifecycle": {
			{"ElasticLoadBalancingV2::LoadBalancer", "LoadBalancerNotFound", gone},
			{"ElasticLoadBalancingV2::Listener", "ListenerNotFound", gone},
		},
		"cfn-ecs-fargate-service-in-place-update-retained-replacement-then-inactive": {
			{"ECS::Service", "ClusterNotFoundException", gone},
			{"ECS::TaskDefinition", "ClientException Unable to describe task definition.", gone},
		},
		"create-cluster-service-connect-namespace-validation": {{"ECS::Cluster", "UpdateInProgressException", provider.KindConflict}},
		"deregister-nonexistent-target-rejected":              {{"ApplicationAutoScaling::ScalableTarget", "ObjectNotFoundException", gone}},
		"cluster-lifecycle":                                   {{"RDS::DBCluster", "DBClusterNotFoundFault", gone}},
		"cluster-deletion-protection-delete-rejected": {
			{"RDS::DBCluster", "InvalidParameterCombination Cannot delete protected Cluster, please disable deletion protection and try again.", protected},
			{"RDS::DBSubnetGroup", "InvalidDBSubnetGroupStateFault", inUse},
		},
		"deploy-rds-1-protected-stack-delete-blocked-then-snapshot-retain-honored": {{"RDS::DBInstance", "DBInstanceNotFound", gone}},
		"cluster-parameter-group-reset-with-pending-change-rejected":               {{"RDS::DBClusterParameterGroup", "DBParameterGroupNotFound", gone}},
		"cache-cluster-not-found-semantics":                                        {{"ElastiCache::CacheCluster", "CacheClusterNotFound", gone}},
		"delete-replication-group-snapshotting-state-blocked": {
			{"ElastiCache::ReplicationGroup", "ReplicationGroupNotFoundFault", gone},
			{"ElastiCache::SubnetGroup", "CacheSubnetGroupInUse", inUse},
		},
		"delete-file-system-in-use-rejected": {
			{"EFS::FileSystem", "FileSystemInUse", inUse},
			{"EFS::MountTarget", "MountTargetNotFound", gone},
		},
		"create-access-point-token-reuse-conflict": {{"EFS::AccessPoint", "AccessPointNotFound", gone}},
	} {
		for _, c := range cases {
			req := provider.Request{Type: "AWS::" + c.typeName, PhysicalID: "x|1|false"}
			calls := 0
			_, err := sdktest.Operation{Types: setOf(req.Type), Request: req, Answer: func(_, sent string) (int, string) {
				calls++
				if strings.HasPrefix(sent, "{") || strings.HasPrefix(c.typeName, "EFS") {
					code, message, _ := strings.Cut(c.refusal, " ")
					return http.StatusBadRequest, sdk.Text(map[string]any{"__type": code, "message": message})
				}
				return http.StatusBadRequest, xmlError(c.refusal)
			}}.Follow(t)
			if calls == 0 || (err != nil || c.means != gone) && !(sdk.Errors{}).IsKind(err, c.means) {
				t.Errorf("%s, refused with %s (%s): %v, want %q", c.typeName, c.refusal, check, err, c.means)
			}
		}
	}
}

func TestADeletedResourceThatIsStillDescribedIsNotFound(t *testing.T) {
	for typeName, answer := range map[string]string{
		// Recorded check: deploy-ec2-instance-read-back-and-removed
		"AWS::EC2::Instance": `<R><reservationSet><item><instancesSet><item><instanceState><name>terminated</name></instanceState></item></instancesSet></item></reservationSet></R>`,
		"AWS::ECS::Cluster":  `{"clusters": [{"status": "INACTIVE"}]}`, // Recorded check: concurrent-cluster-delete-race
		"AWS::ECS::Service":  `{"services": [{"status": "INACTIVE"}]}`, // Recorded check: service-delete-with-force-succeeds
		// Recorded check: deploy-ecs-task-definition-read-back-and-deregistered
		"AWS::ECS::TaskDefinition": `{"taskDefinition": {"status": "INACTIVE"}}`,
	} {
		for answer, gone := range map[string]bool{answer: true, strings.NewReplacer("INACTIVE", "ACTIVE", "terminated", "running").Replace(answer): false} {
			p := sdktest.Provider(t, setOf(typeName), typeName, clocktest.NewFake(time.Unix(1e9, 0)), func(*http.Request, string) (int, string) { return reply("DescribeInstances", answer) })
			if _, err := p.Read(t.Context(), provider.Request{Type: typeName, PhysicalID: "x"}); provider.IsNotFound(err) != gone {
				t.Errorf("%s: got %v, want IsNotFound to be %v", answer, err, gone)
			}
		}
	}
}
