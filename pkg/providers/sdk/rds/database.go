package rds

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/rds"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// This file has the code that instances and clusters share.

const deadline = 8 * time.Hour

// modified is the key of a flag that an operation saves between polls, with Call.Note. The flag is set once the operation has asked RDS to
// modify the database.
const modified = "modified"

// statusLag is how long a database may still be reported as available after a modification was requested.
const statusLag = 10 * time.Second

// sharedSettings are accepted by the create and modify calls of both instances and clusters.
var sharedSettings = strings.Fields(`AllocatedStorage AutoMinorVersionUpgrade BackupRetentionPeriod CopyTagsToSnapshot DatabaseInsightsMode DeletionProtection
	EnableCloudwatchLogsExports EnableIAMDatabaseAuthentication EngineVersion Iops ManageMasterUserPassword MasterUserPassword MasterUserSecret MonitoringInterval
	MonitoringRoleArn NetworkType PerformanceInsightsRetentionPeriod Port PreferredBackupWindow PreferredMaintenanceWindow StorageType`)

// sharedDefaults has the settings that CloudFormation resets on removal, for both instances and clusters. Nearly all other settings keep
// their values when they are removed: see provider.KeptWhenRemoved.
var sharedDefaults = map[string]any{"ManageMasterUserPassword": false}

// coupledProperties lists the groups of properties that RDS accepts only together.
var coupledProperties = [][]string{
	{"AllocatedStorage", "Iops", "StorageThroughput", "StorageType"},
	{"MonitoringInterval", "MonitoringRoleArn"},
	{"ManageMasterUserPassword", "MasterUserSecret"},
	{"DatabaseInsightsMode", "EnablePerformanceInsights", "PerformanceInsightsEnabled", "PerformanceInsightsKMSKeyId", "PerformanceInsightsKmsKeyId", "PerformanceInsightsRetentionPeriod"},
}

// flattenSecretKey replaces MasterUserSecret.KmsKeyId with the API's MasterUserSecretKmsKeyId.
func flattenSecretKey(values map[string]any) map[string]any {
	values["MasterUserSecretKmsKeyId"] = sdk.Dig(values, "MasterUserSecret/KmsKeyId")
	values["MasterUserSecret"] = nil
	return values
}

// modification returns the input of a modify call: the changed settings, plus any settings that RDS requires alongside them. The logs
// argument lists the log types that the database exports now, and storage is its current allocated storage.
func modification(c *call, settings, logs []string, storage *int32) map[string]any {
	values := c.Changes(settings...)
	for _, names := range coupledProperties {
		if slices.ContainsFunc(names, c.Changed) {
			maps.Copy(values, c.Given(names...))
		}
	}
	// Storage autoscaling may have increased the size, and storage can't shrink.
	mayHaveGrown := c.Undoing || c.Has("MaxAllocatedStorage") || !c.Changed("AllocatedStorage")
	if size, err := strconv.Atoi(sdk.Text(values["AllocatedStorage"])); err == nil && size < int(aws.ToInt32(storage)) && mayHaveGrown {
		values["AllocatedStorage"] = *storage
		c.Irreversible("AllocatedStorage")
	}
	delete(values, "EnableCloudwatchLogsExports")
	if add, drop := c.Members("EnableCloudwatchLogsExports", logs); len(add)+len(drop) > 0 {
		values["CloudwatchLogsExportConfiguration"] = map[string]any{"EnableLogTypes": sdk.Models(add), "DisableLogTypes": sdk.Models(drop)}
	}
	return sdk.Filled(flattenSecretKey(values), nil)
}

// keepPassword removes a needless ManageMasterUserPassword of false from the input of a modify call, because RDS rejects it without a new
// password. It is needless if Secrets Manager does not manage the password. A rollback also does without it if its template has no
// password, as that of a restored cluster may.
// https://github.com/go-to-k/cdkd/blob/8cd0563a/src/provisioning/providers/rds/master-credentials.ts
func keepPassword(c *call, values map[string]any, managed bool) {
	irreversible := c.Undoing && !c.Has("MasterUserPassword")
	if sdk.Text(values["ManageMasterUserPassword"]) == "false" && (!managed || irreversible) {
		delete(values, "ManageMasterUserPassword")
		c.Irreversible("ManageMasterUserPassword")
	}
}

// defaultGroup returns the name of the default parameter group for an engine version.
func defaultGroup(ctx context.Context, c *call, engine, version *string) (string, error) {
	if c.Changed("EngineVersion") && c.Has("EngineVersion") {
		version = new(c.Text("EngineVersion"))
	}
	out, err := c.Client.DescribeDBEngineVersions(ctx, &rds.DescribeDBEngineVersionsInput{Engine: engine, EngineVersion: version, IncludeAll: new(true)})
	return "default." + sdk.Text(sdk.Dig(sdk.Tree(out), "DBEngineVersions/0/DBParameterGroupFamily")), err
}

// noGroups checks whether an update removes all security groups from a database. This provider can't do that, and the database would stay
// in its old groups. noGroups then returns an error that makes Cloud Control perform the update instead.
func noGroups(c *call, property string) error {
	if !c.Emptied(property) {
		return nil
	}
	return sdk.HandOver(property + " can't be taken away: name the VPC's default group")
}

// https://docs.aws.amazon.com/AmazonRDS/latest/UserGuide/accessing-monitoring.html
func failed(status string) bool {
	return slices.ContainsFunc([]string{"failed", "incompatible", "inaccessible", "insufficient", "restore-error"}, func(word string) bool { return strings.Contains(status, word) })
}

// busy reports whether a status is transitional.
func busy(status *string) bool {
	s := aws.ToString(status)
	return !failed(s) && !slices.Contains([]string{"available", "stopped", "storage-full", "storage-optimization"}, s)
}

// level checks whether a database has finished being created or modified. The deploy continues only once the database is available. Until
// then, its endpoint is unknown and the operation can still fail.
func level(c *call, status, version *string, pending any) (sdk.Level, error) {
	waiting := slices.ContainsFunc(slices.Collect(maps.Values(sdk.Tree(pending))), func(v any) bool { return !slices.Contains([]string{"", "[]"}, sdk.Text(v)) })
	if busy(status) {
		c.Waiting("the database has the status " + aws.ToString(status))
	}
	// RDS may not have begun an unfinished change yet. Values that stay pending for longer wait for the maintenance window.
	takesOver := c.Unfinished != nil && len(c.Properties) > 0 && c.Text("ApplyImmediately") != "false"
	switch asked := c.Noted(modified) != ""; {
	case asked && c.Since("asked") < statusLag, busy(status):
		c.Note(idle, "")
		return sdk.Usable, nil
	case failed(aws.ToString(status)):
		return sdk.NotYet, sdk.Broken("the database is " + *status)
	case asked && waiting:
		return sdk.Usable, nil
	case asked:
		return upgraded(c, aws.ToString(version))
	case takesOver && waiting && c.Since(idle) < applyTimeout:
		return sdk.Usable, nil
	}
	return sdk.Settled, nil
}

// deletion returns the input of a delete call.
func deletion(c *call) map[string]any {
	values := map[string]any{"SkipFinalSnapshot": c.FinalSnapshot == "", "DeleteAutomatedBackups": c.Known("DeleteAutomatedBackups")}
	if c.FinalSnapshot != "" {
		values["FinalDBSnapshotIdentifier"] = c.FinalSnapshot
	}
	return values
}

// callOptions declares properties that are only options for later API calls. A change to one of them is accepted without any API call.
func callOptions(properties ...string) facet {
	return facet{Properties: properties, Created: true, Put: func(context.Context, *call) error { return nil }}
}
