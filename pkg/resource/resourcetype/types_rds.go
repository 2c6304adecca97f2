package resourcetype

var rdsTypes = []Facts{
	{
		Type:            "AWS::RDS::DBCluster",
		Name:            NameRule{Property: "DBClusterIdentifier", MaxLen: 52, Lower: true, Letter: true},
		SharesID:        true,
		ARN:             ARN{"DBClusterArn", "rds", "cluster:{id}"},
		SnapshotNameLen: 63,
		RestoreSources:  []string{"SnapshotIdentifier", "SourceDBClusterIdentifier"},
		Safeguards:      databaseSafeguards(retention("BacktrackWindow", "0")),
		// CloudFormation's handler sends no value for the settings in Kept when they are removed from the template. See
		// modifyDbClusterRequest and modifyDbInstanceRequest in its class Translator.
		Removals: []Removal{
			{Source: unknown, Kept: "ServerlessV2ScalingConfiguration.MaxCapacity ServerlessV2ScalingConfiguration.MinCapacity"},
			{
				Source: handler("rds", "aws-rds-dbcluster"),
				Kept: `AllocatedStorage AutoMinorVersionUpgrade BacktrackWindow CopyTagsToSnapshot DBClusterInstanceClass DatabaseInsightsMode
				DeletionProtection EnableIAMDatabaseAuthentication EngineVersion Iops MasterUserSecret MonitoringInterval MonitoringRoleArn
				NetworkType PerformanceInsightsEnabled PerformanceInsightsKmsKeyId PerformanceInsightsRetentionPeriod PreferredBackupWindow
				PreferredMaintenanceWindow ServerlessV2ScalingConfiguration StorageType`,
				Resets: values{
					"BackupRetentionPeriod": 1, "EnableLocalWriteForwarding": false, "ManageMasterUserPassword": false,
					"ServerlessV2ScalingConfiguration.SecondsUntilAutoPause": 300,
				},
			},
			{
				Source: comparedAt("7203e6b3", "src/provisioning/providers/rds/cluster-members.ts"),
				Resets: values{"Port": Described("the default port of its engine")},
			},
			{Source: removal, Resets: values{"DBClusterParameterGroupName": Described("the default parameter group")}},
		},
		NotReadBack: databaseNotReadBack,
		ComparedWith: []Source{
			recorded("4df2823b", "rds/cluster_deletion_protection_delete_rejected").about(protectedError),
			comparedAt("8cd0563a", "src/provisioning/providers/rds/waits.ts").about("the wait for a new port"),
		},
		UnusableEarly:     true,
		Quota:             40,
		SetIndirectly:     []string{"GlobalClusterIdentifier"},
		Console:           ConsolePage{Path: "rds/home?region={region}#database:id={id};is-cluster=true"},
		SnapshotByDefault: true,
	},
	{
		Type:            "AWS::RDS::DBClusterParameterGroup",
		DeleteBlockedBy: []string{"AWS::RDS::DBCluster"},
		Name:            NameRule{Property: "DBClusterParameterGroupName", MaxLen: 255, Lower: true, Letter: true},
		NotReadBack:     []Unverified{{"Parameters", "RDS normalizes values, as ON to 1"}},
		ComparedWith: []Source{
			recorded("4df2823b", "rds/cluster_parameter_group_reset_with_pending_change_rejected").about(notFoundError),
			handler("rds", "aws-rds-dbclusterparametergroup").about("which parameters are sent together, and in which order"),
		},
		ParametersNeedReboot: true,
	},
	{
		Type:            "AWS::RDS::DBInstance",
		Name:            NameRule{Property: "DBInstanceIdentifier", MaxLen: 63, Lower: true, Letter: true},
		SharesID:        true,
		ARN:             ARN{"DBInstanceArn", "rds", "db:{id}"},
		SnapshotNameLen: 255,
		RestoreSources:  []string{"DBSnapshotIdentifier", "DBClusterSnapshotIdentifier", "SourceDBInstanceIdentifier", "SourceDbiResourceId"},
		Safeguards:      databaseSafeguards(),
		UpdatedInPlace:  []string{"Port", "StorageType"},
		Removals: []Removal{
			{
				Source: handler("rds", "aws-rds-dbinstance"),
				Kept: `AllocatedStorage AutoMinorVersionUpgrade BackupRetentionPeriod CACertificateIdentifier CopyTagsToSnapshot DBInstanceClass
				DatabaseInsightsMode DeletionProtection EnableIAMDatabaseAuthentication EnablePerformanceInsights EngineVersion Iops LicenseModel
				MasterUserSecret MonitoringInterval MonitoringRoleArn MultiAZ NetworkType PerformanceInsightsRetentionPeriod Port
				PreferredBackupWindow PreferredMaintenanceWindow PromotionTier PubliclyAccessible StorageThroughput StorageType`,
				Resets: values{"ManageMasterUserPassword": false, "MaxAllocatedStorage": Described("the allocated storage")},
			},
			{
				Source: removal,
				Resets: values{"DBParameterGroupName": Described("the default parameter group (with a reboot, unless ApplyImmediately is false)")},
			},
		},
		ComparedWith: []Source{
			handler("rds", "aws-rds-dbinstance").about("the size in a change of the storage, and the wait for a new certificate"),
			comparedAt("b1ada615", "src/provisioning/providers/rds/read-state.ts").ofAPIOnly().about("what a member of a cluster returns"),
		},
		NotReadBack:       databaseNotReadBack,
		UnusableEarly:     true,
		Quota:             40,
		Console:           ConsolePage{Path: "rds/home?region={region}#database:id={id}"},
		SnapshotByDefault: true,
		ClusterProperty:   "DBClusterIdentifier",
		ReplacedByValue: []ValueRule{
			{"DBSnapshotIdentifier DBClusterSnapshotIdentifier RestoreTime SourceDBInstanceAutomatedBackupsArn SourceDbiResourceId", IfSet},
		},
	},
	{
		Type:            "AWS::RDS::DBParameterGroup",
		DeleteBlockedBy: []string{"AWS::RDS::DBInstance"},
		Name:            NameRule{Property: "DBParameterGroupName", MaxLen: 255, Lower: true, Letter: true},
		NotReadBack:     []Unverified{{"Parameters", "RDS normalizes values, as ON to 1"}},
		ComparedWith: []Source{
			handler("rds", "aws-rds-dbparametergroup").about("which parameters are sent together, and in which order"),
		},
		ParametersNeedReboot: true,
	},
	{
		Type:           "AWS::RDS::DBProxyTargetGroup",
		IDAttributes:   []string{"TargetGroupArn"},
		SharesID:       true,
		UnusableEarly:  true,
		InitiallyUnset: []string{"Tags"},
		Removals: []Removal{
			{Source: handler("rds-proxy", "aws-rds-dbproxytargetgroup"), Kept: "ConnectionPoolConfigurationInfo " +
				under("ConnectionPoolConfigurationInfo", "ConnectionBorrowTimeout InitQuery MaxConnectionsPercent MaxIdleConnectionsPercent SessionPinningFilters")},
		},
		ComparedWith: []Source{
			handler("rds-proxy", "aws-rds-dbproxytargetgroup").about("the requests, and the wait for the targets"),
		},
	},
	{
		Type:            "AWS::RDS::DBSubnetGroup",
		DeleteBlockedBy: []string{"AWS::RDS::DBCluster", "AWS::RDS::DBInstance"},
		Name:            NameRule{Property: "DBSubnetGroupName", MaxLen: 255, Lower: true, Letter: true},
		ComparedWith: []Source{
			recorded("4df2823b", "rds/cluster_deletion_protection_delete_rejected").about(inUseError),
		},
		Quota: 50,
	},
}

func databaseSafeguards(more ...Safeguard) []Safeguard {
	return append(more,
		retention("BackupRetentionPeriod", "1"), retention("PerformanceInsightsRetentionPeriod", "7"), protection("DeletionProtection", "false", "true"))
}

var databaseNotReadBack = []Unverified{{
	Whole, "RDS may leave a change pending until a reboot or the maintenance window; " +
		"the provider checks the version, and an instance's class and storage, by itself",
}}
