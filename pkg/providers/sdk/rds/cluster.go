package rds

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/rds"
	"github.com/aws/aws-sdk-go-v2/service/rds/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

var clusterSettings = append(strings.Fields(`BacktrackWindow DBClusterInstanceClass DBClusterParameterGroupName EnableLocalWriteForwarding
	PerformanceInsightsEnabled PerformanceInsightsKmsKeyId ServerlessV2ScalingConfiguration VpcSecurityGroupIds`), sharedSettings...)

var clusterNames = sdk.Renames{"PerformanceInsightsEnabled": "EnablePerformanceInsights"}

func cluster() kind {
	fixed := strings.Fields(`AvailabilityZones ClusterScalabilityType DBClusterIdentifier DBSubnetGroupName DatabaseName EnableHttpEndpoint Engine
		EngineLifecycleSupport EngineMode KmsKeyId MasterUsername PubliclyAccessible StorageEncrypted`)
	return kind{
		Type: "AWS::RDS::DBCluster", Identity: sdk.ByName, CreateOnly: fixed, Deadline: deadline,
		Unhandled: sdk.Because(map[string]string{
			"newer than the provider": "EnableInternetAccessGateway EnableVPCNetworking WithExpressConfiguration",
			"a restore or a replica": `ReplicationSourceIdentifier RestoreToTime RestoreType SnapshotIdentifier SourceDBClusterIdentifier
				SourceDbClusterResourceId SourceRegion UseLatestRestorableTime`,
			"a global cluster": "EnableGlobalWriteForwarding GlobalClusterIdentifier", "a directory": "Domain DomainIAMRoleName",
			"of some engines": "AssociatedRoles MasterUserAuthenticationType", "RDS Custom": "DBSystemId", "legacy": "ScalingConfiguration",
		}),
		Create: func(ctx context.Context, c *call) (string, error) {
			values := flattenSecretKey(tagged(c, slices.Concat(fixed, clusterSettings)...))
			_, err := sdk.Submit(ctx, c.Client.CreateDBCluster, &rds.CreateDBClusterInput{}, values, clusterNames)
			return nameOf(c, "DBClusterIdentifier"), err
		},
		Find: findBy("DBClusterIdentifier", readCluster),
		Stable: func(ctx context.Context, c *call) (sdk.Level, error) {
			db, err := getCluster(ctx, c)
			if err != nil {
				return sdk.NotYet, err
			}

			reached, err := level(c, db.Status, db.EngineVersion, db.PendingModifiedValues)
			if err != nil || reached < sdk.Settled {
				return reached, err
			}
			return portApplied(c, db)
		},
		Facets: []facet{
			{
				Properties: clusterSettings, Created: true, Put: putCluster,
				// CloudFormation's handler resets BackupRetentionPeriod and EnableLocalWriteForwarding when they are removed. See ModelAdapter.setDefaults
				// and Translator.modifyDbClusterRequest in its source.
				Defaults: sdk.Filled(sharedDefaults, map[string]any{"BacktrackWindow": 0, "BackupRetentionPeriod": 1, "EnableLocalWriteForwarding": false}),
			},
			callOptions("DBInstanceParameterGroupName", "DeleteAutomatedBackups"),
			tags("cluster"),
		},
		Read: readCluster, Snapshots: true, Delete: deleteCluster, Gone: sdk.UntilNotFound(getCluster),
	}
}

func deleteCluster(ctx context.Context, c *call) error {
	switch db, err := getCluster(ctx, c); {
	case err != nil || aws.ToString(db.Status) == "deleting":
		return err
	case busy(db.Status):
		return sdk.ErrWait
	case c.Type == "AWS::RDS::DBCluster" && inDeclaredGlobalCluster(c, db): // DocumentDB's delete handler has no permission to remove a member.
		return deleteGlobalMember(ctx, c, db)
	}
	return requestClusterDelete(ctx, c)
}

func requestClusterDelete(ctx context.Context, c *call) error {
	return sdk.Err(sdk.Submit(ctx, c.Client.DeleteDBCluster, &rds.DeleteDBClusterInput{DBClusterIdentifier: &c.PhysicalID}, deletion(c), nil))
}

func putCluster(ctx context.Context, c *call) error {
	if err := noGroups(c, "VpcSecurityGroupIds"); err != nil {
		return err
	}
	db, err := getCluster(ctx, c)
	if err != nil || busy(db.Status) {
		return cmp.Or(err, sdk.ErrBusy)
	}
	values := modification(c, clusterSettings, db.EnabledCloudwatchLogsExports, db.AllocatedStorage)
	keepPassword(c, values, db.MasterUserSecret != nil)
	if c.Removed("DBClusterParameterGroupName") {
		if values["DBClusterParameterGroupName"], err = defaultGroup(ctx, c, db.Engine, db.EngineVersion); err != nil {
			return err
		}
	}
	values = sdk.Rewrite(values, "ServerlessV2ScalingConfiguration", withAutoPause)
	// A removed StorageType is kept. Only a rollback gets here, if the read before the update had no type, as for the standard storage.
	if c.Removed("StorageType") && strings.HasPrefix(c.Text("Engine"), "aurora") {
		values["StorageType"] = "aurora"
	}
	// CloudFormation's handler does not send this either if write forwarding was never on. Not every engine version has the feature.
	if sdk.Text(values["EnableLocalWriteForwarding"]) == "false" && !forwardsWrites(db) {
		delete(values, "EnableLocalWriteForwarding")
	}

	engine := aws.ToString(db.Engine)
	if c.Removed("Port") {
		values["Port"] = cmp.Or(c.Former["Port"], any(defaultPort(engine)))
	}
	requestPort(c, values, db)

	if live := aws.ToString(db.EngineVersion); upgrades(c, values, live, db.PendingModifiedValues) {
		values["AllowMajorVersionUpgrade"] = true
		if resourcetype.MajorEngineVersion(engine, live) != resourcetype.MajorEngineVersion(engine, c.Text("EngineVersion")) {
			// RDS rejects DBInstanceParameterGroupName in a minor upgrade.
			values["DBInstanceParameterGroupName"] = c.Properties["DBInstanceParameterGroupName"]
		}
	}
	if len(values) == 0 {
		return nil
	}
	c.Note(modified, "yes")
	return sdk.Err(sdk.Submit(ctx, c.Client.ModifyDBCluster, &rds.ModifyDBClusterInput{DBClusterIdentifier: &c.PhysicalID, ApplyImmediately: new(true)}, values, clusterNames))
}

// defaultPort returns the port that RDS gives a cluster of an engine. AWS's published handler has 3306 for Aurora PostgreSQL too, but later
// records of CloudFormation show 5432, both for a new cluster and for a removed Port.
func defaultPort(engine string) int {
	if strings.Contains(engine, "postgres") {
		return 5432
	}
	return 3306
}

func forwardsWrites(db *types.DBCluster) bool {
	return db.LocalWriteForwardingStatus != "" && !strings.HasPrefix(string(db.LocalWriteForwardingStatus), "disabl")
}

// withAutoPause sets a missing SecondsUntilAutoPause to 300 if the cluster can pause, which means that MinCapacity is 0. RDS would
// otherwise keep the old value when the field is removed. CloudFormation's RDS resource handler does the same (see ModelAdapter in its
// source).
func withAutoPause(scaling any) any {
	if least, err := strconv.ParseFloat(sdk.Text(sdk.Dig(scaling, "MinCapacity")), 64); err != nil || least > 0 {
		return scaling
	}
	return sdk.Filled(scaling, map[string]any{"SecondsUntilAutoPause": 300})
}

var clusterView = sdk.View{
	Properties: map[string]string{
		"DBClusterParameterGroupName": "DBClusterParameterGroup", "DBSubnetGroupName": "DBSubnetGroup", "EnableCloudwatchLogsExports": "EnabledCloudwatchLogsExports",
		"EnableHttpEndpoint": "HttpEndpointEnabled", "EnableIAMDatabaseAuthentication": "IAMDatabaseAuthenticationEnabled", "Tags": "TagList",
		"VpcSecurityGroupIds": "VpcSecurityGroups/*/VpcSecurityGroupId",
	},
	Attributes: map[string]string{
		"DBClusterArn": "DBClusterArn", "DBClusterResourceId": "DbClusterResourceId", "Endpoint.Address": "Endpoint", "Endpoint.Port": "Port",
		"MasterUserSecret.SecretArn": "MasterUserSecret/SecretArn", "ReadEndpoint.Address": "ReaderEndpoint",
		"StorageEncryptionType": "StorageEncryptionType", "StorageThroughput": "StorageThroughput",
	},
}

func getCluster(ctx context.Context, c *call) (*types.DBCluster, error) {
	out, err := c.Client.DescribeDBClusters(ctx, &rds.DescribeDBClustersInput{DBClusterIdentifier: &c.PhysicalID})
	if err != nil {
		return nil, err
	}
	return sdk.Sole(out.DBClusters, "cluster", c.PhysicalID)
}

func readCluster(ctx context.Context, c *call) (sdk.Live, error) {
	db, err := getCluster(ctx, c)
	if err != nil {
		return sdk.Live{}, err
	}

	fillStandardStorage(c, db, "aurora")
	derived := map[string]any{"ManageMasterUserPassword": db.MasterUserSecret != nil, "EnableLocalWriteForwarding": forwardsWrites(db)}
	return clusterView.Of(c.Type, db, derived), nil
}

// fillStandardStorage sets the storage type that DescribeDBClusters omits, if the template spells it out.
// https://github.com/go-to-k/cdkd/blob/b1ada615/src/provisioning/providers/rds/read-state.ts
func fillStandardStorage(c *call, db *types.DBCluster, standard string) {
	if db.StorageType == nil && sdk.Text(c.Known("StorageType")) == standard {
		db.StorageType = &standard
	}
}
