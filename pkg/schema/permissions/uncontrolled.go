package permissions

// withoutCloudControl is the part of direct for types that only an SDK provider can deploy, because Cloud Control has no handlers for them.
func withoutCloudControl() map[string]map[string]string {
	type by = map[string]string
	const pass = "~iam:PassRole"
	return map[string]by{
		"AWS::CloudWatch::AnomalyDetector": of("cloudwatch", by{"": "~PutAnomalyDetector ~DescribeAnomalyDetectors ~DeleteAnomalyDetector"}),
		"AWS::DAX::Cluster": of("dax", by{
			"":     "CreateCluster TagResource DescribeClusters ListTags UpdateCluster IncreaseReplicationFactor DecreaseReplicationFactor DeleteCluster " + pass,
			"Tags": "UntagResource",
		}),
		"AWS::DMS::ReplicationInstance": of("dms", by{
			"":     "~CreateReplicationInstance AddTagsToResource ~DescribeReplicationInstances ListTagsForResource ModifyReplicationInstance DeleteReplicationInstance",
			"Tags": "RemoveTagsFromResource",
		}),
		"AWS::DocDB::DBCluster": of("rds", by{
			"": "CreateDBCluster AddTagsToResource DescribeDBClusters ListTagsForResource ModifyDBCluster DeleteDBCluster", seldom: "CreateDBClusterSnapshot",
			"SnapshotIdentifier": "RestoreDBClusterFromSnapshot", "SourceDBClusterIdentifier": "RestoreDBClusterToPointInTime", "Tags": "RemoveTagsFromResource",
		}),
		"AWS::DocDB::DBInstance": of("rds", by{
			"": "CreateDBInstance AddTagsToResource DescribeDBInstances ListTagsForResource ModifyDBInstance DeleteDBInstance", "Tags": "RemoveTagsFromResource",
		}),
		"AWS::EC2::ClientVpnEndpoint": of("ec2", by{
			"": "CreateClientVpnEndpoint CreateTags ~DescribeClientVpnEndpoints ModifyClientVpnEndpoint DeleteClientVpnEndpoint",
		}),
		"AWS::EC2::ClientVpnTargetNetworkAssociation": of("ec2", by{
			"": "~AssociateClientVpnTargetNetwork ~DescribeClientVpnTargetNetworks ~DisassociateClientVpnTargetNetwork",
		}),
		"AWS::EC2::NetworkInterfacePermission": of("ec2", by{
			"": "~CreateNetworkInterfacePermission ~DescribeNetworkInterfacePermissions ~DeleteNetworkInterfacePermission",
		}),
		"AWS::EC2::VPNGatewayRoutePropagation": of("ec2", by{"": "~EnableVgwRoutePropagation ~DescribeRouteTables ~DisableVgwRoutePropagation"}),
		"AWS::ElasticLoadBalancingV2::ListenerCertificate": of("elasticloadbalancing", by{
			"": "~AddListenerCertificates ~DescribeListenerCertificates ~RemoveListenerCertificates",
		}),
		"AWS::Elasticsearch::Domain": of("es", by{
			"":                       "CreateElasticsearchDomain AddTags DescribeElasticsearchDomain ListTags UpdateElasticsearchDomainConfig DeleteElasticsearchDomain",
			"CognitoOptions/RoleArn": pass, "Tags": "RemoveTags",
		}),
		"AWS::FSx::FileSystem": of("fsx", by{
			"": "CreateFileSystem TagResource ~DescribeFileSystems UpdateFileSystem DeleteFileSystem", "BackupId": "CreateFileSystemFromBackup", "Tags": "UntagResource",
		}),
		"AWS::IAM::UserToGroupAddition": of("iam", by{"": "~AddUserToGroup ~GetGroup ~RemoveUserFromGroup"}),
		"AWS::KinesisAnalyticsV2::ApplicationCloudWatchLoggingOption": of("kinesisanalytics", by{
			"": "~AddApplicationCloudWatchLoggingOption ~DescribeApplication ~UpdateApplication ~DeleteApplicationCloudWatchLoggingOption",
		}),
		"AWS::LakeFormation::Resource": of("lakeformation", by{"": "~RegisterResource ~DescribeResource ~UpdateResource ~DeregisterResource", "RoleArn": pass}),
		"AWS::Route53::RecordSetGroup": of("route53", by{"": "~ChangeResourceRecordSets ~ListResourceRecordSets ~GetChange", "HostedZoneName": "~ListHostedZonesByName"}),
	}
}
