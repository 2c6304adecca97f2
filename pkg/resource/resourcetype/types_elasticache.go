package resourcetype

var elasticacheTypes = []Facts{
	{
		Type:            "AWS::ElastiCache::CacheCluster",
		Name:            NameRule{Property: "ClusterName", MaxLen: 40, Lower: true, Letter: true},
		SharesID:        true,
		SnapshotNameLen: 50,
		RestoreSources:  []string{"SnapshotName"},
		Safeguards:      []Safeguard{retention("SnapshotRetentionLimit", "0")},
		Removals: []Removal{{
			Source: comparedAt("1aa2de78", "src/provisioning/providers/elasticache/shared.ts"),
			Kept: `AutoMinorVersionUpgrade CacheParameterGroupName EngineVersion IpDiscovery PreferredMaintenanceWindow SnapshotRetentionLimit
			SnapshotWindow TransitEncryptionEnabled VpcSecurityGroupIds`,
		}},
		NotReadBack: cacheNotReadBack,
		ComparedWith: []Source{
			recorded("4df2823b", "elasticache/cache_cluster_not_found_semantics").about(notFoundError),
		},
		UnusableEarly: true,
	},
	{
		Type:            "AWS::ElastiCache::ReplicationGroup",
		Name:            NameRule{Property: "ReplicationGroupId", MaxLen: 40, Lower: true, Letter: true},
		SharesID:        true,
		SnapshotNameLen: 50,
		RestoreSources:  []string{"SnapshotName"},
		Safeguards:      []Safeguard{retention("SnapshotRetentionLimit", "0")},
		// The schema's defaults turn the backups and the failover off. No record shows that CloudFormation applies them in an update.
		Removals: []Removal{
			{
				Source: unknown,
				Kept: `EngineVersion MultiAZEnabled PreferredMaintenanceWindow
			`,
			},
			{Source: measuredRemovals, Kept: "AutoMinorVersionUpgrade AutomaticFailoverEnabled SnapshotRetentionLimit SnapshotWindow"},
		},
		NotReadBack: cacheNotReadBack,
		ComparedWith: []Source{
			recorded("4df2823b", "elasticache/delete_replication_group_snapshotting_state_blocked").about(notFoundError),
		},
		UnusableEarly: true,
		SetIndirectly: []string{"GlobalReplicationGroupId", "SnapshottingClusterId"},
	},
	{
		Type: "AWS::ElastiCache::SubnetGroup",
		Name: NameRule{Property: "CacheSubnetGroupName", MaxLen: 255, Lower: true, Letter: true},
		ComparedWith: []Source{
			recorded("4df2823b", "elasticache/delete_replication_group_snapshotting_state_blocked").about(inUseError),
		},
	},
}

var cacheNotReadBack = []Unverified{{"AutoMinorVersionUpgrade SnapshotWindow", ignored}, {"EngineVersion CacheParameterGroupName", background}}
