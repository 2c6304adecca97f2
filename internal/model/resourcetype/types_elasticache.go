package resourcetype

var elasticacheTypes = []Facts{
	{
		Type:            "AWS::ElastiCache::CacheCluster",
		Name:            NameRule{Property: "ClusterName", MaxLen: 40, Lower: true, Letter: true},
		SharesID:        true,
		SnapshotNameLen: 50,
		Safeguards:      []Safeguard{retention("SnapshotRetentionLimit", "0")},
		Removals: []Removal{
			{Source: followed("elasticache"), Resets: values{"AutoMinorVersionUpgrade": true, "SnapshotRetentionLimit": 0}},
			{Source: unknown, Kept: "EngineVersion PreferredMaintenanceWindow SnapshotWindow"},
		},
		NotReadBack:   cacheNotReadBack,
		ComparedWith:  []Source{recordings},
		UnusableEarly: true,
	},
	{
		Type:            "AWS::ElastiCache::ReplicationGroup",
		Name:            NameRule{Property: "ReplicationGroupId", MaxLen: 40, Lower: true, Letter: true},
		SharesID:        true,
		SnapshotNameLen: 50,
		Safeguards:      []Safeguard{retention("SnapshotRetentionLimit", "0")},
		Removals: []Removal{
			{Source: schemaDefault, Resets: values{"AutomaticFailoverEnabled": false, "SnapshotRetentionLimit": 0}},
			{Source: unknown, Kept: "AutoMinorVersionUpgrade EngineVersion MultiAZEnabled PreferredMaintenanceWindow SnapshotWindow"},
		},
		NotReadBack:   cacheNotReadBack,
		ComparedWith:  []Source{recordings},
		UnusableEarly: true,
		SetIndirectly: []string{"GlobalReplicationGroupId", "SnapshottingClusterId"},
	},
	{
		Type:         "AWS::ElastiCache::SubnetGroup",
		Name:         NameRule{Property: "CacheSubnetGroupName", MaxLen: 255, Lower: true, Letter: true},
		ComparedWith: []Source{recordings},
	},
}

var cacheNotReadBack = []Unverified{{"AutoMinorVersionUpgrade SnapshotWindow", ignored}, {"EngineVersion CacheParameterGroupName", background}}
