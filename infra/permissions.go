package main

import (
	"slices"
	"strconv"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsiam"
	"github.com/aws/aws-cdk-go/awscdk/v2/awssqs"
	"github.com/aws/jsii-runtime-go"

	"github.com/slipway-cdk/slipway/internal/model/layout"
	"github.com/slipway-cdk/slipway/pkg/assetstore"
)

// statement is one statement of a policy. Effect is Allow when empty.
type statement struct {
	Sid       string
	Effect    string
	Principal any
	Action    []string
	Resource  []any
	Condition map[string]any
}

// policy is a policy document.
func policy(statements ...statement) map[string]any {
	var out []any
	for _, s := range statements {
		m := map[string]any{"Sid": s.Sid, "Effect": "Allow", "Action": s.Action}
		if s.Effect != "" {
			m["Effect"] = s.Effect
		}
		if s.Principal != nil {
			m["Principal"] = s.Principal
		}
		if s.Resource != nil {
			m["Resource"] = s.Resource
		}
		if s.Condition != nil {
			m["Condition"] = s.Condition
		}
		out = append(out, m)
	}
	return map[string]any{"Version": "2012-10-17", "Statement": out}
}

// condition are statements that a role has in some installations only, in a policy of their own.
type condition struct {
	when       awscdk.CfnCondition
	name       string
	statements []statement
}

// newRole is a role that one service may assume. Its policy is inline: the role and what it may do come and go
// together.
func newRole(s settings, id, service, description string, statements ...statement) awsiam.CfnRole {
	assume := statement{Sid: "Assume", Principal: map[string]any{"Service": service}, Action: []string{"sts:AssumeRole"}}
	if service != lambdaService {
		// For the resources of this account only. Lambda tells nothing of the function for which it assumes a role.
		assume.Condition = map[string]any{"StringEquals": map[string]any{"aws:SourceAccount": awscdk.Aws_ACCOUNT_ID()}}
	}
	return newRoleFor(s, id, assume, description, statements...)
}

// newRoleFor is a role that those may assume who are named in a statement of its trust policy.
func newRoleFor(s settings, id string, assume statement, description string, statements ...statement) awsiam.CfnRole {
	return awsiam.NewCfnRole(s.stack, jsii.String(id), &awsiam.CfnRoleProps{
		Description: jsii.String(description), AssumeRolePolicyDocument: policy(assume), Path: s.rolePath,
		PermissionsBoundary: awscdk.Token_AsString(when(s.hasBoundary, s.boundary), nil),
		Policies:            []any{&awsiam.CfnRole_PolicyProperty{PolicyName: jsii.String("own"), PolicyDocument: policy(statements...)}},
	})
}

// add gives a role what it needs in some installations only. It is an override, because cdk-nag reads no policies in
// the midst of which one is chosen.
func add(role awsiam.CfnRole, under ...condition) {
	for i, c := range under {
		role.AddPropertyOverride(jsii.String("Policies."+strconv.Itoa(i+1)), when(c.when, map[string]any{
			"PolicyName": c.name, "PolicyDocument": policy(c.statements...),
		}))
	}
}

const lambdaService = "lambda.amazonaws.com"

// bucketAccess returns the statements for what the table of stored files allows a role in one bucket.
func bucketAccess(role layout.Role, bucket layout.Bucket, sid, arn string) []statement {
	var statements []statement
	for i, grant := range bucket.Grants(role) {
		s := statement{Sid: sid + strconv.Itoa(i+1), Action: grant.Actions.IAM()}
		for _, resource := range grant.Resources {
			s.Resource = append(s.Resource, arn+resource)
		}
		statements = append(statements, s)
	}
	// A writer reads the bucket's default encryption if a policy demands the encryption header. A response's URL has no such header.
	if role != layout.Responses && slices.ContainsFunc(bucket.Grants(role), func(g layout.Grant) bool { return g.Actions&layout.Write != 0 }) {
		statements = append(statements, statement{Sid: sid + "Encryption", Action: []string{readEncryption}, Resource: []any{arn}})
	}
	return statements
}

const readEncryption = "s3:GetEncryptionConfiguration"

// selfProtection keeps a function from changing the admission policy and deleting audit records. Every function has these denials,
// because users may attach further policies to its role.
func (s settings) selfProtection() []statement {
	bucket := bucketARN(*s.stateBucket)
	admissionPolicy := bucket + "/" + layout.PolicyKey
	return []statement{
		{Sid: "NoPolicyChange", Effect: "Deny", Action: []string{"s3:PutObject"}, Resource: []any{admissionPolicy}},
		{Sid: "NoDeletion", Effect: "Deny", Action: []string{"s3:DeleteObject", "s3:DeleteObjectVersion"}, Resource: []any{
			admissionPolicy, bucket + "/" + layout.Audit.Prefix() + "*", bucket + "/" + layout.AuditOfRead.Prefix() + "*",
		}},
		{Sid: "NoBucketChange", Effect: "Deny", Resource: []any{bucket}, Action: []string{
			"s3:PutLifecycleConfiguration", "s3:PutBucketVersioning", "s3:PutBucketPolicy", "s3:DeleteBucketPolicy",
		}},
	}
}

func (s settings) stateAccess(role layout.Role) []statement {
	return bucketAccess(role, layout.StateBucket, "State", bucketARN(*s.stateBucket))
}

func uploadsAccess(kept stores, role layout.Role) []statement {
	return bucketAccess(role, layout.UploadsBucket, "Uploads", *kept.uploads.AttrArn())
}

var (
	// A transaction needs the permission for each of its parts.
	writeJournal = []string{"dynamodb:GetItem", "dynamodb:PutItem", "dynamodb:ConditionCheckItem"}
	keepJournal  = append([]string{"dynamodb:Query", "dynamodb:UpdateItem"}, writeJournal...)
)

func journal(kept stores, actions []string) statement {
	return statement{Sid: "Journal", Action: actions, Resource: []any{kept.table.AttrArn()}}
}

// listRuns lets a function find runs: the indexes tell which there are, the
// headers are in the table.
func listRuns(kept stores, indexes ...string) []statement {
	var resources []any
	for _, name := range indexes {
		resources = append(resources, *kept.table.AttrArn()+"/index/"+name)
	}
	return []statement{
		{Sid: "ListRuns", Action: []string{"dynamodb:Query"}, Resource: resources},
		{Sid: "ReadRuns", Action: []string{"dynamodb:BatchGetItem"}, Resource: []any{kept.table.AttrArn()}},
	}
}

func vault(kept stores, actions ...string) statement {
	return statement{Sid: "Vault", Action: actions, Resource: []any{kept.vault.AttrArn()}}
}

// describeRuns lets a function ask whether the execution of a run is still going on.
func (s settings) describeRuns() statement {
	return statement{Sid: "DescribeRuns", Action: []string{"states:DescribeExecution"}, Resource: []any{s.runExecutionsARN()}}
}

// wake lets a function end the wait of an execution. It supports no resource: the token is what allows.
func wake() statement {
	return statement{Sid: "Wake", Action: []string{"states:SendTaskSuccess"}, Resource: []any{"*"}}
}

// notify lets a function tell the chosen bus of runs.
func (s settings) notify() statement {
	return statement{Sid: "Notify", Action: []string{"events:PutEvents"}, Resource: []any{arn("events", "event-bus/"+*s.eventBus)}}
}

// cloudControl lets a function call Cloud Control. The resources are all because none of these actions supports
// anything narrower (https://docs.aws.amazon.com/service-authorization/latest/reference/list_awscloudformation.html:
// their "Resource types" are empty). Alone it changes nothing: Cloud Control works with its caller's permissions, and
// these roles have none for the resources of a stack.
func cloudControl() statement {
	return statement{Sid: "CloudControl", Resource: []any{"*"}, Action: []string{
		"cloudformation:CreateResource", "cloudformation:UpdateResource", "cloudformation:DeleteResource",
		"cloudformation:GetResource", "cloudformation:GetResourceRequestStatus",
	}}
}

// executionRolesMay lets a function work on a stack under the role that the server's policy has chosen for it, in any
// account, with the tags that tell of stack and run. Which role that is the policy says; here is only how it may be
// called. The role's own trust policy must agree.
func (s settings) executionRolesMay() statement {
	return statement{Sid: "ExecutionRoles", Action: []string{"sts:AssumeRole", "sts:TagSession", "sts:SetSourceIdentity"}, Resource: []any{
		"arn:" + *awscdk.Aws_PARTITION() + ":iam::*:role/" + *s.executionRoles,
	}}
}

// startRuns lets a function start executions.
func (s settings) startRuns() statement {
	return statement{Sid: "StartRuns", Action: []string{"states:StartExecution"}, Resource: []any{s.runMachineARN()}}
}

// tellFailure lets Lambda put into the queue what a function was told and could not do.
func tellFailure(undelivered awssqs.CfnQueue) statement {
	return statement{Sid: "TellFailure", Action: []string{"sqs:SendMessage"}, Resource: []any{undelivered.AttrArn()}}
}

// keyUse lets a role use a key of the team's own, by way of one service only.
func keyUse(when awscdk.CfnCondition, name string, key *string, service string, actions ...string) condition {
	return condition{when: when, name: name, statements: []statement{{
		Sid: "Key", Action: actions, Resource: []any{key},
		Condition: map[string]any{"StringLike": map[string]any{"kms:ViaService": service + ".*.amazonaws.com*"}},
	}}}
}

// stateKeyUse lets a role read and write a state bucket under a key of the team's own.
func (s settings) stateKeyUse() condition {
	return keyUse(s.hasStateKey, "state-key", s.stateKey, "s3", "kms:Decrypt", "kms:GenerateDataKey")
}

// tableKeyUse lets a role use a table under a key of the team's own: DynamoDB asks for these on behalf of whoever uses
// it (https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/encryption.usagenotes.html).
func (s settings) tableKeyUse() condition {
	return keyUse(s.hasTableKey, "table-key", s.tableKey, "dynamodb",
		"kms:Decrypt", "kms:DescribeKey", "kms:Encrypt", "kms:GenerateDataKey", "kms:ReEncryptFrom", "kms:ReEncryptTo")
}

func (s settings) uploadsKeyUse(actions ...string) condition {
	return keyUse(s.hasUploadsKey, "uploads-key", s.uploadsKey, "s3", actions...)
}

// planFacts lets the planner read what templates ask for: availability zones, which support no narrower resource, and
// the public parameters of AWS and of CDK's bootstrap stack. Other parameters are the stack's own.
func planFacts() []statement {
	public := "arn:" + *awscdk.Aws_PARTITION() + ":ssm:*::parameter/aws/service/*"
	bootstrap := "arn:" + *awscdk.Aws_PARTITION() + ":ssm:*:" + *awscdk.Aws_ACCOUNT_ID() + ":parameter/cdk-bootstrap/*"
	return []statement{
		{Sid: "Zones", Action: []string{"ec2:DescribeAvailabilityZones"}, Resource: []any{"*"}},
		{Sid: "PublicParameters", Action: []string{"ssm:GetParameter"}, Resource: []any{public, bootstrap}},
	}
}

// findAssetStorage lets the planner check that the asset buckets and repositories of this account exist.
// It needs that only for stacks that have no execution role.
func findAssetStorage() []statement {
	return []statement{assetBuckets()[0], {Sid: "FindImageRepositories", Action: []string{"ecr:DescribeRepositories"}, Resource: imageRepositoryARNs()}}
}

// assetStorages are the name patterns of this account's asset storage, in any region: the CDK's with any qualifier, and Slipway's own.
func assetStorages() []assetstore.Storage {
	return []assetstore.Storage{assetstore.CDKNames("*", *awscdk.Aws_ACCOUNT_ID(), "*"), assetstore.OwnNames(*awscdk.Aws_ACCOUNT_ID(), "*")}
}

func imageRepositoryARNs() (arns []any) {
	for _, s := range assetStorages() {
		arns = append(arns, "arn:"+*awscdk.Aws_PARTITION()+":ecr:*:"+*awscdk.Aws_ACCOUNT_ID()+":repository/"+s.Repository)
	}
	return arns
}

// assetBuckets lets the publisher write to the asset buckets of this account.
func assetBuckets() []statement {
	var buckets, objects []any
	for _, s := range assetStorages() {
		buckets, objects = append(buckets, bucketARN(s.Bucket)), append(objects, bucketARN(s.Bucket+"/*"))
	}
	own := map[string]any{"StringEquals": map[string]any{"aws:ResourceAccount": awscdk.Aws_ACCOUNT_ID()}}
	return []statement{
		{Sid: "FindAssetBuckets", Action: []string{"s3:ListBucket"}, Resource: buckets, Condition: own},
		{Sid: "PublishAssets", Action: []string{"s3:GetObject", "s3:PutObject"}, Resource: objects, Condition: own},
		{Sid: "AssetEncryption", Action: []string{readEncryption}, Resource: buckets, Condition: own},
	}
}

// imageRepositories lets the publisher push to the image repositories of this account: what the CDK's bootstrap
// gives its own role for publishing images. ECR has no resource for the password
// (https://docs.aws.amazon.com/service-authorization/latest/reference/list_amazonelasticcontainerregistry.html).
func imageRepositories() []statement {
	return []statement{
		{Sid: "EnterRegistries", Action: []string{"ecr:GetAuthorizationToken"}, Resource: []any{"*"}},
		{Sid: "PublishImages", Resource: imageRepositoryARNs(), Action: []string{
			"ecr:BatchGetImage", "ecr:GetDownloadUrlForLayer", "ecr:BatchCheckLayerAvailability",
			"ecr:InitiateLayerUpload", "ecr:UploadLayerPart", "ecr:CompleteLayerUpload", "ecr:PutImage",
		}},
	}
}

// tracing lets a function write its traces. X-Ray supports no narrower resource.
func tracing() statement {
	return statement{Sid: "Tracing", Action: []string{"xray:PutTraceSegments", "xray:PutTelemetryRecords"}, Resource: []any{"*"}}
}

// machineObservation lets a state machine write its traces and set up the delivery of its log, as Step Functions
// asks for; neither service supports a narrower resource
// (https://docs.aws.amazon.com/step-functions/latest/dg/cw-logs.html, .../xray-iam.html).
func machineObservation() []statement {
	return []statement{
		{Sid: "Tracing", Resource: []any{"*"}, Action: []string{
			"xray:PutTraceSegments", "xray:PutTelemetryRecords", "xray:GetSamplingRules", "xray:GetSamplingTargets",
		}},
		{Sid: "LogDelivery", Resource: []any{"*"}, Action: []string{
			"logs:CreateLogDelivery", "logs:GetLogDelivery", "logs:UpdateLogDelivery", "logs:DeleteLogDelivery", "logs:ListLogDeliveries",
			"logs:PutResourcePolicy", "logs:DescribeResourcePolicies", "logs:DescribeLogGroups",
		}},
	}
}
