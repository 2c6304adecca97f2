package diff

import (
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
	ttl := func(enabled string) string {
		return `"TimeToLiveSpecification":{"AttributeName":"at","Enabled":` + enabled + `}`
	}
	const lowered = "lowers LifecycleConfiguration.Rules.ExpirationInDays from "
	const images = `"LifecyclePolicy":{"LifecyclePolicyText":"{\"rules\":[{\"rulePriority\":1,\"action\":{\"type\":\"expire\"},` +
		`\"selection\":{\"tagStatus\":\"any\",\"countType\":\"imageCountMoreThan\",\"countNumber\":5}}]}"}`
	const recovered = `{"Region":"eu-west-1","PointInTimeRecoverySpecification":{"PointInTimeRecoveryEnabled":true}}`
	for _, c := range []struct{ name, typeName, from, to, want string }{
		{"a lower retention", "Logs::LogGroup", `"RetentionInDays":30`, `"RetentionInDays":7`, "lowers RetentionInDays from 30 to 7"},
		{"a higher retention", "Logs::LogGroup", `"RetentionInDays":7`, `"RetentionInDays":30`, ""},
		{"a first retention", "Logs::LogGroup", ``, `"RetentionInDays":7`, "lowers RetentionInDays from unlimited to 7"},
		{"no more retention", "Logs::LogGroup", `"RetentionInDays":7`, ``, ""},
		{"a retention that is reset", "SQS::Queue", `"MessageRetentionPeriod":1209600`, ``, "lowers MessageRetentionPeriod from 1209600 to 345600"},
		{"a retention that is kept", "Kinesis::Stream", `"RetentionPeriodHours":48`, ``, ""},
		{"a retention from a dynamic reference", "Kinesis::Stream", `"RetentionPeriodHours":48`, `"RetentionPeriodHours":"{{resolve:ssm:a}}"`, "may lower RetentionPeriodHours"},
		{"versioning that is removed", "S3::Bucket", `"VersioningConfiguration":{"Status":"Enabled"}`, ``, "turns off VersioningConfiguration.Status"},
		{"versioning that is added", "S3::Bucket", ``, `"VersioningConfiguration":{"Status":"Enabled"}`, ""},
		{"a first expiration", "S3::Bucket", ``, rules(expires("a", "30")), lowered + "unlimited to 30"},
		{"an earlier expiration", "S3::Bucket", rules(expires("a", "30")), rules(expires("a", "7")), lowered + "30 to 7"},
		{"one more expiration", "S3::Bucket", rules(expires("b", "7")), rules(expires("a", "30") + "," + expires("b", "7")), lowered + "unlimited to 30"},
		{"one expiration less", "S3::Bucket", rules(expires("a", "30") + "," + expires("b", "7")), rules(expires("b", "7")), ""},
		{
			"an expiration for a prefix", "S3::Bucket", ``, rules(`{"Status":"Enabled","Prefix":".temp/","ExpirationInDays":1}`),
			lowered + "unlimited to 1 for the prefix .temp/",
		},
		{
			"a prefix does not hide a wider rule", "S3::Bucket", ``, rules(`{"Status":"Enabled","Prefix":"a/","ExpirationInDays":1},` + expires("b", "7")),
			lowered + "unlimited to 7; " + lowered + "unlimited to 1 for the prefix a/",
		},
		{
			"a further rule for old versions", "S3::Bucket", rules(expires("a", "7")),
			rules(expires("a", "7") + `,{"Id":"b","Status":"Enabled","Prefix":"b/","NoncurrentVersionExpiration":{"NoncurrentDays":2}}`),
			"lowers LifecycleConfiguration.Rules.NoncurrentVersionExpiration.NoncurrentDays from unlimited to 2 for the prefix b/",
		},
		{"a later expiration", "S3::Bucket", rules(expires("a", "7")), rules(expires("a", "30")), ""},
		{"an expiration that is enabled", "S3::Bucket", rules(paused("a", "30")), rules(expires("a", "30")), lowered + "unlimited to 30"},
		{"a later one that is enabled", "S3::Bucket", rules(paused("a", "7")), rules(expires("a", "30")), lowered + "unlimited to 30"},
		{
			"a status from a dynamic reference", "S3::Bucket", rules(paused("a", "30")),
			rules(strings.Replace(paused("a", "30"), "Disabled", "{{resolve:ssm:a}}", 1)), lowered + "unlimited to 30",
		},
		{
			"a date that is enabled", "S3::Bucket", rules(`{"Status":"Disabled","ExpirationDate":"2030-01-01T00:00:00Z"}`),
			rules(`{"Status":"Enabled","ExpirationDate":"2030-01-01T00:00:00Z"}`), "changes when objects expire",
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
