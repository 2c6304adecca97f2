package rds

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/rds"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// Amazon DocumentDB is managed through the endpoint and the actions of RDS, with the engine "docdb", so it needs no client of its own.
const docDBEngine = "docdb"

const docDBStandardStorage = "standard"

var (
	// docDBRestored lists the cluster settings that can be sent in a request to restore a cluster from a backup.
	docDBRestored = strings.Fields("DeletionProtection EnableCloudwatchLogsExports NetworkType Port ServerlessV2ScalingConfiguration StorageType VpcSecurityGroupIds")
	// docDBAfterRestore lists the cluster settings that a restore request does not accept. They are applied once the cluster has been
	// restored.
	docDBAfterRestore = strings.Fields(`BackupRetentionPeriod CopyTagsToSnapshot DBClusterParameterGroupName ManageMasterUserPassword MasterUserPassword
		MasterUserSecretKmsKeyId PreferredBackupWindow PreferredMaintenanceWindow`)
	docDBSettings    = slices.Concat(docDBRestored, docDBAfterRestore)
	docDBImmutable   = strings.Fields("AvailabilityZones DBClusterIdentifier DBSubnetGroupName GlobalClusterIdentifier KmsKeyId MasterUsername StorageEncrypted")
	docDBPointInTime = strings.Fields("RestoreToTime RestoreType SourceDBClusterIdentifier UseLatestRestorableTime")

	docDBInstanceSettings = strings.Fields("AutoMinorVersionUpgrade CACertificateIdentifier DBInstanceClass EnablePerformanceInsights PreferredMaintenanceWindow")
)

// docDBCluster provisions a DocumentDB cluster. Waiting, final snapshots and deletion work the same way as for an Aurora cluster.
func docDBCluster() kind {
	aurora := cluster()
	return kind{
		Type: "AWS::DocDB::DBCluster", Identity: sdk.ByName, Deadline: deadline,
		CreateOnly: slices.Concat(docDBImmutable, docDBPointInTime, []string{"SnapshotIdentifier"}),
		Create: func(ctx context.Context, c *call) (string, error) {
			return nameOf(c, "DBClusterIdentifier"), createDocDBCluster(ctx, c)
		},
		Find: findBy("DBClusterIdentifier", readDocDBCluster), Stable: aurora.Stable, Read: readDocDBCluster,
		Facets: []facet{
			{Properties: []string{"EngineVersion"}, Created: true, Put: upgradeDocDBCluster},
			{
				Properties: append([]string{"RotateMasterUserPassword"}, docDBSettings...), Created: true, AfterCreate: true, Put: putDocDBCluster,
				// A removed StorageType is kept. Its default is for a rollback, because the read before the update lacked the standard type.
				Defaults: map[string]any{"Port": 27017, "StorageType": docDBStandardStorage},
			},
			tags("cluster"),
		},
		Snapshots: true, Delete: aurora.Delete, Gone: aurora.Gone,
	}
}

func createDocDBCluster(ctx context.Context, c *call) error {
	restored := append([]string{"DBClusterIdentifier", "DBSubnetGroupName", "KmsKeyId"}, docDBRestored...)
	switch {
	case restoresDocDB(c) && c.Has("GlobalClusterIdentifier"):
		return sdk.Invalid("a restored cluster can't have a GlobalClusterIdentifier")
	case c.Text("SnapshotIdentifier") != "":
		values := tagged(c, append(restored, "AvailabilityZones", "EngineVersion", "SnapshotIdentifier")...)
		return sdk.Err(sdk.Submit(ctx, c.Client.RestoreDBClusterFromSnapshot, &rds.RestoreDBClusterFromSnapshotInput{Engine: new(docDBEngine)}, values, nil))
	case c.Text("SourceDBClusterIdentifier") != "":
		values := tagged(c, slices.Concat(restored, docDBPointInTime)...)
		return sdk.Err(sdk.Submit(ctx, c.Client.RestoreDBClusterToPointInTime, &rds.RestoreDBClusterToPointInTimeInput{}, values, nil))
	}
	values := tagged(c, slices.Concat(docDBImmutable, docDBSettings, []string{"EngineVersion"})...)
	return sdk.Err(sdk.Submit(ctx, c.Client.CreateDBCluster, &rds.CreateDBClusterInput{Engine: new(docDBEngine)}, values, nil))
}

func restoresDocDB(c *call) bool {
	return c.Text("SnapshotIdentifier")+c.Text("SourceDBClusterIdentifier") != ""
}

// upgradeDocDBCluster changes the engine version in place. The only other setting in the request is the parameter group, which must match
// the version. DocumentDB requires a second request for the remaining settings, after the upgrade has finished.
// https://docs.aws.amazon.com/documentdb/latest/developerguide/API_ModifyDBCluster.html
func upgradeDocDBCluster(ctx context.Context, c *call) error {
	const requested = "upgrade"
	db, err := getCluster(ctx, c)
	if err != nil {
		return err
	}
	if c.Noted(requested) != "" {
		c.Sent()
		if reached, err := level(c, db.Status, db.EngineVersion, db.PendingModifiedValues); err != nil || reached < sdk.Settled {
			return cmp.Or(err, sdk.ErrWait)
		}
		// The upgrade has finished. Clear the saved flag and time of the upgrade request. After the other settings are changed, the wait
		// then starts from the beginning.
		c.Note(modified, "")
		c.Note("asked", "")
		return nil
	}
	if busy(db.Status) {
		return sdk.ErrBusy
	}
	values := c.Changes("DBClusterParameterGroupName", "EngineVersion")
	if !upgrades(c, values, aws.ToString(db.EngineVersion), db.PendingModifiedValues) {
		return nil
	}
	in := rds.ModifyDBClusterInput{DBClusterIdentifier: &c.PhysicalID, AllowMajorVersionUpgrade: new(true), ApplyImmediately: new(true)}
	if _, err := sdk.Submit(ctx, c.Client.ModifyDBCluster, &in, values, nil); err != nil {
		return err
	}
	c.Note(requested, "yes")
	c.Note(modified, "yes")
	return sdk.ErrWait
}

// putDocDBCluster sends the changed settings in an update. After a restore, it sends the settings that the restore request does not
// accept.
func putDocDBCluster(ctx context.Context, c *call) error {
	values := c.Changes(docDBSettings...)
	switch {
	case c.Creating() && !restoresDocDB(c):
		return nil
	case c.Creating():
		values = c.Given(docDBAfterRestore...)
	}
	if values["ManageMasterUserPassword"] != nil || values["MasterUserSecretKmsKeyId"] != nil {
		maps.Copy(values, c.Given("ManageMasterUserPassword", "MasterUserSecretKmsKeyId"))
	}
	db, err := getCluster(ctx, c)
	if err != nil || busy(db.Status) {
		return cmp.Or(err, sdk.ErrBusy)
	}
	keepUpgradedGroups(c, values, aws.ToString(db.EngineVersion))
	// Rotate the master user's secret only if it already exists. A secret that this operation creates needs no rotation.
	if c.Changed("RotateMasterUserPassword") && c.Text("RotateMasterUserPassword") == "true" && db.MasterUserSecret != nil && !c.Creating() && !c.Undoing {
		values["RotateMasterUserPassword"] = true
	}
	// If the template now gives a password, stop Secrets Manager from managing the password.
	if values["MasterUserPassword"] != nil && !c.Has("ManageMasterUserPassword") && db.MasterUserSecret != nil {
		values["ManageMasterUserPassword"] = false
	}
	keepPassword(c, values, db.MasterUserSecret != nil)
	requestPort(c, values, db)
	delete(values, "EnableCloudwatchLogsExports")
	if add, drop := c.Members("EnableCloudwatchLogsExports", db.EnabledCloudwatchLogsExports); !c.Creating() && len(add)+len(drop) > 0 {
		values["CloudwatchLogsExportConfiguration"] = map[string]any{"EnableLogTypes": sdk.Models(add), "DisableLogTypes": sdk.Models(drop)}
	}
	if len(values) == 0 {
		return nil
	}
	c.Note(modified, "yes")
	return sdk.Err(sdk.Submit(ctx, c.Client.ModifyDBCluster, &rds.ModifyDBClusterInput{DBClusterIdentifier: &c.PhysicalID, ApplyImmediately: new(true)}, values, nil))
}

func readDocDBCluster(ctx context.Context, c *call) (sdk.Live, error) {
	db, err := getCluster(ctx, c)
	if err != nil {
		return sdk.Live{}, err
	}
	fillStandardStorage(c, db, docDBStandardStorage)
	live := sdk.View{
		Properties: map[string]string{
			"DBClusterParameterGroupName": "DBClusterParameterGroup", "DBSubnetGroupName": "DBSubnetGroup", "EnableCloudwatchLogsExports": "EnabledCloudwatchLogsExports",
			"MasterUserSecretKmsKeyId": "MasterUserSecret/KmsKeyId", "VpcSecurityGroupIds": "VpcSecurityGroups/*/VpcSecurityGroupId",
		},
		Attributes: map[string]string{
			"ClusterResourceId": "DbClusterResourceId", "Endpoint": "Endpoint", "Id": "DBClusterIdentifier", "ReadEndpoint": "ReaderEndpoint",
			"ServerlessV2PlatformVersion": "ServerlessV2PlatformVersion",
		},
	}.Of(c.Type, db, map[string]any{"ManageMasterUserPassword": db.MasterUserSecret != nil})
	live.Attributes["Port"] = sdk.Text(aws.ToInt32(db.Port))
	live.Attributes["PortAsString"] = live.Attributes["Port"]
	// DocumentDB's Describe responses do not include tags.
	return withTags(ctx, c, db.DBClusterArn, live)
}

// docDBInstance provisions a DocumentDB instance. The cluster stores the data, so an instance has no final snapshot.
func docDBInstance() kind {
	fixed := []string{"AvailabilityZone", "DBClusterIdentifier", "DBInstanceIdentifier"}
	return kind{
		Type: "AWS::DocDB::DBInstance", Identity: sdk.ByName, CreateOnly: fixed, Deadline: deadline,
		Create: func(ctx context.Context, c *call) (string, error) {
			values := tagged(c, slices.Concat(fixed, docDBInstanceSettings)...)
			return nameOf(c, "DBInstanceIdentifier"), sdk.Err(sdk.Submit(ctx, c.Client.CreateDBInstance, &rds.CreateDBInstanceInput{Engine: new(docDBEngine)}, values, nil))
		},
		Find: findBy("DBInstanceIdentifier", readDocDBInstance), Stable: instance().Stable, Read: readDocDBInstance,
		Facets: []facet{{Properties: docDBInstanceSettings, Created: true, Put: putDocDBInstance}, callOptions("CertificateRotationRestart"), tags("db")},
		Delete: func(ctx context.Context, c *call) error {
			db, err := getInstance(ctx, c)
			if err != nil || aws.ToString(db.DBInstanceStatus) == "deleting" {
				return err
			}
			return sdk.Err(c.Client.DeleteDBInstance(ctx, &rds.DeleteDBInstanceInput{DBInstanceIdentifier: &c.PhysicalID}))
		},
		Gone: sdk.UntilNotFound(getInstance),
	}
}

func putDocDBInstance(ctx context.Context, c *call) error {
	values := c.Changes(docDBInstanceSettings...)
	if len(values) == 0 {
		return nil
	}
	if db, err := getInstance(ctx, c); err != nil || busy(db.DBInstanceStatus) {
		return cmp.Or(err, sdk.ErrBusy)
	}
	if values["CACertificateIdentifier"] != nil {
		maps.Copy(values, c.Given("CertificateRotationRestart"))
	}
	c.Note(modified, "yes")
	return sdk.Err(sdk.Submit(ctx, c.Client.ModifyDBInstance, &rds.ModifyDBInstanceInput{DBInstanceIdentifier: &c.PhysicalID, ApplyImmediately: new(true)}, values, nil))
}

func readDocDBInstance(ctx context.Context, c *call) (sdk.Live, error) {
	db, err := getInstance(ctx, c)
	if err != nil {
		return sdk.Live{}, err
	}
	return withTags(ctx, c, db.DBInstanceArn, sdk.View{
		Properties: map[string]string{"EnablePerformanceInsights": "PerformanceInsightsEnabled"},
		Attributes: map[string]string{"Endpoint": "Endpoint/Address", "Id": "DBInstanceIdentifier", "Port": "Endpoint/Port"},
	}.Of(c.Type, db))
}
