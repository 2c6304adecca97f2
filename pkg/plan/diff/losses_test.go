package diff

import (
	"strconv"
	"strings"
	"testing"
)

func TestAnUpdateThatLosesDataOrASafeguardIsDestructive(t *testing.T) {
	index := func(names ...string) string {
		return `"GlobalSecondaryIndexes":[{"IndexName":"` + strings.Join(names, `"},{"IndexName":"`) + `"}]`
	}
	rules := func(list string) string { return `"LifecycleConfiguration":{"Rules":[` + list + `]}` }
	expires := func(id, days string) string {
		return `{"Id":"` + id + `","Status":"Enabled","ExpirationInDays":` + days + `}`
	}
	paused := func(id, days string) string { return strings.Replace(expires(id, days), "Enabled", "Disabled", 1) }
	filtered := func(filter, days string) string {
		return `{"Status":"Enabled",` + filter + `,"ExpirationInDays":` + days + `}`
	}
	backups := func(days ...string) string {
		var list []string
		for i, n := range days {
			list = append(list, `{"RuleName":"`+strconv.Itoa(i)+`","Lifecycle":{"DeleteAfterDays":`+n+`}}`)
		}
		return `"BackupPlan":{"BackupPlanRule":[` + strings.Join(list, ",") + `]}`
	}
	ttl := func(enabled string) string {
		return `"TimeToLiveSpecification":{"AttributeName":"at","Enabled":` + enabled + `}`
	}
	const lowered = "lowers LifecycleConfiguration.Rules.ExpirationInDays from "
	const all, some = " for all objects", " for some objects"
	const images = `"LifecyclePolicy":{"LifecyclePolicyText":"{\"rules\":[{\"rulePriority\":1,\"action\":{\"type\":\"expire\"},` +
		`\"selection\":{\"tagStatus\":\"any\",\"countType\":\"imageCountMoreThan\",\"countNumber\":5}}]}"}`
	const recovered = `{"Region":"eu-west-1","PointInTimeRecoverySpecification":{"PointInTimeRecoveryEnabled":true}}`
	for _, c := range []struct{ name, typeName, from, to, want string }{
		{"a lower retention", "Logs::LogGroup", `"RetentionInDays":30`, `"RetentionInDays":7`, "lowers RetentionInDays from 30 to 7"},
		{
			"a retention inside a property that is kept", "FSx::FileSystem",
			`"LustreConfiguration":{"DataCompressionType":"LZ4","AutomaticBackupRetentionDays":3}`,
			`"LustreConfiguration":{"DataCompressionType":"LZ4"}`, "",
		},
		{"a cache's retention that is kept", "ElastiCache::CacheCluster", `"SnapshotRetentionLimit":7`, ``, ""},
		{"a replication group's retention that is kept", "ElastiCache::ReplicationGroup", `"SnapshotRetentionLimit":7`, ``, ""},
		{"a retention of metrics that is kept", "RDS::DBInstance", `"PerformanceInsightsRetentionPeriod":731`, ``, ""},
		{
			"a first retention of replicated backups, which had the database's", "RDS::DBInstance",
			``, `"AutomaticBackupReplicationRetentionPeriod":1`, "may lower AutomaticBackupReplicationRetentionPeriod",
		},
		{"a higher retention", "Logs::LogGroup", `"RetentionInDays":7`, `"RetentionInDays":30`, ""},
		{"a first retention", "Logs::LogGroup", ``, `"RetentionInDays":7`, "lowers RetentionInDays from unlimited to 7"},
		{"no more retention", "Logs::LogGroup", `"RetentionInDays":7`, ``, ""},
		{"a retention that is reset", "SQS::Queue", `"MessageRetentionPeriod":1209600`, ``, "lowers MessageRetentionPeriod from 1209600 to 345600"},
		{"a retention that is kept", "Kinesis::Stream", `"RetentionPeriodHours":48`, ``, ""},
		{"a retention from a dynamic reference", "Kinesis::Stream", `"RetentionPeriodHours":48`, `"RetentionPeriodHours":"{{resolve:ssm:a}}"`, "may lower RetentionPeriodHours"},
		{"versioning that is removed", "S3::Bucket", `"VersioningConfiguration":{"Status":"Enabled"}`, ``, "turns off VersioningConfiguration.Status"},
		{"versioning that is added", "S3::Bucket", ``, `"VersioningConfiguration":{"Status":"Enabled"}`, ""},
		{"a first expiration", "S3::Bucket", ``, rules(expires("a", "30")), lowered + "unlimited to 30" + all},
		{"an earlier expiration", "S3::Bucket", rules(expires("a", "30")), rules(expires("a", "7")), lowered + "30 to 7" + all},
		{"one more expiration", "S3::Bucket", rules(expires("b", "7")), rules(expires("a", "30") + "," + expires("b", "7")), ""},
		{"a rule loses its prefix", "S3::Bucket", rules(filtered(`"Prefix":"a/"`, "1")), rules(expires("a", "1")), lowered + "unlimited to 1" + all},
		{"a rule loses its tag", "S3::Bucket", rules(filtered(`"TagFilters":[{"Key":"a","Value":"b"}]`, "1")), rules(expires("a", "1")), lowered + "unlimited to 1" + all},
		{"a rule covers smaller objects", "S3::Bucket", rules(filtered(`"ObjectSizeGreaterThan":9`, "1")), rules(filtered(`"ObjectSizeGreaterThan":5`, "1")), lowered + "unlimited to 1" + some},
		{"a narrower prefix", "S3::Bucket", rules(filtered(`"Prefix":"a/"`, "1")), rules(filtered(`"Prefix":"a/b/"`, "1")), ""},
		{
			"two rules swap", "S3::Bucket", rules(filtered(`"Prefix":"a/"`, "1") + "," + filtered(`"Prefix":"b/"`, "9")),
			rules(filtered(`"Prefix":"b/"`, "9") + "," + filtered(`"Prefix":"a/"`, "1")), "",
		},
		{"shorter backups", "Backup::BackupPlan", backups("365"), backups("7"), "lowers BackupPlan.BackupPlanRule.Lifecycle.DeleteAfterDays from 365 to 7"},
		{"a further backup rule", "Backup::BackupPlan", backups("365"), backups("365", "7"), ""},
		{"an endless archive ends", "Events::Archive", `"RetentionDays":0`, `"RetentionDays":9`, "lowers RetentionDays from unlimited to 9"},
		{"an archive becomes endless", "Events::Archive", `"RetentionDays":9`, `"RetentionDays":0`, ""},
		{
			"a retention in words", "SES::MailManagerArchive", `"Retention":{"RetentionPeriod":"TEN_YEARS"}`, `"Retention":{"RetentionPeriod":"TWO_YEARS"}`,
			"lowers Retention.RetentionPeriod from TEN_YEARS to TWO_YEARS",
		},
		{"another literal secret", "SecretsManager::Secret", `"SecretString":"a"`, `"SecretString":"b"`, "replaces the secret's whole value"},
		{"a first literal secret", "SecretsManager::Secret", ``, `"SecretString":"b"`, "replaces the secret's whole value"},
		{"no more literal secret", "SecretsManager::Secret", `"SecretString":"a"`, ``, ""},
		{"a copy of another secret", "SecretsManager::Secret", `"SecretString":"a"`, `"SecretString":"{{resolve:secretsmanager:b}}"`, ""},
		{"one expiration less", "S3::Bucket", rules(expires("a", "30") + "," + expires("b", "7")), rules(expires("b", "7")), ""},
		{
			"an expiration for a prefix", "S3::Bucket", ``, rules(`{"Status":"Enabled","Prefix":".temp/","ExpirationInDays":1}`),
			lowered + "unlimited to 1" + some,
		},
		{"an expiration for a tag", "S3::Bucket", ``, rules(filtered(`"TagFilters":[{"Key":"a","Value":"b"}]`, "1")), lowered + "unlimited to 1" + some},
		{"an expiration for an empty prefix", "S3::Bucket", ``, rules(filtered(`"Prefix":""`, "1")), lowered + "unlimited to 1" + all},
		{
			"a prefix from a dynamic reference", "S3::Bucket", ``, rules(filtered(`"Prefix":"{{resolve:ssm:a}}"`, "1")),
			lowered + "unlimited to 1 for some or all objects",
		},
		{
			"a prefix does not hide a wider rule", "S3::Bucket", ``, rules(`{"Status":"Enabled","Prefix":"a/","ExpirationInDays":1},` + expires("b", "7")),
			lowered + "unlimited to 1" + some + "; " + lowered + "unlimited to 7" + all,
		},
		{
			"a further rule for old versions", "S3::Bucket", rules(expires("a", "7")),
			rules(expires("a", "7") + `,{"Id":"b","Status":"Enabled","Prefix":"b/","NoncurrentVersionExpiration":{"NoncurrentDays":2}}`),
			"lowers LifecycleConfiguration.Rules.NoncurrentVersionExpiration.NoncurrentDays from unlimited to 2" + some,
		},
		{"a later expiration", "S3::Bucket", rules(expires("a", "7")), rules(expires("a", "30")), ""},
		{"an expiration that is enabled", "S3::Bucket", rules(paused("a", "30")), rules(expires("a", "30")), lowered + "unlimited to 30" + all},
		{"a later one that is enabled", "S3::Bucket", rules(paused("a", "7")), rules(expires("a", "30")), lowered + "unlimited to 30" + all},
		{
			"a status from a dynamic reference", "S3::Bucket", rules(paused("a", "30")),
			rules(strings.Replace(paused("a", "30"), "Disabled", "{{resolve:ssm:a}}", 1)), lowered + "unlimited to 30" + all,
		},
		{
			"a date that is enabled", "S3::Bucket", rules(`{"Status":"Disabled","ExpirationDate":"2030-01-01T00:00:00Z"}`),
			rules(`{"Status":"Enabled","ExpirationDate":"2030-01-01T00:00:00Z"}`), "changes the expiration date" + all,
		},
		{"an expiration that is disabled", "S3::Bucket", rules(expires("a", "30")), rules(paused("a", "7")), ""},
		{"a first expiration that is disabled", "S3::Bucket", ``, rules(paused("a", "30")), ""},
		{"an earlier expiration that stays disabled", "S3::Bucket", rules(paused("a", "30")), rules(paused("a", "7")), ""},
		{
			"a rule without an expiration that is enabled", "S3::Bucket", rules(`{"Status":"Disabled","AbortIncompleteMultipartUpload":{"DaysAfterInitiation":1}}`),
			rules(`{"Status":"Enabled","AbortIncompleteMultipartUpload":{"DaysAfterInitiation":1}}`), "",
		},
		{"fewer images", "ECR::Repository", images, strings.Replace(images, "5", "3", 1), "changes when images expire"},
		{"no more rules for images", "ECR::Repository", images, ``, ""},
		{"a key that is disabled", "KMS::Key", ``, `"Enabled":false`, "turns off Enabled"},
		{"a new time to live", "DynamoDB::Table", ``, ttl("true"), "turns on the time to live of its items"},
		{"a time to live that is enabled", "DynamoDB::GlobalTable", ttl("false"), ttl(`"true"`), "turns on the time to live of its items"},
		{"a time to live from a dynamic reference", "DynamoDB::Table", ``, ttl(`"{{resolve:ssm:a}}"`), "may turn on the time to live of its items"},
		{"a new time to live that is disabled", "DynamoDB::Table", ``, ttl("false"), ""},
		{"a time to live that is disabled", "DynamoDB::Table", ttl("true"), ttl("false"), ""},
		{"no more time to live", "DynamoDB::Table", ttl("true"), ``, ""},
		{"an index that is removed", "DynamoDB::Table", index("a", "b"), index("b"), "deletes the global secondary index a"},
		{"an index that is renamed", "DynamoDB::Table", index("a"), index("b"), "deletes the global secondary index a"},
		{"all indexes", "DynamoDB::Table", index("a", "b"), ``, "deletes the global secondary index a, b"},
		{"indexes in another order", "DynamoDB::Table", index("a", "b"), index("b", "a", "c"), ""},
		{"a replica", "DynamoDB::GlobalTable", `"Replicas":[` + recovered + `,{"Region":"us-east-1"}]`, `"Replicas":[` + recovered + `]`, "deletes the replica in us-east-1"},
		{"replicas in another order", "DynamoDB::GlobalTable", `"Replicas":[` + recovered + `,{"Region":"us-east-1"}]`, `"Replicas":[{"Region":"us-east-1"},` + recovered + `]`, ""},
		{
			"the backups of a replica", "DynamoDB::GlobalTable", `"Replicas":[` + recovered + `]`, `"Replicas":[{"Region":"eu-west-1"}]`,
			"turns off Replicas.PointInTimeRecoverySpecification.PointInTimeRecoveryEnabled",
		},
	} {
		result, _ := change(t, single(c.typeName, c.from), single(c.typeName, c.to))
		if len(result.Changes) == 0 && c.want == "" {
			continue
		}
		var got []string
		for _, loss := range result.Changes[0].Losses() {
			got = append(got, loss.Summary)
		}
		if strings.Join(got, "; ") != c.want || result.Changes[0].Destructive() != (c.want != "") {
			t.Errorf("%s: the losses are %q, want %q; destructive is %t", c.name, got, c.want, result.Changes[0].Destructive())
		}
	}
}

func TestARemovedSafeguardIsLostIfOnlyTheSDKProviderKeepsIt(t *testing.T) {
	const disk = `"ImageId":"ami-1","BlockDeviceMappings":[{"DeviceName":"/dev/xvda","Ebs":{"VolumeSize":8}}]`
	for _, c := range []struct {
		name, typeName, from, to string
		cloudControl             bool
		want                     string
	}{
		{"the SDK provider keeps a table's protection", "DynamoDB::Table", `"DeletionProtectionEnabled":true`, ``, false, ""},
		{"Cloud Control removes it", "DynamoDB::Table", `"DeletionProtectionEnabled":true`, ``, true, "turns off DeletionProtectionEnabled"},
		{
			"Cloud Control ends a table's backups", "DynamoDB::Table", `"PointInTimeRecoverySpecification":{"PointInTimeRecoveryEnabled":true}`, ``, true,
			"turns off PointInTimeRecoverySpecification.PointInTimeRecoveryEnabled",
		},
		{"Cloud Control ends a file system's backups", "EFS::FileSystem", `"BackupPolicy":{"Status":"ENABLED"}`, ``, true, "turns off BackupPolicy.Status"},
		{"CloudFormation keeps a cache's snapshots too", "ElastiCache::ReplicationGroup", `"SnapshotRetentionLimit":7`, ``, true, ""},
		{"CloudFormation keeps a database's backups too", "RDS::DBInstance", `"BackupRetentionPeriod":7`, ``, true, ""},
		{
			"the SDK provider passes the update on", "EC2::Instance", disk + `,"DisableApiTermination":true`, strings.Replace(disk, "8", "20", 1), false,
			"turns off DisableApiTermination",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			in := resources(t, single(c.typeName, c.to))
			in.Record = mustDeploy(t, resources(t, single(c.typeName, c.from)))
			in.ServiceDecides = func(string, map[string]any) bool { return c.cloudControl }

			result, diags := Compute(in)

			var got []string
			for _, loss := range result.Changes[0].Losses() {
				got = append(got, loss.Summary)
			}
			if strings.Join(got, "; ") != c.want {
				t.Errorf("the losses are %q, want %q", got, c.want)
			}
			for _, d := range diags {
				if c.want != "" && strings.Contains(d.Summary, "keeps its current") {
					t.Errorf("the plan also warns that %s", d.Summary)
				}
			}
		})
	}
}

func TestAHandlerOfTheCDKLosesDataInAnUpdate(t *testing.T) {
	const site, cluster = "CDKBucketDeployment", "AWSCDK-EKS-Cluster"
	prefix := func(text string) string { return `"DestinationBucketKeyPrefix":"` + text + `"` }
	for _, c := range []struct{ name, typeName, from, to, property string }{
		{"new content", site, `"SourceObjectKeys":["a"]`, `"SourceObjectKeys":["b"]`, ""},
		{"pruning begins", site, `"Prune":false`, ``, "Prune"},
		{"a wider prefix", site, prefix("web/a"), prefix("web"), "DestinationBucketKeyPrefix"},
		{"a prefix that only begins alike", site, prefix("web"), prefix("website"), "DestinationBucketKeyPrefix"},
		{"a narrower prefix", site, prefix("web"), prefix("web/a"), ""},
		{"the old prefix is emptied", site, prefix("web"), prefix("web/a") + `,"RetainOnDelete":false`, "DestinationBucketKeyPrefix"},
		{"an exclusion less", site, `"Exclude":["a","b"]`, `"Exclude":["a"]`, "Exclude"},
		{"an exclusion more", site, `"Exclude":["a"]`, `"Exclude":["a","b"]`, ""},
		{"an inclusion more", site, `"Exclude":["*"]`, `"Exclude":["*"],"Include":["a"]`, "Include"},
		{"another name", cluster, `"Config":{"name":"a"}`, `"Config":{"name":"b"}`, "Config"},
		{"another version", cluster, `"Config":{"version":"1"}`, `"Config":{"version":"2"}`, ""},
		{"a default is spelled out", cluster, `"Config":{}`, `"Config":{"bootstrapSelfManagedAddons":true}`, ""},
	} {
		custom := func(properties string) string {
			return strings.Replace(single(c.typeName, properties), "AWS::", "Custom::", 1)
		}
		result, _ := change(t, custom(c.from), custom(c.to))

		got := ""
		for _, loss := range result.Changes[0].Losses() {
			got += loss.Property
		}
		if got != c.property {
			t.Errorf("%s: the loss is in %q, want %q", c.name, got, c.property)
		}
	}
}

func TestAPlanOfAnEarlierReleaseKeepsItsExpirations(t *testing.T) {
	rule := func(status string) any { return map[string]any{"Status": status, "ExpirationInDays": 30} }
	for name, c := range map[string]struct {
		row    PropertyChange
		losses int
	}{
		"fewer days":      {PropertyChange{Path: lifecycleRules + "0.ExpirationInDays", Old: 30, New: 7}, 1},
		"more days":       {PropertyChange{Path: lifecycleRules + "0.ExpirationInDays", Old: 7, New: 30}, 0},
		"unknown days":    {PropertyChange{Path: lifecycleRules + "0.ExpirationInDays", Old: 7, Unknown: true}, 1},
		"an enabled rule": {PropertyChange{Path: lifecycleRules + "0", Old: rule("Disabled"), New: rule("Enabled")}, 1},
		"a first rule":    {PropertyChange{Path: lifecycle, New: map[string]any{"Rules": []any{rule("Enabled")}}}, 1},
	} {
		saved := Change{Type: "AWS::S3::Bucket", Action: ActionUpdate, Changes: []PropertyChange{c.row}}
		if got := saved.Losses(); len(got) != c.losses {
			t.Errorf("%s: the losses are %v, want %d", name, got, c.losses)
		}
	}
}
