package main

import (
	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsiam"
	"github.com/aws/jsii-runtime-go"

	"github.com/slipway-cdk/slipway/pkg/accounts/storage"
	"github.com/slipway-cdk/slipway/pkg/controlplane"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

// newResponseURLRole adds the role that presigns the response URLs of custom resources. Whoever has such a URL can access one S3 object
// with this role's permissions, until the role session expires. The Lambda functions that sign the URLs need no sts:AssumeRole permission,
// because the role's trust policy names them and they are in the same account
// (https://docs.aws.amazon.com/STS/latest/APIReference/API_AssumeRole.html).
func newResponseURLRole(s settings, fns functions) awsiam.CfnRole {
	callers := []function{fns.planner, fns.provisioner, fns.janitor}
	var trusted []any
	for _, fn := range callers {
		trusted = append(trusted, fn.role.AttrArn())
	}
	role := newRoleFor(s, "ResponsesRole",
		statement{Sid: "Assume", Principal: map[string]any{"AWS": trusted}, Action: []string{"sts:AssumeRole"}},
		"Slipway: signs the URLs for the responses of custom resources",
		append(s.stateAccess(layout.Responses), responseBucketAccess(layout.Responses)...)...)
	add(role, keyUse(s.hasStateKey, "state-key", s.stateKey, "s3", "kms:GenerateDataKey"))
	for _, fn := range callers {
		fn.AddPropertyOverride(jsii.String("Environment.Variables."+controlplane.ResponsesRoleVariable), role.AttrArn())
	}
	return role
}

// responseBucketAccess returns a role's access to the buckets that receive the responses of custom resources outside the state bucket's
// region. Anybody can create a bucket with such a name, so the statements require this account as its owner.
func responseBucketAccess(role layout.Role) []statement {
	buckets := bucketARN(storage.ResponseBucketName(*awscdk.Aws_ACCOUNT_ID(), "*"))
	objects := []any{buckets + "/" + layout.ResponsesPrefix + "*"}
	own := map[string]any{"StringEquals": map[string]any{"aws:ResourceAccount": awscdk.Aws_ACCOUNT_ID()}}
	switch role {
	case layout.Responses:
		return []statement{{Sid: "RegionalResponses", Action: []string{"s3:PutObject"}, Resource: objects, Condition: own}}
	case layout.Planner, layout.Provisioner, layout.Janitor:
		return []statement{
			{Sid: "ResponseBuckets", Action: []string{"s3:ListBucket", "s3:ListBucketVersions"}, Resource: []any{buckets}, Condition: own},
			{Sid: "RegionalResponses", Action: []string{"s3:GetObject", "s3:DeleteObject", "s3:DeleteObjectVersion"}, Resource: objects, Condition: own},
		}
	}
	return nil
}
