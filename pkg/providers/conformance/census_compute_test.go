//go:build emulators

package conformance

import (
	"context"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/autoscaling"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudfront"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"
	"github.com/aws/aws-sdk-go-v2/service/elasticache"
	elb "github.com/aws/aws-sdk-go-v2/service/elasticloadbalancingv2"
	"github.com/aws/aws-sdk-go-v2/service/rds"
	"github.com/aws/aws-sdk-go-v2/service/route53"
)

// undeletedIDs returns a function that extracts the resource IDs from a list response. That function skips the resources whose status is
// "deleted" or "DELETE_COMPLETE". The arguments are the paths of the IDs and of the statuses in the response. The result is meant as the
// ids argument of chosen().
func undeletedIDs[Out any](ids, states string) func(*Out) []string {
	return func(out *Out) (alive []string) {
		state := textsAt(out, states)
		for i, id := range textsAt(out, ids) {
			if !slices.Contains([]string{"deleted", "DELETE_COMPLETE"}, state[i]) {
				alive = append(alive, id)
			}
		}
		return alive
	}
}

// computeTypes returns the resource counters for compute, database and load balancing types.
func computeTypes() map[string]resourceCounter {
	const balancing = "AWS::ElasticLoadBalancingV2::"
	front := cloudfront.NewFromConfig
	machines := ec2.NewFromConfig
	balancers := elb.NewFromConfig
	databases := rds.NewFromConfig
	caches := elasticache.NewFromConfig
	return map[string]resourceCounter{
		"AWS::ApplicationAutoScaling::ScalableTarget": documents("application-autoscaling", "DescribeScalableTargets", "ScalableTargets/*/ResourceId", "ServiceNamespace=dynamodb"),
		"AWS::ApplicationAutoScaling::ScalingPolicy":  documents("application-autoscaling", "DescribeScalingPolicies", "ScalingPolicies/*/PolicyName", "ServiceNamespace=dynamodb"),
		"AWS::AutoScaling::AutoScalingGroup":          listed("DescribeAutoScalingGroups", autoscaling.NewFromConfig, (*autoscaling.Client).DescribeAutoScalingGroups, "AutoScalingGroups/*/AutoScalingGroupName"),
		"AWS::CertificateManager::Certificate":        documents("acm", "ListCertificates", "CertificateSummaryList/*/CertificateArn"),
		"AWS::CloudFormation::WaitCondition":          listed("DescribeStacks", cloudformation.NewFromConfig, (*cloudformation.Client).DescribeStacks, "Stacks/*/Outputs/*/OutputKey"),
		"AWS::CloudFormation::WaitConditionHandle": chosen("DescribeStacks", cloudformation.NewFromConfig, (*cloudformation.Client).DescribeStacks,
			undeletedIDs[cloudformation.DescribeStacksOutput]("Stacks/*/StackName", "Stacks/*/StackStatus")).only("slipway-wait-"),
		"AWS::CloudFront::CachePolicy":         listed("ListCachePolicies", front, (*cloudfront.Client).ListCachePolicies, "CachePolicyList/Items/*/CachePolicy/Id"),
		"AWS::CloudFront::Distribution":        listed("ListDistributions", front, (*cloudfront.Client).ListDistributions, "DistributionList/Items/*/Id"),
		"AWS::CloudFront::Function":            listed("ListFunctions", front, (*cloudfront.Client).ListFunctions, "FunctionList/Items/*/Name"),
		"AWS::CloudFront::OriginAccessControl": listed("ListOriginAccessControls", front, (*cloudfront.Client).ListOriginAccessControls, "OriginAccessControlList/Items/*/Id"),
		"AWS::EC2::Instance": listed("DescribeInstances", machines, (*ec2.Client).DescribeInstances,
			"Reservations/*/Instances/*/InstanceId", func(_ *life, in *ec2.DescribeInstancesInput) {
				in.Filters = []types.Filter{{Name: new("instance-state-name"), Values: []string{"pending", "running", "stopping", "stopped"}}}
			}),
		"AWS::EC2::LaunchTemplate":  listed("DescribeLaunchTemplates", machines, (*ec2.Client).DescribeLaunchTemplates, "LaunchTemplates/*/LaunchTemplateId"),
		"AWS::EC2::NetworkAcl":      listed("DescribeNetworkAcls", machines, (*ec2.Client).DescribeNetworkAcls, "NetworkAcls/*/NetworkAclId"),
		"AWS::EC2::NetworkAclEntry": within("DescribeNetworkAcls", "AWS::EC2::NetworkAcl", machines, (*ec2.Client).DescribeNetworkAcls, "NetworkAclIds", "NetworkAcls/*/Entries/*/RuleAction"),
		"AWS::EC2::VPCEndpoint": chosen("DescribeVpcEndpoints", machines, (*ec2.Client).DescribeVpcEndpoints,
			undeletedIDs[ec2.DescribeVpcEndpointsOutput]("VpcEndpoints/*/VpcEndpointId", "VpcEndpoints/*/State")),
		"AWS::EC2::Volume":                   listed("DescribeVolumes", machines, (*ec2.Client).DescribeVolumes, "Volumes/*/VolumeId"),
		"AWS::ECS::Cluster":                  documents("ecs", "ListClusters", "clusterArns/*"),
		"AWS::ECS::Service":                  documents("ecs", "ListServices", "serviceArns/*", "cluster=Cluster"),
		"AWS::ECS::TaskDefinition":           documents("ecs", "ListTaskDefinitions", "taskDefinitionArns/*", "familyPrefix=Family", "status=ACTIVE"),
		"AWS::EFS::AccessPoint":              documents("efs", "DescribeAccessPoints", "AccessPoints/*/AccessPointId", "FileSystemId=FileSystemId"),
		"AWS::EFS::FileSystem":               documents("efs", "DescribeFileSystems", "FileSystems/*/FileSystemId", "MaxItems=100"),
		"AWS::EFS::MountTarget":              documents("efs", "DescribeMountTargets", "MountTargets/*/MountTargetId", "FileSystemId=FileSystemId"),
		"AWS::ElastiCache::CacheCluster":     listed("DescribeCacheClusters", caches, (*elasticache.Client).DescribeCacheClusters, "CacheClusters/*/CacheClusterId"),
		"AWS::ElastiCache::ReplicationGroup": listed("DescribeReplicationGroups", caches, (*elasticache.Client).DescribeReplicationGroups, "ReplicationGroups/*/ReplicationGroupId"),
		"AWS::ElastiCache::SubnetGroup":      listed("DescribeCacheSubnetGroups", caches, (*elasticache.Client).DescribeCacheSubnetGroups, "CacheSubnetGroups/*/CacheSubnetGroupName"),
		balancing + "Listener":               within("DescribeListeners", balancing+"LoadBalancer", balancers, (*elb.Client).DescribeListeners, "LoadBalancerArn", "Listeners/*/ListenerArn"),
		balancing + "ListenerRule":           within("DescribeRules", balancing+"Listener", balancers, (*elb.Client).DescribeRules, "ListenerArn", "Rules/*/RuleArn"),
		balancing + "LoadBalancer":           listed("DescribeLoadBalancers", balancers, (*elb.Client).DescribeLoadBalancers, "LoadBalancers/*/LoadBalancerArn"),
		balancing + "TargetGroup":            listed("DescribeTargetGroups", balancers, (*elb.Client).DescribeTargetGroups, "TargetGroups/*/TargetGroupArn"),
		"AWS::RDS::DBCluster":                listed("DescribeDBClusters", databases, (*rds.Client).DescribeDBClusters, "DBClusters/*/DBClusterIdentifier"),
		"AWS::RDS::DBClusterParameterGroup":  listed("DescribeDBClusterParameterGroups", databases, (*rds.Client).DescribeDBClusterParameterGroups, "DBClusterParameterGroups/*/DBClusterParameterGroupName"),
		"AWS::RDS::DBInstance":               listed("DescribeDBInstances", databases, (*rds.Client).DescribeDBInstances, "DBInstances/*/DBInstanceIdentifier"),
		"AWS::RDS::DBParameterGroup":         listed("DescribeDBParameterGroups", databases, (*rds.Client).DescribeDBParameterGroups, "DBParameterGroups/*/DBParameterGroupName"),
		"AWS::RDS::DBSubnetGroup":            listed("DescribeDBSubnetGroups", databases, (*rds.Client).DescribeDBSubnetGroups, "DBSubnetGroups/*/DBSubnetGroupName"),
		"AWS::Route53::HostedZone":           listed("ListHostedZones", route53.NewFromConfig, (*route53.Client).ListHostedZones, "HostedZones/*/Id"),
		"AWS::Route53::RecordSet": within("ListResourceRecordSets", "AWS::Route53::HostedZone", route53.NewFromConfig, (*route53.Client).ListResourceRecordSets,
			"HostedZoneId", "ResourceRecordSets/*/Name"),
	}
}

// only returns a counter that counts just the resources whose ID contains the given text.
func (k resourceCounter) only(text string) resourceCounter {
	return resourceCounter{by: k.by, list: func(ctx context.Context, cfg aws.Config, l *life) (map[string]bool, error) {
		all, err := k.list(ctx, cfg, l)
		maps.DeleteFunc(all, func(id string, _ bool) bool { return !strings.Contains(id, text) })
		return all, err
	}}
}

// signal sends a success signal to the URL of a WaitConditionHandle. The request always goes to the emulator, regardless of the URL's
// host.
func signal(t *testing.T, cfg aws.Config, handle string) error {
	address, err := url.Parse(handle)
	if err != nil {
		return err
	}
	body := strings.NewReader(`{"Status": "SUCCESS", "Reason": "done", "UniqueId": "one", "Data": "up"}`)
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPut, *cfg.BaseEndpoint+address.RequestURI(), body)
	if err != nil {
		return err
	}
	answer, err := cfg.HTTPClient.Do(req)
	if err != nil {
		return err
	}
	return answer.Body.Close()
}
