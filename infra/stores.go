package main

import (
	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsdynamodb"
	"github.com/aws/aws-cdk-go/awscdk/v2/awskms"
	"github.com/aws/aws-cdk-go/awscdk/v2/awss3"
	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/jsii-runtime-go"

	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/dynamo"
)

// stores holds the stateful resources. They are retained when the stack is deleted.
type stores struct {
	uploads    awss3.CfnBucket
	table      awsdynamodb.CfnTable
	secretsKey awskms.CfnKey
}

func newStores(s settings) stores {
	return stores{uploads: newUploads(s), table: newTable(s), secretsKey: newSecretsKey(s)}
}

// newUploads adds the bucket to which callers upload cloud assemblies. An upload under certain key prefixes (the inboxes) starts a
// deployment. The bucket is versioned, because the object's version ID identifies that deployment. Old versions last as long as
// current ones, because a deploy or a rollout that waits for approvals still reads the version that has started it.
func newUploads(s settings) awss3.CfnBucket {
	bucket := awss3.NewCfnBucket(s.stack, jsii.String("Uploads"), &awss3.CfnBucketProps{
		// Bucket names are global. A name generated from the stack name and logical ID could collide with another account's.
		BucketName: jsii.String(*s.prefix + "-" + *awscdk.Aws_ACCOUNT_ID() + "-" + *awscdk.Aws_REGION()),
		BucketEncryption: &awss3.CfnBucket_BucketEncryptionProperty{
			ServerSideEncryptionConfiguration: []any{&awss3.CfnBucket_ServerSideEncryptionRuleProperty{
				ServerSideEncryptionByDefault: &awss3.CfnBucket_ServerSideEncryptionByDefaultProperty{
					SseAlgorithm:   awscdk.Token_AsString(awscdk.Fn_ConditionIf(s.hasUploadsKey.LogicalId(), "aws:kms", "AES256"), nil),
					KmsMasterKeyId: awscdk.Token_AsString(when(s.hasUploadsKey, s.uploadsKey), nil),
				},
				// Without a bucket key, every read and write would call KMS.
				BucketKeyEnabled: true,
			}},
		},
		// Send the bucket's events to EventBridge, where a rule starts a deploy for each upload under the inbox/ prefix.
		NotificationConfiguration: &awss3.CfnBucket_NotificationConfigurationProperty{
			EventBridgeConfiguration: &awss3.CfnBucket_EventBridgeConfigurationProperty{EventBridgeEnabled: true},
		},
		PublicAccessBlockConfiguration: &awss3.CfnBucket_PublicAccessBlockConfigurationProperty{
			BlockPublicAcls: true, BlockPublicPolicy: true, IgnorePublicAcls: true, RestrictPublicBuckets: true,
		},
		OwnershipControls: &awss3.CfnBucket_OwnershipControlsProperty{
			Rules: []any{&awss3.CfnBucket_OwnershipControlsRuleProperty{ObjectOwnership: jsii.String("BucketOwnerEnforced")}},
		},
		VersioningConfiguration: &awss3.CfnBucket_VersioningConfigurationProperty{Status: jsii.String("Enabled")},
		LifecycleConfiguration:  &awss3.CfnBucket_LifecycleConfigurationProperty{Rules: uploadsLifecycle(s)},
	})
	retain(bucket)
	awss3.NewCfnBucketPolicy(s.stack, jsii.String("UploadsPolicy"), &awss3.CfnBucketPolicyProps{
		Bucket: bucket.Ref(),
		PolicyDocument: policy(statement{
			Sid: "OnlyTLS", Effect: "Deny", Principal: "*", Action: []string{"s3:*"},
			Resource:  []any{bucket.AttrArn(), *bucket.AttrArn() + "/*"},
			Condition: map[string]any{"Bool": map[string]any{"aws:SecureTransport": "false"}},
		}),
	})
	return bucket
}

// uploadsLifecycle returns the lifecycle rules of the uploads bucket. Package layout lists the key prefixes whose objects expire.
func uploadsLifecycle(s settings) []any {
	var rules []any
	for _, prefix := range layout.UploadsBucket.ExpiringPrefixes() {
		rule := &awss3.CfnBucket_RuleProperty{
			Id: jsii.String("expire"), Status: jsii.String("Enabled"), ExpirationInDays: s.uploadDays,
			NoncurrentVersionExpiration:    &awss3.CfnBucket_NoncurrentVersionExpirationProperty{NoncurrentDays: s.uploadDays},
			AbortIncompleteMultipartUpload: &awss3.CfnBucket_AbortIncompleteMultipartUploadProperty{DaysAfterInitiation: jsii.Number(1)},
		}
		if prefix != "" {
			rule.Id = jsii.String("expire " + prefix)
			rule.Prefix = jsii.String(prefix)
		}
		rules = append(rules, rule)
	}
	// One rule can't both set ExpirationInDays and remove expired delete markers.
	return append(rules, &awss3.CfnBucket_RuleProperty{
		Id: jsii.String("remove delete markers"), Status: jsii.String("Enabled"), ExpiredObjectDeleteMarker: true,
	})
}

// newTable adds the DynamoDB table for the run log, which stores each run's status, operations and events. Package dynamo defines its
// schema.
func newTable(s settings) awsdynamodb.CfnTable {
	defined := dynamo.Table("")
	keys := func(elements []types.KeySchemaElement) []any {
		var out []any
		for _, k := range elements {
			out = append(out, &awsdynamodb.CfnTable_KeySchemaProperty{AttributeName: k.AttributeName, KeyType: jsii.String(string(k.KeyType))})
		}
		return out
	}
	var attributes, indexes []any
	for _, a := range defined.AttributeDefinitions {
		attributes = append(attributes, &awsdynamodb.CfnTable_AttributeDefinitionProperty{
			AttributeName: a.AttributeName, AttributeType: jsii.String(string(a.AttributeType)),
		})
	}
	for _, i := range defined.GlobalSecondaryIndexes {
		indexes = append(indexes, &awsdynamodb.CfnTable_GlobalSecondaryIndexProperty{
			IndexName: i.IndexName, KeySchema: keys(i.KeySchema),
			Projection: &awsdynamodb.CfnTable_ProjectionProperty{
				ProjectionType: jsii.String(string(i.Projection.ProjectionType)), NonKeyAttributes: jsii.Strings(i.Projection.NonKeyAttributes...),
			},
		})
	}
	ttl := dynamo.TimeToLive("").TimeToLiveSpecification
	table := awsdynamodb.NewCfnTable(s.stack, jsii.String("RunLog"), &awsdynamodb.CfnTableProps{
		BillingMode: jsii.String(string(defined.BillingMode)), KeySchema: keys(defined.KeySchema),
		AttributeDefinitions: attributes, GlobalSecondaryIndexes: indexes,
		TimeToLiveSpecification:          &awsdynamodb.CfnTable_TimeToLiveSpecificationProperty{AttributeName: ttl.AttributeName, Enabled: aws.ToBool(ttl.Enabled)},
		PointInTimeRecoverySpecification: &awsdynamodb.CfnTable_PointInTimeRecoverySpecificationProperty{PointInTimeRecoveryEnabled: true},
		// Without a customer managed key, the table uses the AWS managed key, whose use appears in the account's CloudTrail.
		SseSpecification: &awsdynamodb.CfnTable_SSESpecificationProperty{
			SseEnabled: true,
			SseType:    awscdk.Token_AsString(when(s.hasTableKey, "KMS"), nil), KmsMasterKeyId: awscdk.Token_AsString(when(s.hasTableKey, s.tableKey), nil),
		},
		DeletionProtectionEnabled: awscdk.Fn_ConditionIf(s.tableProtection.LogicalId(), true, false),
	})
	retain(table)
	return table
}

// newSecretsKey adds the KMS key that encrypts the secrets that deploys need. A deploy also uses the key to compute a digest of each NoEcho
// value, and compares digests to detect a changed value. If the key is lost, the next deploy treats every NoEcho value as changed.
func newSecretsKey(s settings) awskms.CfnKey {
	key := awskms.NewCfnKey(s.stack, jsii.String("Vault"), &awskms.CfnKeyProps{
		Description:       jsii.String("Slipway: secrets of runs"),
		EnableKeyRotation: true,
		KeyPolicy: policy(statement{
			// This delegates access to IAM policies, like the default key policy. Without it, nobody could administer the key
			// (https://docs.aws.amazon.com/kms/latest/developerguide/key-policy-default.html).
			Sid: "AccountDecides", Effect: "Allow", Action: []string{"kms:*"}, Resource: []any{"*"},
			Principal: map[string]any{"AWS": "arn:" + *awscdk.Aws_PARTITION() + ":iam::" + *awscdk.Aws_ACCOUNT_ID() + ":root"},
		}),
	})
	retain(key)
	awskms.NewCfnAlias(s.stack, jsii.String("VaultAlias"), &awskms.CfnAliasProps{
		AliasName: jsii.String("alias/" + *s.name("vault")), TargetKeyId: key.Ref(),
	})
	return key
}

// retain sets a resource's DeletionPolicy and UpdateReplacePolicy to Retain.
func retain(r awscdk.CfnResource) { r.ApplyRemovalPolicy(awscdk.RemovalPolicy_RETAIN, nil) }
