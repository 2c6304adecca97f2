package services

import (
	"strings"
	"testing"
)

const (
	bucketPlain         = `{"BucketName": "bucket"}`
	bucketWithRetention = `{"BucketName": "bucket", "ObjectLockEnabled": true,
		"ObjectLockConfiguration": {"ObjectLockEnabled": "Enabled", "Rule": {"DefaultRetention": {"Mode": "GOVERNANCE", "Days": 1}}}}`
	bucketVersioned = `{"BucketName": "bucket", "VersioningConfiguration": {"Status": "Enabled"}}`
)

var (
	bucketTagsRead       = exchange{"GetBucketTagging", "", "<R></R>"}
	bucketLockRead       = exchange{"GetObjectLockConfiguration", "", "<R><ObjectLockEnabled>Enabled</ObjectLockEnabled></R>"}
	bucketStaysVersioned = exchange{"PutBucketVersioning", "Suspended", "<Error><Code>InvalidBucketState</Code><Message>" +
		"An Object Lock configuration is present on this bucket, so the versioning state cannot be changed.</Message></Error>"}
)

// Without objectLockDefaultRetention, the CDK omits ObjectLockEnabled too.
func TestABucketLosesItsDefaultRetentionAndStaysLocked(t *testing.T) {
	runScript(t, updating("AWS::S3::Bucket", "bucket", bucketWithRetention, bucketPlain), "",
		exchange{"PutObjectLockConfiguration", "Enabled !Rule", "<R></R>"}, bucketTagsRead, bucketLockRead)
}

func TestABucketIsNotLockedUnlessTheTemplateAsksForIt(t *testing.T) {
	const off = `{"BucketName": "bucket", "ObjectLockEnabled": false}`
	runScript(t, updating("AWS::S3::Bucket", "bucket", bucketPlain, off), "", bucketTagsRead)
	runScript(t, updating("AWS::S3::Bucket", "bucket", off, bucketPlain), "", bucketTagsRead)
}

func TestAnObjectLockThatIsTurnedOffIsNotInForce(t *testing.T) {
	req := updating("AWS::S3::Bucket", "bucket", bucketWithRetention, `{"BucketName": "bucket", "ObjectLockEnabled": false}`)

	progress, err := dialogue{}.play(t, req, exchange{"PutObjectLockConfiguration", "!Rule", "<R></R>"}, bucketTagsRead, bucketLockRead)

	if err != nil {
		t.Fatal(err)
	}
	if progress.NotInForce == nil || progress.NotInForce.Properties[0] != "ObjectLockEnabled" {
		t.Errorf("%+v is not in force, want ObjectLockEnabled", progress.NotInForce)
	}
}

func TestARollbackLeavesTheVersioningOfALockedBucket(t *testing.T) {
	req := rollingBack("AWS::S3::Bucket", "bucket", bucketVersioned, bucketPlain)
	read := exchange{"GetBucketVersioning", "", "<R><Status>Enabled</Status></R>"}

	progress, err := dialogue{}.play(t, req, bucketStaysVersioned, bucketTagsRead, read)

	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(progress.Warning, "versioning stays enabled") {
		t.Errorf("the warning is %q", progress.Warning)
	}
}

func TestADeployCannotSuspendTheVersioningOfALockedBucket(t *testing.T) {
	runScript(t, updating("AWS::S3::Bucket", "bucket", bucketVersioned, bucketPlain), "Object Lock", bucketStaysVersioned)
}
