package resourcetype

var docDBRemovals = comparedAt("a50dc096", "src/provisioning/providers/docdb/shared.ts")

var otherTypesDToF = []Facts{
	{Type: "AWS::DataSync::LocationS3", UpdatedInPlace: []string{"S3StorageClass", "Subdirectory"}},
	{Type: "AWS::DataZone::PolicyGrant", Access: Access{Grants: "DataZone policy", Grantee: "Principal"}},
	{Type: "AWS::DataZone::ProjectMembership", Access: Access{Grants: "project membership", Grantee: "Member"}},
	{
		Type: "AWS::DAX::Cluster",
		Name: NameRule{Property: "ClusterName", MaxLen: 20, Lower: true, Letter: true},
		Removals: []Removal{
			{Source: unknown, Kept: "Description ParameterGroupName PreferredMaintenanceWindow SecurityGroupIds"},
			{Source: measuredRemovals, Kept: "AvailabilityZones"},
		},
		HadIDAttribute: true,
	},
	{Type: "AWS::DAX::SubnetGroup", HadIDAttribute: true},
	{Type: "AWS::DevOpsGuru::ResourceCollection", StackUse: FiltersByStack},
	{Type: "AWS::DirectoryService::MicrosoftAD", HadIDAttribute: true},
	{
		Type:      "AWS::DMS::ReplicationInstance",
		Name:      NameRule{Property: "ReplicationInstanceIdentifier", MaxLen: 63, Lower: true, Letter: true},
		Immutable: []string{"AvailabilityZone"},
		Removals: []Removal{{Source: measuredRemovals, Kept: "AllocatedStorage AutoMinorVersionUpgrade EngineVersion MultiAZ " +
			"NetworkType PreferredMaintenanceWindow ReplicationInstanceIdentifier VpcSecurityGroupIds"}},
		HadIDAttribute: true,
	},
	{
		Type:            "AWS::DocDB::DBCluster",
		Name:            NameRule{Property: "DBClusterIdentifier", MaxLen: 63, Lower: true, Letter: true},
		SnapshotNameLen: 63,
		RestoreSources:  []string{"SnapshotIdentifier", "SourceDBClusterIdentifier"},
		Safeguards:      []Safeguard{retention("BackupRetentionPeriod", "1"), protection("DeletionProtection", "false", "true")},
		Immutable:       []string{"GlobalClusterIdentifier", "RestoreToTime", "RestoreType", "UseLatestRestorableTime"},
		Removals: []Removal{
			{
				Source: docDBRemovals,
				Kept: `BackupRetentionPeriod CopyTagsToSnapshot DBClusterParameterGroupName DeletionProtection EngineVersion
				MasterUserSecretKmsKeyId PreferredBackupWindow PreferredMaintenanceWindow ServerlessV2ScalingConfiguration StorageType
				VpcSecurityGroupIds`,
				Resets: values{"Port": 27017},
			},
			{Source: unknown, Kept: "ManageMasterUserPassword"},
			{Source: measuredRemovals, Kept: "NetworkType"},
		},
		NotReadBack:    []Unverified{{"StorageType", "DocumentDB may report the previous type for more than five minutes"}},
		Attribute:      docDBClusterAttribute,
		UpdatedInPlace: []string{"EngineVersion"},
	},
	{
		Type:            "AWS::DocDB::DBInstance",
		ClusterProperty: "DBClusterIdentifier",
		Name:            NameRule{Property: "DBInstanceIdentifier", MaxLen: 63, Lower: true, Letter: true},
		Removals: []Removal{
			{Source: docDBRemovals, Kept: "CACertificateIdentifier EnablePerformanceInsights PreferredMaintenanceWindow"},
			{Source: measuredRemovals, Kept: "AutoMinorVersionUpgrade"},
		},
		NotReadBack:    []Unverified{{"CACertificateIdentifier", "a new certificate may stay pending until the next restart"}},
		HadIDAttribute: true,
	},
	{Type: "AWS::ECR::RegistryPolicy", Slots: []Slot{{}}},
	{
		Type:     "AWS::ECR::Repository",
		Name:     NameRule{Property: "RepositoryName", MaxLen: 256, Lower: true},
		ARN:      ARN{"Arn", "ecr", "repository/{id}"},
		Removals: []Removal{{Source: handler("ecr", "aws-ecr-repository"), Kept: "ImageScanningConfiguration ImageTagMutability"}},
		ComparedWith: []Source{
			recorded("4df2823b", "ecr/lifecycle_policy_round_trip").about("the error for a missing lifecycle policy"),
		},
		Safeguards:       []Safeguard{expiry("LifecyclePolicy.LifecyclePolicyText", "images")},
		InitiallyUnset:   []string{"LifecyclePolicy", "RepositoryPolicyText"},
		AllSettersListed: true,
		Attribute:        repositoryAttribute,
		StoresImages:     true,
	},
	{
		Type:         "AWS::EFS::AccessPoint",
		IDAttributes: []string{"AccessPointId"},
		ARN:          ARN{"Arn", "elasticfilesystem", "access-point/{id}"},
		ComparedWith: []Source{
			recorded("4df2823b", "efs/create_access_point_token_reuse_conflict").about(notFoundError),
		},
	},
	{
		Type:         "AWS::EFS::FileSystem",
		SharesID:     true,
		IDAttributes: []string{"FileSystemId"},
		ARN:          ARN{"Arn", "elasticfilesystem", "file-system/{id}"},
		Safeguards:   []Safeguard{protection("BackupPolicy.Status", "DISABLED", "ENABLED")},
		// The default policy admits any anonymous client: https://docs.aws.amazon.com/efs/latest/ug/iam-access-control-nfs-efs.html
		Access: Access{OpenWithout: "FileSystemPolicy"},
		Removals: []Removal{
			// A removed ThroughputMode is reset if it was "provisioned" and ProvisionedThroughputInMibps is removed too. Otherwise it keeps its
			// value.
			{Source: compared("efs", 224), Kept: "ThroughputMode", Resets: values{"ThroughputMode": "bursting"}},
			// CloudFormation turns the backups off. The SDK provider keeps them, which is safer.
			{Source: comparedAt("8bc09e9d", "src/provisioning/providers/efs/file-system.ts").ofAPIOnly(), Kept: "BackupPolicy"},
		},
		ComparedWith: []Source{
			recorded("4df2823b", "efs/delete_file_system_in_use_rejected").about(inUseError),
		},
		InitiallyUnset:   []string{"FileSystemPolicy", "LifecyclePolicies"},
		AllSettersListed: true,
	},
	{
		Type:      "AWS::EFS::MountTarget",
		Exclusive: []string{"FileSystemId SubnetId"},
		ComparedWith: []Source{
			recorded("4df2823b", "efs/delete_file_system_in_use_rejected").about(notFoundError),
		},
		UnusableEarly: true,
	},
	{Type: "AWS::EKS::AccessEntry", Access: Access{Grants: "cluster access", Grantee: "PrincipalArn"}},
	{Type: "AWS::EKS::Cluster", UpdatedInPlace: []string{"ResourcesVpcConfig/SecurityGroupIds", "ResourcesVpcConfig/SubnetIds"}},
	{Type: "AWS::EKS::Nodegroup", UniqueBy: []string{"NodegroupName", "ClusterName"}}, // aws/aws-cdk#26931
	{Type: "AWS::EKS::PodIdentityAssociation", Access: Access{Grants: "role for pods", Grantee: "ServiceAccount"}},
	{
		Type:             "AWS::Elasticsearch::Domain",
		ReplacedOnChange: []string{"AdvancedSecurityOptions/Enabled", "EncryptionAtRestOptions/KmsKeyId"},
		Name:             NameRule{Property: "DomainName", MaxLen: 28, Lower: true, Letter: true},
		Removals: []Removal{
			{Source: unknown, Kept: `AdvancedSecurityOptions 
			ElasticsearchVersion
		EncryptionAtRestOptions NodeToNodeEncryptionOptions VPCOptions`},
			{Source: measuredRemovals, Kept: "AdvancedOptions CognitoOptions DomainEndpointOptions " +
				"EBSOptions ElasticsearchClusterConfig SnapshotOptions"},
		},
		Policies: Policies{VersionProperty: "ElasticsearchVersion"},
	},
	{Type: "AWS::EMR::InstanceFleetConfig", HadIDAttribute: true},
	{
		Type:             "AWS::Events::EventBus",
		IDAttributes:     []string{"Name"},
		ARN:              ARN{"Arn", "events", "event-bus/{id}"},
		ReplacedOnChange: []string{"EventSourceName"},
		DeletedAfter:     []string{"AWS::Events::Rule"},
		Quota:            100,
		InitiallyUnset:   []string{"Policy"},
		AllSettersListed: true,
		Removals: []Removal{{
			Source: comparedAt("HEAD", "src/provisioning/providers/eventbridge-bus-provider.ts"),
			Resets: values{"LogConfig": values{"IncludeDetail": "NONE", "Level": "OFF"}},
		}},
	},
	{
		Type:   "AWS::Events::EventBusPolicy",
		Slots:  []Slot{{On: "StatementId EventBusName?"}},
		Sets:   Setter{"EventBusName", []string{"Policy"}},
		Access: Access{Form: BusPermission, Targets: []string{"EventBusName"}},
	},
	{
		Type:      "AWS::Events::Rule",
		Invoked:   AsRule,
		Name:      NameRule{Property: "Name", MaxLen: 64},
		Removals:  []Removal{{Source: handler("events", "aws-events-rule"), Resets: values{"State": "ENABLED"}}},
		Attribute: ruleAttribute,
		Ref:       ruleRef,
		Identity:  Identity{ARNTemplate: "arn:${Partition}:events:${Region}:${Account}:rule/${Name}", NameInARN: nameWithBus},
	},
	{Type: "AWS::EventSchemas::RegistryPolicy", Slots: []Slot{{On: "RegistryName"}}},
	{Type: "AWS::EventsV2::ResourcePolicy", Slots: []Slot{{On: "EventBusArn"}}},
	{
		Type:       "AWS::FSx::FileSystem",
		Safeguards: []Safeguard{retention("LustreConfiguration.AutomaticBackupRetentionDays", "0")},
		// cdkd has measured this: https://github.com/go-to-k/cdkd/blob/4443b715/src/analyzer/replacement-rules/evidence-fsx.ts
		UpdatedInPlace: []string{"LustreConfiguration/PerUnitStorageThroughput"},
		Removals: []Removal{
			{
				Source: comparedAt("8661923d", "src/provisioning/providers/fsx-filesystem/shared.ts"),
				Kept: "FileSystemTypeVersion StorageCapacity StorageType " + under("LustreConfiguration", `AutoImportPolicy
				AutomaticBackupRetentionDays DailyAutomaticBackupStartTime DataCompressionType DataReadCacheConfiguration MetadataConfiguration
				PerUnitStorageThroughput ThroughputCapacity WeeklyMaintenanceStartTime`),
			},
			{Source: unknown, Kept: "LustreConfiguration LustreConfiguration.LogConfiguration NetworkType"},
		},
	},
}
