package evidence

import (
	"maps"
	"slices"
	"strings"
)

// Removal says what happens to some settings of a type when they are removed from the template. A property that no Removal names is
// simply removed: it is a grant, a rule, a tag, a variable, a list, a text or a reference, and the resource no longer has it.
type Removal struct {
	Source Source
	// Kept are the settings that keep their values, with spaces between them. A nested one is a path with dots, in which * is
	// each entry of a list or map.
	Kept string
	// Resets has the value that each other setting gets.
	Resets map[string]any
}

// Described is the result of a reset that depends on the resource, in words.
type Described string

type values = map[string]any

// Removals returns the rules of a type.
func Removals(typeName string) []Removal { return removals[typeName] }

// TypesWithRemovals returns the types that have rules, sorted.
func TypesWithRemovals() []string { return slices.Sorted(maps.Keys(removals)) }

// Kept reports whether a removed setting keeps its value.
func Kept(typeName, path string) bool {
	return slices.ContainsFunc(removals[typeName], func(r Removal) bool { return slices.Contains(strings.Fields(r.Kept), path) })
}

// Reset returns the value that a removed setting gets, or nil if it is not reset.
func Reset(typeName, path string) any {
	for _, r := range removals[typeName] {
		if value := r.Resets[path]; value != nil {
			return value
		}
	}
	return nil
}

// under returns the paths of some members in each of some objects.
func under(objects, members string) string {
	var paths []string
	for object := range strings.FieldsSeq(objects) {
		for member := range strings.FieldsSeq(members) {
			paths = append(paths, object+"."+member)
		}
	}
	return strings.Join(paths, " ")
}

var removals = map[string][]Removal{
	"AWS::ApiGateway::ApiKey":     {{Source: schemaDefault, Resets: values{"Enabled": false}}},
	"AWS::ApiGateway::Authorizer": {{Source: unknown, Kept: "AuthorizerResultTtlInSeconds"}},
	"AWS::ApiGateway::Method": {{
		Source: Source{Documentation, "the handler may delete and put a method, but not patch it", registry, true},
		Resets: values{"ApiKeyRequired": false, "AuthorizationType": "NONE"},
	}},
	"AWS::ApiGateway::RequestValidator": {{Source: removal, Resets: values{"ValidateRequestBody": false, "ValidateRequestParameters": false}}},
	"AWS::ApiGateway::RestApi": {{Source: unknown, Kept: "ApiKeySourceType DisableExecuteApiEndpoint Name SecurityPolicy " +
		"EndpointConfiguration " + under("EndpointConfiguration", "IpAddressType Types")}},
	"AWS::ApiGateway::Stage": {
		{
			Source: Source{Peer, "a report about CloudFormation", "https://github.com/aws-cloudformation/cloudformation-coverage-roadmap/issues/2231", true},
			Kept:   "CacheClusterEnabled",
		},
		{Source: unknown, Kept: "CacheClusterSize TracingEnabled " + under("CanarySetting", "PercentTraffic UseStageCache")},
		// cdkd removes the entry and adds it again, which leaves the values of a new entry.
		{Source: followed("apigateway"), Resets: values{
			"MethodSettings.*.CacheDataEncrypted": false, "MethodSettings.*.CacheTtlInSeconds": 300, "MethodSettings.*.CachingEnabled": false,
			"MethodSettings.*.DataTraceEnabled": false, "MethodSettings.*.LoggingLevel": "OFF", "MethodSettings.*.MetricsEnabled": false,
			"MethodSettings.*.ThrottlingBurstLimit": Described("no limit of its own"), "MethodSettings.*.ThrottlingRateLimit": Described("no limit of its own"),
		}},
	},
	"AWS::ApiGateway::UsagePlan": {{Source: unknown, Kept: "Quota.Offset " + under("Throttle ApiStages.*.Throttle.*", "BurstLimit RateLimit")}},
	"AWS::ApiGatewayV2::Api": {
		{Source: followed("apigatewayv2"), Kept: "RouteSelectionExpression", Resets: values{
			"ApiKeySelectionExpression": "$request.header.x-api-key", "DisableExecuteApiEndpoint": false, "IpAddressType": "ipv4",
		}},
		{Source: unknown, Kept: "DisableSchemaValidation"},
	},
	"AWS::ApiGatewayV2::Integration": {
		{Source: followed("apigatewayv2"), Kept: "PayloadFormatVersion"},
		{Source: removal, Resets: values{"ConnectionType": "INTERNET"}},
		{Source: unknown, Kept: "ContentHandlingStrategy PassthroughBehavior TimeoutInMillis"},
	},
	"AWS::ApiGatewayV2::Route": {{Source: followed("apigatewayv2"), Resets: values{"ApiKeyRequired": false, "AuthorizationType": "NONE"}}},
	"AWS::ApiGatewayV2::Stage": {{Source: followed("apigatewayv2"), Resets: values{"AutoDeploy": false},
		Kept: "Description DefaultRouteSettings " +
			under("DefaultRouteSettings", "DataTraceEnabled DetailedMetricsEnabled LoggingLevel ThrottlingBurstLimit ThrottlingRateLimit"),
	}},

	"AWS::ApplicationAutoScaling::ScalableTarget": {{Source: unknown, Kept: "SuspendedState " +
		under("SuspendedState", "DynamicScalingInSuspended DynamicScalingOutSuspended ScheduledScalingSuspended")}},

	"AWS::AppSync::DataSource":            {{Source: followed("appsync"), Resets: values{"MetricsConfig": "DISABLED"}}},
	"AWS::AppSync::FunctionConfiguration": {{Source: followed("appsync"), Resets: values{"MaxBatchSize": 0}}},
	"AWS::AppSync::GraphQLApi": {{Source: followed("appsync"), Kept: "XrayEnabled", Resets: values{
		"IntrospectionConfig": "ENABLED", "QueryDepthLimit": 0, "ResolverCountLimit": 0,
	}}},
	"AWS::AppSync::Resolver": {{Source: followed("appsync"), Resets: values{"Kind": "UNIT", "MaxBatchSize": 0, "MetricsConfig": "DISABLED"}}},

	"AWS::AutoScaling::AutoScalingGroup": {{Source: unknown, Kept: "MixedInstancesPolicy.InstancesDistribution " + under("MixedInstancesPolicy.InstancesDistribution",
		"OnDemandAllocationStrategy OnDemandBaseCapacity OnDemandPercentageAboveBaseCapacity SpotAllocationStrategy SpotInstancePools SpotMaxPrice"),
	}, {Source: followed("asg"), Kept: "ServiceLinkedRoleARN", Resets: values{
		"AvailabilityZoneDistribution": values{"CapacityDistributionStrategy": "balanced-best-effort"},
		"InstanceMaintenancePolicy":    values{"MinHealthyPercentage": -1, "MaxHealthyPercentage": -1},

		"CapacityRebalance": false, "Cooldown": 300, "DefaultInstanceWarmup": -1, "DeletionProtection": "none", "DesiredCapacityType": "units",
		"HealthCheckGracePeriod": 0, "HealthCheckType": "EC2", "MaxInstanceLifetime": 0, "NewInstancesProtectedFromScaleIn": false,
		"TerminationPolicies": []any{"Default"},
	}}},

	"AWS::CertificateManager::Certificate": {{Source: unknown, Kept: "CertificateTransparencyLoggingPreference"}},
	"AWS::CloudWatch::Alarm":               {{Source: schemaDefault, Resets: values{"ActionsEnabled": true}}},
	"AWS::CodeBuild::Project": {
		{Source: compared("codebuild"), Kept: "AutoRetryLimit Cache ConcurrentBuildLimit Description LogsConfig QueuedTimeoutInMinutes TimeoutInMinutes"},
		{Source: removal, Resets: values{"BadgeEnabled": false, "EncryptionKey": "alias/aws/s3", "Visibility": "PRIVATE"}},
	},

	"AWS::Cognito::IdentityPool": {{Source: removal, Resets: values{"AllowClassicFlow": false}}},
	"AWS::Cognito::UserPool": {
		{Source: replaces("UpdateUserPool", cognito), Resets: values{"UserPoolAddOns": values{"AdvancedSecurityMode": "OFF"}}},
		{Source: followed("cognito"), Resets: values{"MfaConfiguration": "OFF"}},
		{Source: unknown, Kept: "DeletionProtection UserPoolTier"},
	},
	"AWS::Cognito::UserPoolClient": {{
		Source: replaces("UpdateUserPoolClient", cognito), Resets: values{"EnableTokenRevocation": true, "RefreshTokenValidity": Described("30 days")},
	}},
	"AWS::Cognito::UserPoolDomain": {{Source: unknown, Kept: "ManagedLoginVersion"}},

	"AWS::DynamoDB::GlobalTable": {{Source: followed("dynamodb-table"), Resets: values{"BillingMode": "PROVISIONED"}}},
	"AWS::DynamoDB::Table": {
		{Source: followed("dynamodb-table"), Resets: values{
			"BillingMode": "PROVISIONED", "TableClass": "STANDARD", "PointInTimeRecoverySpecification": values{"PointInTimeRecoveryEnabled": false},
		}},
		{Source: unknown, Kept: "DeletionProtectionEnabled WarmThroughput"},
	},

	"AWS::EC2::EIP": {{Source: unknown, Kept: "Domain"}},
	"AWS::EC2::Instance": {{
		Source: unknown,
		Kept: "CreditSpecification DisableApiTermination EbsOptimized InstanceInitiatedShutdownBehavior MetadataOptions Monitoring SourceDestCheck " +
			under("MetadataOptions", "HttpEndpoint HttpProtocolIpv6 HttpPutResponseHopLimit HttpTokens InstanceMetadataTags"),
	}},
	"AWS::EC2::Subnet": {
		// EC2 can't take an IPv6 block from a subnet while these use it.
		{Source: removal, Resets: values{"AssignIpv6AddressOnCreation": false, "EnableDns64": false}},
		{Source: unknown, Kept: "MapPublicIpOnLaunch PrivateDnsNameOptionsOnLaunch"},
	},
	"AWS::EC2::Volume":      {{Source: unknown, Kept: "MultiAttachEnabled VolumeType"}},
	"AWS::EC2::VPC":         {{Source: unknown, Kept: "EnableDnsHostnames EnableDnsSupport InstanceTenancy"}},
	"AWS::EC2::VPCEndpoint": {{Source: unknown, Kept: "DnsOptions IpAddressType PrivateDnsEnabled"}},

	"AWS::ECR::Repository": {{Source: handler("ecr"), Kept: "ImageScanningConfiguration ImageTagMutability"}},
	"AWS::ECS::Cluster":    {{Source: removal, Resets: values{"ClusterSettings": []any{values{"Name": "containerInsights", "Value": "disabled"}}}}},
	"AWS::ECS::Service": {
		{Source: compared("ecs"), Kept: "DeploymentConfiguration DeploymentConfiguration.DeploymentCircuitBreaker DeploymentConfiguration.MinimumHealthyPercent"},
		{Source: unknown, Kept: `DeploymentConfiguration.Alarms DeploymentConfiguration.BakeTimeInMinutes DeploymentConfiguration.MaximumPercent
			DeploymentConfiguration.Strategy`},
		{Source: followed("ecs"), Resets: values{
			"EnableECSManagedTags": false, "EnableExecuteCommand": false, "HealthCheckGracePeriodSeconds": 0, "PlatformVersion": "LATEST",
			"PropagateTags": "NONE", "ServiceConnectConfiguration": values{"Enabled": false},
		}},
		{Source: unknown, Kept: "AvailabilityZoneRebalancing DeploymentController"},
	},
	"AWS::EFS::FileSystem": {
		// It is reset if it was "provisioned", and kept otherwise.
		{Source: compared("efs"), Kept: "ThroughputMode", Resets: values{"ThroughputMode": "bursting"}},
		{Source: unknown, Kept: "BackupPolicy"},
	},

	"AWS::ElastiCache::CacheCluster": {
		{Source: followed("elasticache"), Resets: values{"AutoMinorVersionUpgrade": true, "SnapshotRetentionLimit": 0}},
		{Source: unknown, Kept: "EngineVersion PreferredMaintenanceWindow SnapshotWindow"},
	},
	"AWS::ElastiCache::ReplicationGroup": {
		{Source: schemaDefault, Resets: values{"AutomaticFailoverEnabled": false, "SnapshotRetentionLimit": 0}},
		{Source: unknown, Kept: "AutoMinorVersionUpgrade EngineVersion MultiAZEnabled PreferredMaintenanceWindow SnapshotWindow"},
	},

	"AWS::ElasticLoadBalancingV2::Listener": {
		{Source: compared("elbv2"), Kept: "SslPolicy"},
		{Source: followed("elbv2"), Resets: values{"ListenerAttributes": AttributeDefaults}},
		{Source: unknown, Kept: "AlpnPolicy MutualAuthentication"},
	},
	"AWS::ElasticLoadBalancingV2::LoadBalancer": {
		{Source: followed("elbv2"), Kept: "EnablePrefixForIpv6SourceNat"},
		{Source: followed("elbv2"), Resets: values{"LoadBalancerAttributes": AttributeDefaults}},
		{Source: removal, Resets: values{"EnforceSecurityGroupInboundRulesOnPrivateLinkTraffic": "on"}},
		{Source: unknown, Kept: "IpAddressType"},
	},
	"AWS::ElasticLoadBalancingV2::TargetGroup": {
		{
			Source: compared("elbv2"), Resets: values{"HealthCheckPort": Described("traffic-port (80 with GENEVE)")},
			Kept: `HealthCheckEnabled HealthCheckIntervalSeconds HealthCheckPath HealthCheckProtocol HealthCheckTimeoutSeconds
				HealthyThresholdCount UnhealthyThresholdCount`,
		},
		{Source: unknown, Kept: "Matcher"},
		{Source: followed("elbv2"), Resets: values{"TargetGroupAttributes": AttributeDefaults}},
	},

	"AWS::Events::Rule": {{Source: handler("events"), Resets: values{"State": "ENABLED"}}},

	"AWS::IAM::AccessKey": {{Source: unknown, Kept: "Status"}},
	"AWS::IAM::Group":     {{Source: unknown, Kept: "Path"}},
	"AWS::IAM::Role":      {{Source: followed("iam-role"), Resets: values{"MaxSessionDuration": 3600}}},
	"AWS::IAM::User":      {{Source: unknown, Kept: "LoginProfile.PasswordResetRequired Path"}},

	"AWS::Kinesis::Stream": {
		{Source: schemaDefault, Resets: values{"StreamModeDetails": values{"StreamMode": "PROVISIONED"}}},
		{Source: unknown, Kept: "RetentionPeriodHours"},
	},
	"AWS::KinesisFirehose::DeliveryStream": {
		{Source: handler("kinesisfirehose"), Kept: under(`ExtendedS3DestinationConfiguration S3DestinationConfiguration
			ExtendedS3DestinationConfiguration.S3BackupConfiguration HttpEndpointDestinationConfiguration.S3Configuration`,
			"BufferingHints CloudWatchLoggingOptions CompressionFormat EncryptionConfiguration ErrorOutputPrefix Prefix") + " " +
			under("ExtendedS3DestinationConfiguration", "DataFormatConversionConfiguration ProcessingConfiguration S3BackupMode")},
		{Source: unknown, Kept: under("ExtendedS3DestinationConfiguration", "CustomTimeZone DynamicPartitioningConfiguration FileExtension") + " " +
			under("HttpEndpointDestinationConfiguration", `BufferingHints CloudWatchLoggingOptions ProcessingConfiguration RequestConfiguration
				RetryOptions S3BackupMode SecretsManagerConfiguration`)},
	},

	"AWS::KMS::Key": {{Source: handler("kms"), Resets: values{
		"EnableKeyRotation": false, "Enabled": true, "KeyPolicy": Described("the default key policy"), "RotationPeriodInDays": 365,
		"KeySpec": "SYMMETRIC_DEFAULT", "KeyUsage": "ENCRYPT_DECRYPT", "MultiRegion": false, "Origin": "AWS_KMS",
	}}},

	"AWS::Lambda::EventSourceMapping": {
		{Source: followed("lambda-eventsource"), Kept: "BatchSize", Resets: values{
			"MaximumBatchingWindowInSeconds": 0, "MaximumRecordAgeInSeconds": -1, "MaximumRetryAttempts": -1, "ParallelizationFactor": 1,
			"TumblingWindowInSeconds": 0,
		}},
		{Source: unknown, Kept: "BisectBatchOnFunctionError Enabled"},
	},
	"AWS::Lambda::Function": {
		{Source: followed("lambda-function"), Resets: values{
			"Architectures": []any{"x86_64"}, "EphemeralStorage": values{"Size": 512}, "LoggingConfig": Described("text in the default log group"),
			"MemorySize": 128, "SnapStart": values{"ApplyOn": "None"}, "Timeout": 3, "TracingConfig": values{"Mode": "PassThrough"},
		}},
		{Source: removal, Resets: values{"RecursiveLoop": "Terminate"}},
		{Source: unknown, Kept: "RuntimeManagementConfig"},
	},
	"AWS::Lambda::Url": {{Source: followed("lambda-url"), Resets: values{"InvokeMode": "BUFFERED"}}},

	"AWS::Logs::LogGroup": {{Source: schemaDefault, Resets: values{"BearerTokenAuthenticationEnabled": false, "DeletionProtectionEnabled": false}}},

	// Translator.modifyDbClusterRequest and modifyDbInstanceRequest send nothing for the settings that are kept.
	"AWS::RDS::DBCluster": {{
		Source: handler("rds"),
		Kept: `AutoMinorVersionUpgrade BacktrackWindow CopyTagsToSnapshot DatabaseInsightsMode DeletionProtection EnableIAMDatabaseAuthentication
			MonitoringInterval NetworkType PerformanceInsightsEnabled PreferredBackupWindow PreferredMaintenanceWindow`,
		Resets: values{
			"BackupRetentionPeriod": 1, "EnableLocalWriteForwarding": false, "ManageMasterUserPassword": false,
			"ServerlessV2ScalingConfiguration.SecondsUntilAutoPause": 300,
		},
	}, {Source: removal, Resets: values{"DBClusterParameterGroupName": Described("the default parameter group")}}},
	"AWS::RDS::DBInstance": {{
		Source: handler("rds"),
		Kept: `AutoMinorVersionUpgrade BackupRetentionPeriod CopyTagsToSnapshot DatabaseInsightsMode DeletionProtection
			EnableIAMDatabaseAuthentication EnablePerformanceInsights MonitoringInterval MultiAZ NetworkType PreferredBackupWindow
			PreferredMaintenanceWindow PromotionTier PubliclyAccessible`,
		Resets: values{
			"DBParameterGroupName": Described("the default parameter group"), "ManageMasterUserPassword": false,
			"MaxAllocatedStorage": Described("the allocated storage"),
		},
	}},

	"AWS::S3::Bucket": {
		{Source: compared("s3-bucket"), Kept: "PublicAccessBlockConfiguration", Resets: values{
			"BucketEncryption": Described("SSE-S3"), "OwnershipControls": Described("none, which enables ACLs"),
			"VersioningConfiguration": values{"Status": "Suspended"},
		}},
		{Source: followed("s3-bucket"), Resets: values{"AccelerateConfiguration": values{"AccelerationStatus": "Suspended"}}},
		{Source: removal, Resets: values{"AccessControl": "Private", "ObjectLockConfiguration": values{"ObjectLockEnabled": "Enabled"}}},
	},

	"AWS::Scheduler::Schedule": {{
		Source: replaces("UpdateSchedule", "scheduler/latest/APIReference"),
		Resets: values{"GroupName": "default", "ScheduleExpressionTimezone": "UTC", "State": "ENABLED"},
	}},

	"AWS::SNS::Subscription": {
		{Source: handler("sns"), Resets: values{"RawMessageDelivery": false}},
		{Source: removal, Resets: values{"FilterPolicyScope": "MessageAttributes"}},
	},
	"AWS::SNS::Topic": {
		{Source: handler("sns"), Resets: values{"ContentBasedDeduplication": false, "SignatureVersion": "1", "TracingConfig": "PassThrough"}},
		{Source: unknown, Kept: "FifoThroughputScope MaximumMessageSize"},
	},
	"AWS::SQS::Queue": {{Source: followed("sqs-queue"), Resets: values{
		"ContentBasedDeduplication": false, "DeduplicationScope": "queue", "DelaySeconds": 0, "FifoThroughputLimit": "perQueue",
		"KmsDataKeyReusePeriodSeconds": 300, "MaximumMessageSize": 1048576, "MessageRetentionPeriod": 345600, "ReceiveMessageWaitTimeSeconds": 0,
		"SqsManagedSseEnabled": true, "VisibilityTimeout": 30,
	}}},
	"AWS::SSM::Parameter": {
		{Source: handler("ssm"), Kept: "DataType Tier"},
		{Source: removal, Resets: values{"Policies": "[{}]"}},
	},
	"AWS::StepFunctions::StateMachine": {
		{Source: handler("stepfunctions"), Kept: "LoggingConfiguration TracingConfiguration"},
		{Source: followed("stepfunctions"), Resets: values{"EncryptionConfiguration": values{"Type": "AWS_OWNED_KEY"}}},
	},

	// Cloud Control lacks these types, and their handlers in CloudFormation are not public.
	"AWS::DAX::Cluster": {{Source: unknown, Kept: "AvailabilityZones Description ParameterGroupName PreferredMaintenanceWindow SecurityGroupIds"}},
	"AWS::DMS::ReplicationInstance": {{Source: unknown, Kept: `AllocatedStorage AutoMinorVersionUpgrade EngineVersion MultiAZ NetworkType PreferredMaintenanceWindow
		ReplicationInstanceIdentifier VpcSecurityGroupIds`}},
	"AWS::DocDB::DBCluster": {{Source: unknown, Kept: `BackupRetentionPeriod CopyTagsToSnapshot DBClusterParameterGroupName DeletionProtection ManageMasterUserPassword
		MasterUserSecretKmsKeyId NetworkType Port PreferredBackupWindow PreferredMaintenanceWindow ServerlessV2ScalingConfiguration StorageType
		VpcSecurityGroupIds`}},
	"AWS::DocDB::DBInstance": {{Source: unknown, Kept: "AutoMinorVersionUpgrade CACertificateIdentifier EnablePerformanceInsights PreferredMaintenanceWindow"}},
	"AWS::EC2::ClientVpnEndpoint": {{Source: unknown, Kept: `ClientConnectOptions ClientLoginBannerOptions ClientRouteEnforcementOptions Description DevicePostureOptions
		DisconnectOnSessionTimeout SecurityGroupIds SelfServicePortal SessionTimeoutHours SplitTunnel VpcId VpnPort`}},
	"AWS::Elasticsearch::Domain": {{Source: unknown, Kept: `AdvancedOptions AdvancedSecurityOptions CognitoOptions DomainEndpointOptions EBSOptions ElasticsearchClusterConfig
		EncryptionAtRestOptions NodeToNodeEncryptionOptions SnapshotOptions VPCOptions`}},
	"AWS::FSx::FileSystem":         {{Source: unknown, Kept: "LustreConfiguration NetworkType StorageCapacity StorageType"}},
	"AWS::LakeFormation::Resource": {{Source: unknown, Kept: "HybridAccessEnabled RoleArn WithFederation"}},
}

const cognito = "cognito-user-identity-pools/latest/APIReference"
