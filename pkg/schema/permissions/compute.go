package permissions

import (
	"strings"
)

// of gives the actions that have no service one: of("ecs", "CreateCluster ~ListClusters ~iam:PassRole").
func of(service string, by map[string]string) map[string]string {
	for property, list := range by {
		actions := strings.Fields(list)
		for i, action := range actions {
			if name := strings.TrimPrefix(action, "~"); !strings.Contains(name, ":") {
				actions[i] = strings.TrimSuffix(action, name) + service + ":" + name
			}
		}
		by[property] = strings.Join(actions, " ")
	}
	return by
}

// compute is the part of direct for machines, databases and what leads to them. What only a policy of the resource takes, be it its
// UpdatePolicy or a final snapshot, is seldom.
func compute() map[string]map[string]string {
	type by = map[string]string
	const (
		pass      = "~iam:PassRole"
		balancing = "elasticloadbalancing"
		elbTags   = " AddTags ~DescribeTags"
		tags      = " AddTagsToResource ListTagsForResource"
		untag     = "RemoveTagsFromResource"
		retag     = "TagResource UntagResource ListTagsForResource"
		launch    = "~ec2:RunInstances ~ec2:CreateTags " + pass
	)
	return map[string]by{
		"AWS::ApplicationAutoScaling::ScalableTarget": of("application-autoscaling", by{
			"": "RegisterScalableTarget ~DescribeScalableTargets DeregisterScalableTarget", "RoleARN": pass, "Tags": retag,
			"ScheduledActions": "PutScheduledAction ~DescribeScheduledActions DeleteScheduledAction",
		}),
		"AWS::ApplicationAutoScaling::ScalingPolicy": of("application-autoscaling", by{"": "~PutScalingPolicy ~DescribeScalingPolicies ~DeleteScalingPolicy"}),
		"AWS::AutoScaling::AutoScalingGroup": of("autoscaling", by{
			"": `CreateAutoScalingGroup CreateOrUpdateTags ~DescribeAutoScalingGroups ~DescribeScalingActivities UpdateAutoScalingGroup DeleteAutoScalingGroup
				SuspendProcesses ResumeProcesses TerminateInstanceInAutoScalingGroup ~ec2:DescribeInstanceStatus`,
			"LaunchTemplate": launch, "MixedInstancesPolicy": launch, "Tags": "DeleteTags",
			"LoadBalancerNames":          "AttachLoadBalancers DetachLoadBalancers",
			"MetricsCollection":          "EnableMetricsCollection DisableMetricsCollection",
			"NotificationConfigurations": "PutNotificationConfiguration ~DescribeNotificationConfigurations DeleteNotificationConfiguration",
			"TargetGroupARNs":            "AttachLoadBalancerTargetGroups DetachLoadBalancerTargetGroups ~elasticloadbalancing:DescribeTargetHealth",
		}),
		"AWS::CertificateManager::Certificate": of("acm", by{
			"": "~RequestCertificate AddTagsToCertificate DescribeCertificate ListTagsForCertificate DeleteCertificate", seldom: "~ListCertificates",
			"CertificateTransparencyLoggingPreference": "UpdateCertificateOptions", "DomainValidationOptions": "~route53:ChangeResourceRecordSets",
			"Tags": "RemoveTagsFromCertificate",
		}),
		"AWS::CloudFormation::WaitCondition":       of("cloudformation", by{"": "~UpdateStack ~DescribeStacks ~GetTemplate ~DescribeStackEvents"}),
		"AWS::CloudFormation::WaitConditionHandle": of("cloudformation", by{"": "~CreateStack ~DescribeStacks ~DeleteStack"}),
		"AWS::CloudFront::CachePolicy":             of("cloudfront", by{"": "~CreateCachePolicy GetCachePolicy UpdateCachePolicy DeleteCachePolicy", seldom: "~ListCachePolicies"}),
		"AWS::CloudFront::Distribution": of("cloudfront", by{
			"": "~CreateDistribution GetDistribution UpdateDistribution DeleteDistribution", "Tags": retag, seldom: "~ListDistributions",
		}),
		"AWS::CloudFront::Function": of("cloudfront", by{
			"": "~CreateFunction DescribeFunction GetFunction UpdateFunction DeleteFunction", "AutoPublish": "PublishFunction", "Tags": retag,
		}),
		"AWS::CloudFront::OriginAccessControl": of("cloudfront", by{
			"": "~CreateOriginAccessControl GetOriginAccessControl UpdateOriginAccessControl DeleteOriginAccessControl", seldom: "~ListOriginAccessControls",
		}),
		"AWS::EC2::Instance": of("ec2", by{
			"":                    "RunInstances CreateTags ~DescribeInstances DescribeInstanceAttribute ModifyInstanceAttribute StopInstances StartInstances TerminateInstances",
			"CreditSpecification": "~DescribeInstanceCreditSpecifications ModifyInstanceCreditSpecification",
			"IamInstanceProfile":  pass + " ~DescribeIamInstanceProfileAssociations AssociateIamInstanceProfile ReplaceIamInstanceProfileAssociation DisassociateIamInstanceProfile",
			"MetadataOptions":     "ModifyInstanceMetadataOptions", "Monitoring": "MonitorInstances UnmonitorInstances", "Tags": "DeleteTags",
			seldom: "~DescribeInstanceStatus ~DescribeSecurityGroups",
		}),
		"AWS::EC2::LaunchTemplate": of("ec2", by{
			"":                  "CreateLaunchTemplate CreateTags ~DescribeLaunchTemplates ~DescribeLaunchTemplateVersions CreateLaunchTemplateVersion DeleteLaunchTemplate",
			"TagSpecifications": "DeleteTags",
		}),
		"AWS::EC2::NetworkAcl":      of("ec2", by{"": "CreateNetworkAcl CreateTags ~DescribeNetworkAcls DeleteNetworkAcl", "Tags": "DeleteTags"}),
		"AWS::EC2::NetworkAclEntry": of("ec2", by{"": "~CreateNetworkAclEntry ~DescribeNetworkAcls ~ReplaceNetworkAclEntry ~DeleteNetworkAclEntry"}),
		"AWS::EC2::VPCEndpoint": of("ec2", by{
			"": "CreateVpcEndpoint CreateTags ~DescribeVpcEndpoints ModifyVpcEndpoint DeleteVpcEndpoints", "Tags": "DeleteTags", seldom: "~DescribeSecurityGroups",
		}),
		"AWS::EC2::Volume": of("ec2", by{
			"": "CreateVolume CreateTags ~DescribeVolumes ModifyVolume ~DescribeVolumesModifications DeleteVolume", "Tags": "DeleteTags", seldom: "CreateSnapshot ~DescribeSnapshots",
		}),
		"AWS::ECS::Cluster": of("ecs", by{
			"": "CreateCluster TagResource DescribeClusters UpdateCluster DeleteCluster", "CapacityProviders": "PutClusterCapacityProviders", "Tags": "UntagResource",
		}),
		"AWS::ECS::Service": of("ecs", by{"": "CreateService TagResource DescribeServices UpdateService DeleteService " + pass, "Tags": "UntagResource"}),
		"AWS::ECS::TaskDefinition": of("ecs", by{
			"": "RegisterTaskDefinition TagResource ~DescribeTaskDefinition ~DeregisterTaskDefinition", seldom: "~ListTaskDefinitions",
			"ExecutionRoleArn": pass, "TaskRoleArn": pass, "Tags": "UntagResource",
		}),
		"AWS::EFS::AccessPoint": of("elasticfilesystem", by{"": "~CreateAccessPoint TagResource DescribeAccessPoints DeleteAccessPoint", "AccessPointTags": "UntagResource"}),
		"AWS::EFS::FileSystem": of("elasticfilesystem", by{
			"": "~CreateFileSystem TagResource DescribeFileSystems UpdateFileSystem DeleteFileSystem", "FileSystemTags": "UntagResource",
			"BackupPolicy": "PutBackupPolicy DescribeBackupPolicy", "FileSystemPolicy": "PutFileSystemPolicy DescribeFileSystemPolicy DeleteFileSystemPolicy",
			"LifecyclePolicies": "PutLifecycleConfiguration DescribeLifecycleConfiguration",
		}),
		"AWS::EFS::MountTarget": of("elasticfilesystem", by{
			"": "~CreateMountTarget ~DescribeMountTargets ~DescribeMountTargetSecurityGroups ~ModifyMountTargetSecurityGroups ~DeleteMountTarget",
		}),
		"AWS::ElastiCache::CacheCluster": of("elasticache", by{"": "CreateCacheCluster DescribeCacheClusters ModifyCacheCluster DeleteCacheCluster" + tags, "Tags": untag}),
		"AWS::ElastiCache::ReplicationGroup": of("elasticache", by{
			"": "CreateReplicationGroup DescribeReplicationGroups ModifyReplicationGroup DeleteReplicationGroup" + tags, "Tags": untag,
			driftOnly: "~DescribeCacheClusters",
		}),
		"AWS::ElastiCache::SubnetGroup": of("elasticache", by{
			"": "CreateCacheSubnetGroup DescribeCacheSubnetGroups ModifyCacheSubnetGroup DeleteCacheSubnetGroup" + tags, "Tags": untag,
		}),
		"AWS::ElasticLoadBalancingV2::Listener": of(balancing, by{
			"": "~CreateListener ~DescribeListeners ModifyListener DeleteListener" + elbTags, "Tags": "RemoveTags",
			"ListenerAttributes": "ModifyListenerAttributes ~DescribeListenerAttributes",
		}),
		"AWS::ElasticLoadBalancingV2::ListenerRule": of(balancing, by{"": "~CreateRule ~DescribeRules ModifyRule SetRulePriorities DeleteRule" + elbTags, "Tags": "RemoveTags"}),
		"AWS::ElasticLoadBalancingV2::LoadBalancer": of(balancing, by{
			"": "CreateLoadBalancer ~DescribeLoadBalancers ~DescribeLoadBalancerAttributes SetSubnets DeleteLoadBalancer" + elbTags, "Tags": "RemoveTags",
			"IpAddressType": "SetIpAddressType", "LoadBalancerAttributes": "ModifyLoadBalancerAttributes", "SecurityGroups": "SetSecurityGroups",
		}),
		"AWS::ElasticLoadBalancingV2::TargetGroup": of(balancing, by{
			"": "CreateTargetGroup ~DescribeTargetGroups ~DescribeTargetGroupAttributes ModifyTargetGroup DeleteTargetGroup" + elbTags, "Tags": "RemoveTags",
			"TargetGroupAttributes": "ModifyTargetGroupAttributes", "Targets": "RegisterTargets ~DescribeTargetHealth DeregisterTargets",
		}),
		"AWS::RDS::DBCluster": of("rds", by{
			"":                  "CreateDBCluster AddTagsToResource DescribeDBClusters ModifyDBCluster DeleteDBCluster CreateDBClusterSnapshot",
			"MonitoringRoleArn": pass, "Tags": untag, seldom: "~DescribeDBEngineVersions",
		}),
		"AWS::RDS::DBClusterParameterGroup": of("rds", by{
			"":           "CreateDBClusterParameterGroup DescribeDBClusterParameterGroups DescribeDBClusterParameters DeleteDBClusterParameterGroup" + tags,
			"Parameters": "ModifyDBClusterParameterGroup ResetDBClusterParameterGroup", "Tags": untag,
		}),
		"AWS::RDS::DBInstance": of("rds", by{
			"":                     "CreateDBInstance AddTagsToResource DescribeDBInstances ModifyDBInstance DeleteDBInstance CreateDBSnapshot",
			"DBParameterGroupName": "RebootDBInstance", "MonitoringRoleArn": pass, "Tags": untag, seldom: "~DescribeDBEngineVersions",
		}),
		"AWS::RDS::DBParameterGroup": of("rds", by{
			"":           "CreateDBParameterGroup DescribeDBParameterGroups DescribeDBParameters DeleteDBParameterGroup" + tags,
			"Parameters": "ModifyDBParameterGroup ResetDBParameterGroup", "Tags": untag,
		}),
		"AWS::RDS::DBSubnetGroup": of("rds", by{"": "CreateDBSubnetGroup DescribeDBSubnetGroups ModifyDBSubnetGroup DeleteDBSubnetGroup" + tags, "Tags": untag}),
		"AWS::Route53::HostedZone": of("route53", by{
			"": "~CreateHostedZone ~GetChange GetHostedZone ListTagsForResource UpdateHostedZoneComment DeleteHostedZone", seldom: "~ListHostedZonesByName",
			"HostedZoneTags": "ChangeTagsForResource", "VPCs": "AssociateVPCWithHostedZone DisassociateVPCFromHostedZone ~ec2:DescribeVpcs",
		}),
		"AWS::Route53::RecordSet": of("route53", by{"": "~ChangeResourceRecordSets ~GetChange ~ListResourceRecordSets", "HostedZoneName": "~ListHostedZonesByName"}),
	}
}
