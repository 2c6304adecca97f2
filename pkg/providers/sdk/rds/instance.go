package rds

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/rds"
	"github.com/aws/aws-sdk-go-v2/service/rds/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

var instanceSettings = append(strings.Fields(`CACertificateIdentifier DBInstanceClass DBParameterGroupName EnablePerformanceInsights LicenseModel
	MaxAllocatedStorage MultiAZ PerformanceInsightsKMSKeyId PromotionTier PubliclyAccessible StorageThroughput VPCSecurityGroups`), sharedSettings...)

func instance() kind {
	fixed := strings.Fields(`AvailabilityZone BackupTarget CharacterSetName DBClusterIdentifier DBInstanceIdentifier DBName DBSubnetGroupName Engine
		EngineLifecycleSupport KmsKeyId MasterUsername NcharCharacterSetName OptionGroupName StorageEncrypted Timezone`)
	return kind{
		Type: "AWS::RDS::DBInstance", Identity: sdk.ByName, CreateOnly: fixed, CheckUpdate: checkInsightsKey, Deadline: deadline,
		Unhandled: sdk.Because(map[string]string{
			"a restore or a replica": `DBClusterSnapshotIdentifier DBSnapshotIdentifier ReplicaMode RestoreTime SourceDBClusterIdentifier
				SourceDBInstanceAutomatedBackupsArn SourceDBInstanceIdentifier SourceDbiResourceId SourceRegion UseLatestRestorableTime`,
			"backups in another region": "AutomaticBackupReplicationKmsKeyId AutomaticBackupReplicationRegion AutomaticBackupReplicationRetentionPeriod",
			"a directory":               "Domain DomainAuthSecretArn DomainDnsIps DomainFqdn DomainIAMRoleName DomainOu",
			"of some engines":           "AdditionalStorageVolumes AssociatedRoles DedicatedLogVolume MasterUserAuthenticationType ProcessorFeatures UseDefaultProcessorFeatures",
			"RDS Custom":                "CustomIAMInstanceProfile DBSystemId",
			"legacy":                    "DBSecurityGroups TdeCredentialArn TdeCredentialPassword",
		}),
		Create: func(ctx context.Context, c *call) (string, error) {
			values := flattenSecretKey(tagged(c, slices.Concat(fixed, instanceSettings)...))
			_, err := sdk.Submit(ctx, c.Client.CreateDBInstance, &rds.CreateDBInstanceInput{}, values, sdk.Renames{"VPCSecurityGroups": "VpcSecurityGroupIds"})
			return nameOf(c, "DBInstanceIdentifier"), err
		},
		Find: findBy("DBInstanceIdentifier", readInstance),
		Stable: func(ctx context.Context, c *call) (sdk.Level, error) {
			db, err := getInstance(ctx, c)
			if err != nil {
				return sdk.NotYet, err
			}
			reached, err := level(c, db.DBInstanceStatus, db.EngineVersion, awaitedChanges(c, db))
			if err != nil || reached < sdk.Settled {
				return reached, err
			}
			return applied(c, db)
		},
		WritableAt: func(c *call, deleting bool) sdk.Level {
			if deleting && c.FinalSnapshot == "" {
				return sdk.NotYet // Only the snapshot needs an available instance, as in deleteInstance.
			}
			return sdk.Settled
		},
		Facets: []facet{
			{Properties: instanceSettings, Created: true, Put: putInstance, Defaults: sharedDefaults},
			{Properties: []string{"DBParameterGroupName"}, Created: true, Put: rebootForParameters},
			callOptions("AllowMajorVersionUpgrade", "ApplyImmediately", "CertificateRotationRestart", "DeleteAutomatedBackups"),
			tags("db"),
		},
		Read: readInstance, Snapshots: true, Delete: deleteInstance, Gone: sdk.UntilNotFound(getInstance),
	}
}

// checkInsightsKey passes the change of one key to another on to CloudFormation's handler, which asks for a replacement.
func checkInsightsKey(c *call) error {
	const key = "PerformanceInsightsKMSKeyId"
	edit := resourcetype.Edit{Type: c.Type, Before: c.Previous, After: c.Properties}
	if edit.Outcome(key).MayReplace() && !c.Undoing {
		return sdk.HandOver(key + " can't be changed in place")
	}
	return nil
}

func getInstance(ctx context.Context, c *call) (*types.DBInstance, error) {
	out, err := c.Client.DescribeDBInstances(ctx, &rds.DescribeDBInstancesInput{DBInstanceIdentifier: &c.PhysicalID})
	if err != nil {
		return nil, err
	}
	return sdk.Sole(out.DBInstances, "database", c.PhysicalID)
}

func putInstance(ctx context.Context, c *call) error {
	if err := noGroups(c, "VPCSecurityGroups"); err != nil {
		return err
	}
	db, err := getInstance(ctx, c)
	if err != nil || busy(db.DBInstanceStatus) {
		return cmp.Or(err, sdk.ErrBusy)
	}
	values := modification(c, instanceSettings, db.EnabledCloudwatchLogsExports, db.AllocatedStorage)
	keepPassword(c, values, db.MasterUserSecret != nil)
	if c.Removed("MaxAllocatedStorage") {
		values["MaxAllocatedStorage"] = cmp.Or(values["AllocatedStorage"], any(aws.ToInt32(db.AllocatedStorage))) // A maximum equal to the allocated size turns autoscaling off.
	}
	if c.Removed("DBParameterGroupName") {
		if values["DBParameterGroupName"], err = defaultGroup(ctx, c, db.Engine, db.EngineVersion); err != nil {
			return err
		}
	}
	if !upgrades(c, values, aws.ToString(db.EngineVersion), db.PendingModifiedValues) && len(values) == 0 {
		return nil
	}
	maps.Copy(values, c.Given("AllowMajorVersionUpgrade", "ApplyImmediately", "CertificateRotationRestart"))
	in := rds.ModifyDBInstanceInput{DBInstanceIdentifier: &c.PhysicalID, ApplyImmediately: new(true)}
	_, err = sdk.Submit(ctx, c.Client.ModifyDBInstance, &in, values, sdk.Renames{"VPCSecurityGroups": "VpcSecurityGroupIds", "Port": "DBPortNumber"})
	if *in.ApplyImmediately {
		c.Note(modified, "yes")
	}
	return err
}

// rebootForParameters reboots the instance so that a new parameter group takes effect. CloudFormation does the same unless
// ApplyImmediately is false.
func rebootForParameters(ctx context.Context, c *call) error {
	db, err := getInstance(ctx, c)
	if err != nil || c.Noted(modified) == "" {
		return err
	}
	status := sdk.Dig(sdk.Tree(db), "DBParameterGroups/0/ParameterApplyStatus")
	applying := status == "applying" && !busy(db.DBInstanceStatus) && c.Since("applying") < 5*time.Minute
	if reached, err := level(c, db.DBInstanceStatus, db.EngineVersion, awaitedChanges(c, db)); err != nil || reached < sdk.Settled || applying {
		return cmp.Or(err, sdk.ErrWait)
	}
	if status != "pending-reboot" {
		return nil
	}
	return sdk.Err(c.Client.RebootDBInstance(ctx, &rds.RebootDBInstanceInput{DBInstanceIdentifier: &c.PhysicalID}))
}

func deleteInstance(ctx context.Context, c *call) error {
	db, err := getInstance(ctx, c)
	if err != nil || aws.ToString(db.DBInstanceStatus) == "deleting" {
		return err
	}
	values := deletion(c)
	if aws.ToString(db.DBClusterIdentifier) != "" {
		values = map[string]any{"SkipFinalSnapshot": true} // An instance in a cluster has no data of its own to snapshot.
	} else if aws.ToString(db.ReadReplicaSourceDBInstanceIdentifier)+aws.ToString(db.ReadReplicaSourceDBClusterIdentifier) != "" {
		// RDS takes no final snapshot of a read replica, and CloudFormation's DeleteHandler asks for none.
		values["SkipFinalSnapshot"] = true
		values["FinalDBSnapshotIdentifier"] = nil
	} else if c.FinalSnapshot != "" && busy(db.DBInstanceStatus) {
		return sdk.ErrWait
	}
	return sdk.Err(sdk.Submit(ctx, c.Client.DeleteDBInstance, &rds.DeleteDBInstanceInput{DBInstanceIdentifier: &c.PhysicalID}, values, nil))
}

func readInstance(ctx context.Context, c *call) (sdk.Live, error) {
	db, err := getInstance(ctx, c)
	if err != nil {
		return sdk.Live{}, err
	}
	view := sdk.View{
		Properties: map[string]string{
			"DBParameterGroupName": "DBParameterGroups/0/DBParameterGroupName", "DBSubnetGroupName": "DBSubnetGroup/DBSubnetGroupName", "DBSecurityGroups": "",
			"EnableCloudwatchLogsExports": "EnabledCloudwatchLogsExports", "EnableIAMDatabaseAuthentication": "IAMDatabaseAuthenticationEnabled",
			"EnablePerformanceInsights": "PerformanceInsightsEnabled", "OptionGroupName": "OptionGroupMemberships/0/OptionGroupName", "Port": "Endpoint/Port",
			"Tags": "TagList", "VPCSecurityGroups": "VpcSecurityGroups/*/VpcSecurityGroupId",
		},
		Attributes: map[string]string{},
	}
	for name := range c.Schema().Attributes {
		// Skip these three attributes, whose values are objects. Each is assembled from its nested attributes, such as Endpoint.Address.
		if !slices.Contains([]string{"CertificateDetails", "Endpoint", "ListenerEndpoint"}, name) {
			view.Attributes[name] = strings.ReplaceAll(name, ".", "/")
		}
	}

	live := view.Of(c.Type, db, map[string]any{"ManageMasterUserPassword": db.MasterUserSecret != nil})
	for _, name := range changedElsewhere(db) {
		if !c.Asks(name) {
			delete(live.Properties, name)
		}
	}
	return live, nil
}

// changedElsewhere returns the properties that change although nobody modifies the instance. They are read only if the template sets them,
// because they would otherwise look like drift. A member of a cluster reports the settings of its cluster, and a Multi-AZ instance moves
// to the zone of its standby in each failover.
func changedElsewhere(db *types.DBInstance) []string {
	switch {
	case aws.ToString(db.DBClusterIdentifier) != "":
		return strings.Fields(`BackupRetentionPeriod DatabaseInsightsMode EnableCloudwatchLogsExports EnableIAMDatabaseAuthentication
			EngineLifecycleSupport EngineVersion NetworkType OptionGroupName Port PreferredBackupWindow StorageType VPCSecurityGroups`)
	case aws.ToBool(db.MultiAZ):
		return []string{"AvailabilityZone"}
	}
	return nil
}
