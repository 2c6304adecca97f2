package resourcetype

import "strings"

// probedRemoval returns a Source for a line of cdk-real-drift that records what CloudFormation's handler did, through Cloud Control, with a
// removed property.
func probedRemoval(line string) Source {
	return Source{Peer, "cdk-real-drift's probe of AWS's handler", github + "go-to-k/cdk-real-drift/blob/c00ed982/src/revert/plan.ts#L" + line, true}
}

// dataLocationID converts CloudFormation's physical ID of a Lake Formation location, which has a prefix, to the ARN of the location.
// https://github.com/go-to-k/cdk-real-drift/blob/c00ed982/src/read/overrides.ts
func dataLocationID(_ Declared, ref string) string {
	if arn, found := strings.CutPrefix(ref, "LakeFormation-"); found {
		return arn
	}
	return ""
}

var otherTypesGToR = []Facts{
	{
		Type:     "AWS::Glue::Database",
		SharesID: true,
		// Glue identifies a database by its name, so a different name means a different database.
		ReplacedOnChange: []string{"DatabaseInput/Name"},
		UpdatedInPlace:   []string{"CatalogId"},
		ComparedWith: []Source{
			recorded("abd08117", "glue/database_rename_rejected_leaves_no_database_under_new_name").about("it can't be renamed"),
		},
	},
	{Type: "AWS::Glue::DataCatalogEncryptionSettings", Slots: []Slot{{On: "CatalogId"}}},
	{
		Type:        "AWS::Glue::Job",
		Name:        NameRule{Property: "Name", MaxLen: 255},
		SharesID:    true,
		NotReadBack: []Unverified{{"AllocatedCapacity LogUri MaxCapacity", ignored}},
		Removals: []Removal{
			{Source: replaces("UpdateJob", "glue/latest/webapi"), Resets: each(Described("Glue's default"), `AllocatedCapacity ExecutionClass ExecutionProperty
				GlueVersion JobMode JobRunQueuingEnabled MaxCapacity MaxRetries NumberOfWorkers Timeout WorkerType`)},
		},
	},
	{
		Type: "AWS::Glue::Table",
		// The name is usually inside TableInput. The database alone does not identify a table.
		UniqueBy:       []string{"Name", "DatabaseName", "CatalogId"},
		Ref:            glueTableRef,
		Identity:       Identity{FromRef: glueTableID},
		HadIDAttribute: true,
	},
	{Type: "AWS::IdentityStore::GroupMembership", Access: Access{Grants: "group membership", Grantee: "MemberId"}},
	{Type: "AWS::IoT::PolicyPrincipalAttachment", HadIDAttribute: true, Access: Access{Grants: "IoT policy", Grantee: "Principal"}},
	{Type: "AWS::IoTSiteWise::AccessPolicy", Access: Access{Grants: "SiteWise access", Grantee: "AccessPolicyIdentity"}},
	{Type: "AWS::Kinesis::ResourcePolicy", Slots: []Slot{{On: "ResourceArn"}}},
	{
		Type:       "AWS::Kinesis::Stream",
		NoBackups:  true,
		Name:       NameRule{Property: "Name", MaxLen: 128},
		SharesID:   true,
		ARN:        ARN{"Arn", "kinesis", "stream/{id}"},
		Safeguards: []Safeguard{retention("RetentionPeriodHours", "24")},
		Removals: []Removal{
			{Source: probedRemoval("308"), Resets: values{"StreamModeDetails": values{"StreamMode": "PROVISIONED"}}},
			{Source: probedRemoval("582"), Kept: "RetentionPeriodHours"},
		},
		ComparedWith: []Source{
			recorded("4df2823b", "kinesis/deep_kinesis_resharding_update_shard_count_below_half_rejected").
				about("one request can at most halve the shards"),
		},
	},
	{
		Type:     "AWS::KinesisFirehose::DeliveryStream",
		Name:     NameRule{Property: "DeliveryStreamName", MaxLen: 64},
		SharesID: true,
		ARN:      ARN{"Arn", "firehose", "deliverystream/{id}"},
		Removals: []Removal{
			{Source: handler("kinesisfirehose", "deliverystream"), Kept: under(`ExtendedS3DestinationConfiguration S3DestinationConfiguration
			ExtendedS3DestinationConfiguration.S3BackupConfiguration HttpEndpointDestinationConfiguration.S3Configuration`,
				"BufferingHints CloudWatchLoggingOptions CompressionFormat EncryptionConfiguration ErrorOutputPrefix Prefix") + " " +
				under("ExtendedS3DestinationConfiguration", "DataFormatConversionConfiguration ProcessingConfiguration S3BackupMode") + " " +
				under("HttpEndpointDestinationConfiguration", `BufferingHints CloudWatchLoggingOptions ProcessingConfiguration RequestConfiguration
				RetryOptions S3BackupMode`)},
			{
				Source: comparedAt("d3546003", "src/provisioning/providers/firehose/s3-destination.ts"),
				Kept:   under("ExtendedS3DestinationConfiguration", "CustomTimeZone FileExtension"),
			},
			{Source: unknown, Kept: `ExtendedS3DestinationConfiguration.DynamicPartitioningConfiguration
			HttpEndpointDestinationConfiguration.SecretsManagerConfiguration`},
		},
		ComparedWith: []Source{
			recorded("4df2823b", "firehose/processing_configuration_parameter_normalization_and_update_replaces_block").
				about("how an update merges a destination"),
		},
	},
	{
		Type:         "AWS::KMS::Key",
		IDAttributes: []string{"KeyId"},
		ARN:          ARN{"Arn", "kms", "key/{id}"},
		Safeguards:   []Safeguard{protection("Enabled", "true", "true"), protection("EnableKeyRotation", "false", "true")},
		Removals: []Removal{{Source: handler("kms", "key"), Resets: values{
			"EnableKeyRotation": false, "Enabled": true, "KeyPolicy": Described("the default key policy"), "RotationPeriodInDays": 365,
			"KeySpec": "SYMMETRIC_DEFAULT", "KeyUsage": "ENCRYPT_DECRYPT", "MultiRegion": false, "Origin": "AWS_KMS",
		}}},
		NotReadBack:      []Unverified{{"RotationPeriodInDays", ignored}},
		InitiallyUnset:   []string{"EnableKeyRotation"},
		AllSettersListed: true,
		Console:          ConsolePage{Path: "kms/home?region={region}#/kms/keys/{id}"},
		Identity:         Identity{HasAliases: true},
		IdleCost:         "key",
	},
	{Type: "AWS::LakeFormation::Permissions", Access: Access{Grants: "Lake Formation permissions", Grantee: "DataLakePrincipal"}},
	{Type: "AWS::LakeFormation::PrincipalPermissions", Access: Access{Grants: "Lake Formation permissions", Grantee: "Principal"}},
	{
		Type:      "AWS::LakeFormation::Resource",
		Immutable: []string{"UseServiceLinkedRole"},
		Identity:  Identity{FromRef: dataLocationID},
		Removals: []Removal{
			{Source: unknown, Kept: "HybridAccessEnabled RoleArn"},
			{Source: measuredRemovals, Kept: "WithFederation"},
		},
	},
	{Type: "AWS::Lex::ResourcePolicy", Slots: []Slot{{On: "ResourceArn"}}},
	{Type: "AWS::LicenseManager::Grant", Access: Access{Grants: "use of a license", Grantee: "Principals"}},
	{Type: "AWS::MediaConnect::FlowEntitlement", Access: Access{Grants: "entitlement to a flow", Grantee: "Subscribers"}},
	{Type: "AWS::MediaPackageV2::ChannelPolicy", Slots: []Slot{{On: "ChannelName ChannelGroupName"}}},
	{Type: "AWS::MediaPackageV2::OriginEndpointPolicy", Slots: []Slot{{On: "OriginEndpointName ChannelName ChannelGroupName"}}},
	{Type: "AWS::MediaTailor::ChannelPolicy", Slots: []Slot{{On: "ChannelName"}}},
	{Type: "AWS::MSK::BatchScramSecret", Slots: []Slot{{On: "ClusterArn"}}},
	{Type: "AWS::MSK::Cluster", UniqueBy: []string{"ClusterName"}},
	{Type: "AWS::MSK::ClusterPolicy", Slots: []Slot{{On: "ClusterArn"}}},
	{Type: "AWS::Neptune::DBCluster", SnapshotNameLen: 63, RestoreSources: []string{"SnapshotIdentifier", "SourceDBClusterIdentifier"}},
	{Type: "AWS::Neptune::DBInstance", ClusterProperty: "DBClusterIdentifier"},
	{Type: "AWS::NetworkFirewall::LoggingConfiguration", Slots: []Slot{{On: "FirewallArn"}}},
	{Type: "AWS::OpenSearchServerless::AccessPolicy", Access: Access{Grants: "data access policy", Grantee: "Name"}},
	{Type: "AWS::OpenSearchService::Domain", Policies: Policies{VersionProperty: "EngineVersion"}},
	{Type: "AWS::Organizations::Policy", Access: Access{Targets: []string{"TargetIds"}}},
	{Type: "AWS::Organizations::ResourcePolicy", Slots: []Slot{{Global: true}}},
	{
		Type:     "AWS::Pipes::Pipe",
		Name:     NameRule{Property: "Name", MaxLen: 64},
		SharesID: true,
		Removals: []Removal{
			{Source: removal, Resets: values{"LogConfiguration": values{"Level": "OFF"}}},
			{Source: probedRemoval("608"), Resets: values{"DesiredState": "RUNNING"}},
			{
				Source: measuredIn("a6f6d1739b", "2026-12-31-9760-firehose-wafv2-pipes-removals"),
				Kept:   "SourceParameters.SqsQueueParameters",
			},
		},
		ComparedWith: []Source{
			recorded("4df2823b", "pipes/create_pipe_unassumable_role_rejected").about("a create fails after the request is accepted"),
			recorded("4df2823b", "pipes/update_pipe_while_running_preserves_desired_state").about("the request and the states of an update"),
		},
	},
	{Type: "AWS::QBusiness::Permission", Access: Access{Grants: "use of a Q Business application", Grantee: "Principal"}},
	{Type: "AWS::QuickSight::Assignment", Access: Access{Grants: "policy assignment", Grantee: "Identities"}},
	{Type: "AWS::RAM::Permission", Access: Access{Grants: "permission of resource shares", Grantee: "Name"}},
	{Type: "AWS::RAM::PermissionAssociation", Access: Access{Grants: "permission of a resource share", Grantee: "ResourceShareArn"}},
	{Type: "AWS::RAM::ResourceShare", Access: Access{Grants: "resource share", Grantee: "Principals"}},
	{Type: "AWS::Redshift::Cluster", SnapshotNameLen: 255, RestoreSources: []string{"SnapshotIdentifier"}},
	{Type: "AWS::ResourceGroups::Group", StackUse: GroupsByStack},
	{Type: "AWS::Route53Resolver::ResolverConfig", Slots: []Slot{{On: "ResourceId"}}},
}
