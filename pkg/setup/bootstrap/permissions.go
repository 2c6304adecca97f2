package bootstrap

import (
	"github.com/slipway-cdk/slipway/pkg/accounts/statebucket"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
)

// BucketPermissions returns the IAM policy that `bootstrap --bucket-only` needs to find, create and configure the state bucket. The command
// also looks for a bucket with the legacy name, which contains the region, but never creates one. The policy omits sts:GetCallerIdentity,
// which needs no permission.
func BucketPermissions(partition, bucket, account, region string) iampolicy.Document {
	arn := "arn:" + partition + ":s3:::"
	return iampolicy.New(
		iampolicy.Allow("FindStateBucket", []string{"s3:ListBucket"}, arn+bucket, arn+statebucket.LegacyName(account, region)),
		iampolicy.Allow("MakeStateBucket", []string{
			"s3:CreateBucket", "s3:PutBucketOwnershipControls", "s3:PutBucketPublicAccessBlock", "s3:GetBucketPolicy", "s3:PutBucketPolicy",
			"s3:GetEncryptionConfiguration", "s3:PutEncryptionConfiguration", "s3:PutBucketVersioning",
			"s3:GetLifecycleConfiguration", "s3:PutLifecycleConfiguration", "s3:GetBucketVersioning", "s3:GetBucketPublicAccessBlock",
		}, arn+bucket),
	)
}
