package provider

import (
	"slices"
	"strings"
)

// keptWhenRemoved lists, by type, the settings that keep their value when they are removed from a template, as they do in CloudFormation.
var keptWhenRemoved = map[string]string{
	// CloudFormation's handlers of these types are not public, and no other source says what they reset.
	"AWS::DAX::Cluster": "AvailabilityZones Description ParameterGroupName PreferredMaintenanceWindow SecurityGroupIds",
	"AWS::DMS::ReplicationInstance": `AllocatedStorage AutoMinorVersionUpgrade EngineVersion MultiAZ NetworkType PreferredMaintenanceWindow
		ReplicationInstanceIdentifier VpcSecurityGroupIds`,
	"AWS::DocDB::DBCluster": `BackupRetentionPeriod CopyTagsToSnapshot DBClusterParameterGroupName DeletionProtection ManageMasterUserPassword
		MasterUserSecretKmsKeyId NetworkType Port PreferredBackupWindow PreferredMaintenanceWindow ServerlessV2ScalingConfiguration StorageType
		VpcSecurityGroupIds`,
	"AWS::DocDB::DBInstance": "AutoMinorVersionUpgrade CACertificateIdentifier EnablePerformanceInsights PreferredMaintenanceWindow",
	"AWS::EC2::ClientVpnEndpoint": `ClientConnectOptions ClientLoginBannerOptions ClientRouteEnforcementOptions Description DevicePostureOptions
		DisconnectOnSessionTimeout SecurityGroupIds SelfServicePortal SessionTimeoutHours SplitTunnel VpcId VpnPort`,
	"AWS::Elasticsearch::Domain": `AdvancedOptions AdvancedSecurityOptions CognitoOptions DomainEndpointOptions EBSOptions ElasticsearchClusterConfig
		EncryptionAtRestOptions NodeToNodeEncryptionOptions SnapshotOptions VPCOptions`,
	"AWS::FSx::FileSystem":         "LustreConfiguration NetworkType StorageCapacity StorageType",
	"AWS::LakeFormation::Resource": "HybridAccessEnabled RoleArn WithFederation",

	// Translator.modifyDbInstanceRequest and modifyDbClusterRequest send nothing for them.
	// https://github.com/aws-cloudformation/aws-cloudformation-resource-providers-rds
	"AWS::RDS::DBInstance": `AutoMinorVersionUpgrade BackupRetentionPeriod CopyTagsToSnapshot DatabaseInsightsMode DeletionProtection
		EnableIAMDatabaseAuthentication EnablePerformanceInsights MonitoringInterval MultiAZ NetworkType PromotionTier PubliclyAccessible`,
	"AWS::RDS::DBCluster": `AutoMinorVersionUpgrade BacktrackWindow CopyTagsToSnapshot DatabaseInsightsMode DeletionProtection
		EnableIAMDatabaseAuthentication MonitoringInterval NetworkType PerformanceInsightsEnabled`,

	// The UpdateHandler puts them only if the template has them.
	// https://github.com/aws-cloudformation/aws-cloudformation-resource-providers-ecr
	"AWS::ECR::Repository": "ImageScanningConfiguration ImageTagMutability",

	// cdkd removed these from stacks in CloudFormation and compared the results. It did not try Matcher.
	// https://github.com/go-to-k/cdkd/issues/1160
	"AWS::CodeBuild::Project":               "AutoRetryLimit Cache ConcurrentBuildLimit Description LogsConfig QueuedTimeoutInMinutes TimeoutInMinutes",
	"AWS::EFS::FileSystem":                  "ThroughputMode",
	"AWS::ElasticLoadBalancingV2::Listener": "SslPolicy",
	"AWS::ElasticLoadBalancingV2::TargetGroup": `HealthCheckEnabled HealthCheckIntervalSeconds HealthCheckPath HealthCheckProtocol
		HealthCheckTimeoutSeconds HealthyThresholdCount Matcher UnhealthyThresholdCount`,

	// No source says that CloudFormation resets these, and a reset would end the protection or change the price.
	"AWS::Cognito::UserPool": "DeletionProtection UserPoolTier",
}

// KeptWhenRemoved reports whether a property keeps its value in AWS when it is removed from the template. value is what the template had.
func KeptWhenRemoved(typeName, property string, value any) bool {
	if typeName == "AWS::EFS::FileSystem" && value == "provisioned" {
		return false // CloudFormation switches a file system with provisioned throughput to bursting.
	}
	return slices.Contains(strings.Fields(keptWhenRemoved[typeName]), property)
}
