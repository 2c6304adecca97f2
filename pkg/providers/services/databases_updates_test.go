package services

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// The sources of these tests are in the types' entries in package resourcetype, and in the providers.

const (
	auroraClusterType     = "AWS::RDS::DBCluster"
	docDBClusterType      = "AWS::DocDB::DBCluster"
	managedMasterPassword = "<MasterUserSecret><SecretArn>secret</SecretArn></MasterUserSecret>"
)

func availableDBCluster(more string) string {
	return "<DBClusters><DBCluster><DBClusterArn>arn</DBClusterArn><Status>available</Status>" + more + "</DBCluster></DBClusters>"
}

// databaseRequest checks the first write of an update, and rejects it to end the operation.
func databaseRequest(t *testing.T, req provider.Request, described, sends string) {
	t.Helper()
	runScript(t, req, "stop", exchange{"Describe*", "", described}, exchange{"Modify*", sends, xmlError("ValidationError stop")})
}

// databaseRead returns what the provider reads of a resource with the given properties.
func databaseRead(t *testing.T, typeName, properties string, respond func(sent string) string) provider.Progress {
	t.Helper()
	req := updating(typeName, "d", properties, properties)

	progress, err := sdktest.Operation{Types: setOf(typeName), Request: req, Answer: func(call, sent string) (int, string) {
		return reply(call, respond(sent))
	}}.Follow(t)
	if err != nil {
		t.Fatal(err)
	}
	return progress
}

// The record AWS__RDS__DBCluster.HuntAuroraPg of go-to-k/cdk-real-drift has port 5432, which RDS chooses if the request has none.
func TestANewAuroraPostgreSQLClusterGetsThePortOfItsEngine(t *testing.T) {
	req := creating(auroraClusterType, `{"DBClusterIdentifier": "c", "Engine": "aurora-postgresql"}`)
	runScript(t, req, "stop", exchange{"CreateDBCluster", "!Port", xmlError("ValidationError stop")})
}

func TestAClusterWithoutAPortReturnsToTheDefault(t *testing.T) {
	for _, c := range []struct{ typeName, engine, want string }{
		{auroraClusterType, "aurora-postgresql", "Port=5432"},
		{auroraClusterType, "aurora-mysql", "Port=3306"},
		{docDBClusterType, "docdb", "Port=27017"},
	} {
		described := availableDBCluster("<Engine>" + c.engine + "</Engine><Port>5433</Port>")

		t.Run(c.engine, func(t *testing.T) {
			databaseRequest(t, updating(c.typeName, "d", `{"Port": 5433}`, `{}`), described, c.want)
		})
		t.Run(c.engine+" gets its former port in a rollback", func(t *testing.T) {
			req := rollingBack(c.typeName, "d", `{"Port": 5433}`, `{}`)
			req.Former = map[string]any{"Port": 4000}
			databaseRequest(t, req, described, "Port=4000")
		})
	}
}

func TestAClusterIsNotModifiedForWhatItAlreadyHas(t *testing.T) {
	for name, c := range map[string]struct{ from, to string }{
		"a password that was never managed":    {`{}`, `{"ManageMasterUserPassword": false}`},
		"a removed port that is the default":   {`{"Port": 5432}`, `{}`},
		"write forwarding that was never on":   {`{}`, `{"EnableLocalWriteForwarding": false}`},
		"removed write forwarding that is off": {`{"EnableLocalWriteForwarding": false}`, `{}`},
	} {
		t.Run(name, func(t *testing.T) {
			described := availableDBCluster("<Engine>postgres</Engine><Port>5432</Port>")
			if writes := writesOf(t, updating(auroraClusterType, "d", c.from, c.to), described); len(writes) > 0 {
				t.Errorf("the update sends %q, want no write", writes)
			}
		})
	}
}

func TestAnUpdateWaitsUntilAClusterHasItsNewPort(t *testing.T) {
	req := updating(auroraClusterType, "d", `{"Port": 5432}`, `{"Port": 5433}`)
	old := exchange{"Describe*", "", availableDBCluster("<Port>5432</Port>")}
	moved := exchange{"Describe*", "", availableDBCluster("<Port>5433</Port>")}
	begun := []exchange{old, {"Modify*", "Port=5433", ""}}

	t.Run("the attribute has the new port", func(t *testing.T) {
		progress, err := dialogue{interval: time.Minute}.play(t, req, slices.Concat(begun, times(3, old), times(2, moved))...)
		if err != nil {
			t.Fatal(err)
		}
		if port := sdk.Text(sdk.Dig(progress.Attributes, "Endpoint/Port")); port != "5433" {
			t.Errorf("Endpoint.Port is %q, want 5433", port)
		}
	})
	t.Run("the update fails if the port stays", func(t *testing.T) {
		runScriptEvery(t, 3*time.Minute, req, "did not apply it", slices.Concat(begun, times(4, old))...)
	})
}

func TestACertificateThatWaitsForARestartDoesNotHoldUpAnUpdate(t *testing.T) {
	const certificate = "<CACertificateIdentifier>rds-ca-rsa4096-g1</CACertificateIdentifier>"
	const from = `{"CACertificateIdentifier": "rds-ca-ecc384-g1"}`
	const before = "<DBInstanceArn>arn</DBInstanceArn><CACertificateIdentifier>rds-ca-ecc384-g1</CACertificateIdentifier>"
	pending := exchange{"Describe*", "", availableInstance(before + "<PendingModifiedValues>" + certificate + "</PendingModifiedValues>")}
	rotated := exchange{"Describe*", "", availableInstance(certificate)}
	begun := []exchange{pending, {"Modify*", "CACertificateIdentifier=rds-ca-rsa4096-g1", ""}}

	const later = `{"CACertificateIdentifier": "rds-ca-rsa4096-g1", "CertificateRotationRestart": false}`
	t.Run("in RDS", func(t *testing.T) {
		runScriptEvery(t, time.Minute, updating("AWS::RDS::DBInstance", "d", from, later), "", slices.Concat(begun, times(3, pending))...)
	})
	t.Run("in DocumentDB", func(t *testing.T) {
		script := slices.Concat(begun, times(3, pending), []exchange{{"ListTags*", "", ""}})
		runScriptEvery(t, time.Minute, updating("AWS::DocDB::DBInstance", "d", from, later), "", script...)
	})
	t.Run("but the update waits for the default restart", func(t *testing.T) {
		req := updating("AWS::RDS::DBInstance", "d", from, `{"CACertificateIdentifier": "rds-ca-rsa4096-g1"}`)
		runScriptEvery(t, time.Minute, req, "", slices.Concat(begun, times(4, pending), times(2, rotated))...)
	})
}

func TestOtherIopsDoNotShrinkStorageThatHasGrown(t *testing.T) {
	req := updating("AWS::RDS::DBInstance", "d", `{"AllocatedStorage": "400", "Iops": 12000}`, `{"AllocatedStorage": "400", "Iops": 15000}`)
	databaseRequest(t, req, availableInstance("<AllocatedStorage>500</AllocatedStorage>"), "AllocatedStorage=500 Iops=15000")
}

func TestThePlanNamesTheRemovedSettingsThatAStoreKeeps(t *testing.T) {
	for typeName, properties := range map[string]string{
		"AWS::RDS::DBInstance": `{"CACertificateIdentifier": "c", "EngineVersion": "16.3", "Iops": 3000, "MonitoringRoleArn": "r",
			"PerformanceInsightsRetentionPeriod": 731, "Port": "5433", "StorageType": "gp3"}`,
		auroraClusterType:                `{"EngineVersion": "16.3", "MonitoringRoleArn": "r", "ServerlessV2ScalingConfiguration": {"MinCapacity": 1}}`,
		"AWS::ElastiCache::CacheCluster": `{"CacheParameterGroupName": "p", "SnapshotRetentionLimit": 7, "VpcSecurityGroupIds": ["sg-1"]}`,

		"AWS::ElastiCache::ReplicationGroup": `{"AutomaticFailoverEnabled": true, "SnapshotRetentionLimit": 7}`,
	} {
		t.Run(typeName, func(t *testing.T) {
			req := updating(typeName, "d", properties, `{}`)

			settings := provider.RemovedSettings(typeName, provider.RouteSDK, req.Previous, req.Properties)
			kept := slices.DeleteFunc(settings, func(s provider.RemovedSetting) bool { return s.Value != nil })
			if len(kept) != len(req.Previous) {
				t.Errorf("the kept settings are %v, want all of %s", kept, properties)
			}

			described := availableInstance("") + availableDBCluster("") +
				"<CacheClusters><CacheCluster><CacheClusterStatus>available</CacheClusterStatus></CacheCluster></CacheClusters>" +
				"<ReplicationGroups><ReplicationGroup><Status>available</Status></ReplicationGroup></ReplicationGroups>"
			if writes := writesOf(t, req, described); len(writes) > 0 {
				t.Errorf("the update sends %q, want no write", writes)
			}
		})
	}
}

func TestARollbackRestoresTheRetentionOfACache(t *testing.T) {
	req := rollingBack("AWS::ElastiCache::CacheCluster", "c", `{"SnapshotRetentionLimit": 7}`, `{}`)
	req.Former = map[string]any{"SnapshotRetentionLimit": 2}

	described := "<CacheClusters><CacheCluster><CacheClusterStatus>available</CacheClusterStatus></CacheCluster></CacheClusters>"
	databaseRequest(t, req, described, "SnapshotRetentionLimit=2")
}

func TestThePlanNamesARemovedSettingOfLustreAsKept(t *testing.T) {
	old := sdktest.Object(`{"LustreConfiguration": {"DataCompressionType": "LZ4", "AutomaticBackupRetentionDays": 3}}`)
	desired := sdktest.Object(`{"LustreConfiguration": {"DataCompressionType": "LZ4"}}`)

	got := provider.RemovedSettings("AWS::FSx::FileSystem", provider.RouteSDK, old, desired)

	const path = "LustreConfiguration.AutomaticBackupRetentionDays"
	want := []provider.RemovedSetting{{Path: path, Old: sdk.Dig(old, strings.ReplaceAll(path, ".", "/"))}}
	if !slices.Equal(got, want) {
		t.Errorf("the removed settings are %v, want %v", got, want)
	}
}

func TestAnInstanceIsReadWithoutWhatChangesElsewhere(t *testing.T) {
	const member = `<DBClusterIdentifier>c</DBClusterIdentifier><BackupRetentionPeriod>7</BackupRetentionPeriod>
		<EngineVersion>8.0.mysql_aurora.3.10.4</EngineVersion><EnabledCloudwatchLogsExports><member>audit</member></EnabledCloudwatchLogsExports>`
	const zone = "<AvailabilityZone>us-east-1b</AvailabilityZone>"

	for name, c := range map[string]struct {
		declared, described, property string
		read                          bool
	}{
		"a member has its cluster's retention":   {`{"Engine": "e"}`, member, "BackupRetentionPeriod", false},
		"a member has its cluster's logs":        {`{"Engine": "e"}`, member, "EnableCloudwatchLogsExports", false},
		"a member has its cluster's version":     {`{"Engine": "e"}`, member, "EngineVersion", false},
		"a member's template sets the version":   {`{"EngineVersion": "8.0"}`, member, "EngineVersion", true},
		"a failover moves a Multi-AZ instance":   {`{"Engine": "e"}`, zone + "<MultiAZ>true</MultiAZ>", "AvailabilityZone", false},
		"any other instance stays where it is":   {`{"Engine": "e"}`, zone, "AvailabilityZone", true},
		"any other instance has its own version": {`{"Engine": "e"}`, "<EngineVersion>16.3</EngineVersion>", "EngineVersion", true},
	} {
		t.Run(name, func(t *testing.T) {
			got := databaseRead(t, "AWS::RDS::DBInstance", c.declared, func(string) string { return availableInstance(c.described) })

			if read := got.Observed[c.property] != nil; read != c.read {
				t.Errorf("%s is %v, want it to be read: %t", c.property, got.Observed[c.property], c.read)
			}
			if slices.Contains(got.Unread, c.property) == c.read {
				t.Errorf("the unread properties are %v", got.Unread)
			}
		})
	}
}

func TestAClusterIsReadWithTheStandardStorageThatItsTemplateSpellsOut(t *testing.T) {
	for _, c := range []struct{ typeName, declared, want string }{
		{auroraClusterType, `{"StorageType": "aurora"}`, "aurora"},
		{docDBClusterType, `{"StorageType": "standard"}`, "standard"},
		{auroraClusterType, `{"Engine": "aurora-mysql"}`, ""}, // The baselines of earlier releases lack the type.
	} {
		got := databaseRead(t, c.typeName, c.declared, func(string) string { return availableDBCluster("") })

		if storage := sdk.Text(got.Observed["StorageType"]); storage != c.want {
			t.Errorf("%s with %s is read with the storage type %q, want %q", c.typeName, c.declared, storage, c.want)
		}
	}
}

func TestARollbackReturnsDocumentDBToStandardStorage(t *testing.T) {
	req := rollingBack(docDBClusterType, "d", `{"StorageType": "iopt1"}`, `{}`)
	req.Former = map[string]any{"StorageType": nil}

	databaseRequest(t, req, availableDBCluster("<StorageType>iopt1</StorageType>"), "StorageType=standard")
}

func TestASlowChangeOfDocumentDBStorageIsNoFailure(t *testing.T) {
	req := updating(docDBClusterType, "d", `{"StorageType": "iopt1"}`, `{"StorageType": "standard"}`)

	if writes := writesOf(t, req, availableDBCluster("<StorageType>iopt1</StorageType>")); len(writes) != 1 {
		t.Errorf("the update sends %q, want one write", writes)
	}
}

func TestARollbackWithoutAPasswordLeavesTheManagedOne(t *testing.T) {
	req := rollingBack(docDBClusterType, "d", `{"ManageMasterUserPassword": true, "BackupRetentionPeriod": 7}`, `{"BackupRetentionPeriod": 3}`)
	req.Former = map[string]any{"ManageMasterUserPassword": false}

	databaseRequest(t, req, availableDBCluster(managedMasterPassword), "BackupRetentionPeriod=3 !ManageMasterUserPassword")
}

func TestANewPasswordEndsTheManagedOne(t *testing.T) {
	req := updating("AWS::RDS::DBInstance", "d", `{"ManageMasterUserPassword": true}`, `{"MasterUserPassword": "own"}`)

	databaseRequest(t, req, availableInstance(managedMasterPassword), "ManageMasterUserPassword=false MasterUserPassword=own")
}

func databaseParameter(name, value, source string) string {
	return "<Parameter><ParameterName>" + name + "</ParameterName><ParameterValue>" + value + "</ParameterValue><Source>" + source +
		"</Source></Parameter>"
}

func TestRemovedParametersAreResetBeforeOthersChange(t *testing.T) {
	req := updating("AWS::RDS::DBParameterGroup", "g",
		`{"Parameters": {"character_set_server": "latin1", "collation_server": "latin1_bin"}}`,
		`{"Parameters": {"character_set_server": "utf8mb4"}}`)
	live := databaseParameter("character_set_server", "latin1", "user") + databaseParameter("collation_server", "latin1_bin", "user")

	runScript(t, req, "stop",
		exchange{"DescribeDBParameters", "", "<Parameters>" + live + "</Parameters>"},
		exchange{"ResetDBParameterGroup", "collation_server", ""},
		exchange{"ModifyDBParameterGroup", "utf8mb4", xmlError("ValidationError stop")})
}

func TestAParameterThatIsSetToItsDefaultIsRead(t *testing.T) {
	const declared = `{"Parameters": {"rds.force_ssl": "1", "work_mem": "8192", "log_connections": "1"}}`
	own := databaseParameter("work_mem", "8192", "user")
	defaults := databaseParameter("rds.force_ssl", "1", "system") + databaseParameter("log_connections", "0", "engine-default") +
		databaseParameter("ssl", "1", "system")

	got := databaseRead(t, "AWS::RDS::DBParameterGroup", declared, func(sent string) string {
		listed := own
		if sdktest.Field(sent, "Source") == "" {
			listed += defaults
		}
		return "<DBParameterGroups><DBParameterGroup></DBParameterGroup></DBParameterGroups><Parameters>" + listed + "</Parameters>"
	})

	if parameters, want := sdk.Text(got.Observed["Parameters"]), `{"rds.force_ssl":"1","work_mem":"8192"}`; parameters != want {
		t.Errorf("the parameters are %s, want %s", parameters, want)
	}
}

func TestAFileSystemWithoutAThroughputMode(t *testing.T) {
	const from = `{"ThroughputMode": "provisioned", "ProvisionedThroughputInMibps": 1}`
	const described = `{"FileSystems": [{"FileSystemId": "f", "LifeCycleState": "available", "ThroughputMode": "provisioned",
		"ProvisionedThroughputInMibps": 1}]}`

	t.Run("keeps the throughput that its template still has", func(t *testing.T) {
		req := updating("AWS::EFS::FileSystem", "f", from, `{"ProvisionedThroughputInMibps": 1}`)
		if writes := writesOf(t, req, described); len(writes) > 0 {
			t.Errorf("the update sends %q, want no write", writes)
		}
	})
	t.Run("gets its former mode in a rollback", func(t *testing.T) {
		req := rollingBack("AWS::EFS::FileSystem", "f", from, `{}`)
		req.Former = map[string]any{"ThroughputMode": "elastic"}

		runScript(t, req, "stop",
			exchange{"DescribeFileSystems", "", described},
			exchange{"UpdateFileSystem", `"ThroughputMode":"elastic" !Provisioned`, jsonError("BadRequest stop")})
	})
	t.Run("otherwise returns to bursting", func(t *testing.T) {
		runScript(t, updating("AWS::EFS::FileSystem", "f", from, `{}`), "stop",
			exchange{"DescribeFileSystems", "", described},
			exchange{"UpdateFileSystem", `"ThroughputMode":"bursting" !Provisioned`, jsonError("BadRequest stop")})
	})
}
