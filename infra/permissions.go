package main

import (
	"slices"
	"strconv"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsiam"
	"github.com/aws/aws-cdk-go/awscdk/v2/awssqs"
	"github.com/aws/jsii-runtime-go"

	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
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

// condition is not an IAM condition. It is an inline policy that a role has only if the CloudFormation condition "when" is true.
type condition struct {
	when       awscdk.CfnCondition
	name       string
	statements []statement
}

// newRole adds a role that one service may assume. The policy is inline, so that the role and the policy are created and deleted together.
func newRole(s settings, id, service, description string, statements ...statement) awsiam.CfnRole {
	assume := statement{Sid: "Assume", Principal: map[string]any{"Service": service}, Action: []string{"sts:AssumeRole"}}
	if service != lambdaService {
		// The service may assume the role only on behalf of this account's resources. Lambda roles omit the condition, because Lambda does not
		// supply aws:SourceAccount.
		assume.Condition = map[string]any{"StringEquals": map[string]any{"aws:SourceAccount": awscdk.Aws_ACCOUNT_ID()}}
	}
	return newRoleFor(s, id, assume, description, statements...)
}

// newRoleFor adds a role. The "assume" argument is the only statement in the role's trust policy.
func newRoleFor(s settings, id string, assume statement, description string, statements ...statement) awsiam.CfnRole {
	return awsiam.NewCfnRole(s.stack, jsii.String(id), &awsiam.CfnRoleProps{
		Description: jsii.String(description), AssumeRolePolicyDocument: policy(assume), Path: s.rolePath,
		PermissionsBoundary: awscdk.Token_AsString(when(s.hasBoundary, s.boundary), nil),
		Policies:            []any{&awsiam.CfnRole_PolicyProperty{PolicyName: jsii.String("own"), PolicyDocument: policy(statements...)}},
	})
}

// add gives a role inline policies that each exist only if a CloudFormation condition is true. It uses a property override, because cdk-nag
// can't read a list of policies that contains an Fn::If.
func add(role awsiam.CfnRole, under ...condition) {
	for i, c := range under {
		role.AddPropertyOverride(jsii.String("Policies."+strconv.Itoa(i+1)), when(c.when, map[string]any{
			"PolicyName": c.name, "PolicyDocument": policy(c.statements...),
		}))
	}
}

const lambdaService = "lambda.amazonaws.com"

// bucketAccess returns the IAM statements that give a role its access to one S3 bucket. Package layout defines which keys each role may
// read and write.
func bucketAccess(role layout.Role, bucket layout.Bucket, sid, arn string) []statement {
	var statements []statement
	for i, grant := range bucket.Grants(role) {
		s := statement{Sid: sid + strconv.Itoa(i+1), Action: grant.Actions.IAM()}
		for _, resource := range grant.Resources {
			s.Resource = append(s.Resource, arn+resource)
		}
		statements = append(statements, s)
	}
	// A bucket policy or service control policy may require the server-side encryption header on uploads. To fill in that header, a role
	// that writes objects must be able to read the bucket's default encryption. The role that presigns the response URLs of custom
	// resources does not need this, because those URLs have no such header.
	if role != layout.Responses && slices.ContainsFunc(bucket.Grants(role), func(g layout.Grant) bool { return g.Actions&layout.Write != 0 }) {
		statements = append(statements, statement{Sid: sid + "Encryption", Action: []string{readEncryption}, Resource: []any{arn}})
	}
	return statements
}

const readEncryption = "s3:GetEncryptionConfiguration"

// selfProtection returns the statements that deny a function permission to change the admission policy or to delete audit records. Every
// function has these denials, because users may attach further policies to its role.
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

func uploadsAccess(storage stores, role layout.Role) []statement {
	return bucketAccess(role, layout.UploadsBucket, "Uploads", *storage.uploads.AttrArn())
}

var (
	// A DynamoDB transaction has no IAM action of its own. It needs the permission for each kind of item operation that it contains, such
	// as ConditionCheckItem.
	writeRunLog  = []string{"dynamodb:GetItem", "dynamodb:PutItem", "dynamodb:ConditionCheckItem"}
	manageRunLog = append([]string{"dynamodb:Query", "dynamodb:UpdateItem"}, writeRunLog...)
)

func runLogAccess(storage stores, actions []string) statement {
	return statement{Sid: "Journal", Action: actions, Resource: []any{storage.table.AttrArn()}}
}

// listRuns lets a Lambda function list runs. It may query the given indexes of the DynamoDB table, and read each run's summary item.
func listRuns(storage stores, indexes ...string) []statement {
	var resources []any
	for _, name := range indexes {
		resources = append(resources, *storage.table.AttrArn()+"/index/"+name)
	}
	return []statement{
		{Sid: "ListRuns", Action: []string{"dynamodb:Query"}, Resource: resources},
		{Sid: "ReadRuns", Action: []string{"dynamodb:BatchGetItem"}, Resource: []any{storage.table.AttrArn()}},
	}
}

func secretsKeyUse(storage stores, actions ...string) statement {
	return statement{Sid: "Vault", Action: actions, Resource: []any{storage.secretsKey.AttrArn()}}
}

// describeRuns lets a function check whether a run's execution is still running.
func (s settings) describeRuns() statement {
	return statement{Sid: "DescribeRuns", Action: []string{"states:DescribeExecution"}, Resource: []any{s.runExecutionsARN()}}
}

// resumeExecutions lets a function resume a waiting execution. The action has no resource-level permissions; the task token authorizes the call.
func resumeExecutions() statement {
	return statement{Sid: "Wake", Action: []string{"states:SendTaskSuccess"}, Resource: []any{"*"}}
}

// notify lets a function send events about runs to the configured bus.
func (s settings) notify() statement {
	return statement{Sid: "Notify", Action: []string{"events:PutEvents"}, Resource: []any{arn("events", "event-bus/"+*s.eventBus)}}
}

// cloudControl lets a function call Cloud Control. None of these actions supports resource-level permissions
// (https://docs.aws.amazon.com/service-authorization/latest/reference/list_awscloudformation.html: their "Resource types" are empty). The
// statement alone allows no change: Cloud Control uses its caller's permissions, and these roles have none for a stack's resources.
func cloudControl() statement {
	return statement{Sid: "CloudControl", Resource: []any{"*"}, Action: []string{
		"cloudformation:CreateResource", "cloudformation:UpdateResource", "cloudformation:DeleteResource",
		"cloudformation:GetResource", "cloudformation:GetResourceRequestStatus",
	}}
}

// assumeExecutionRoles lets a function assume a stack's execution role in any account, with session tags that identify the stack and the
// run. The admission policy chooses the role, and this statement only restricts the role's name. The role's trust policy must also allow
// the call.
func (s settings) assumeExecutionRoles() statement {
	return statement{Sid: "ExecutionRoles", Action: []string{"sts:AssumeRole", "sts:TagSession", "sts:SetSourceIdentity"}, Resource: []any{
		"arn:" + *awscdk.Aws_PARTITION() + ":iam::*:role/" + *s.executionRoles,
	}}
}

// startRuns lets a Lambda function start executions of the state machine that executes runs.
func (s settings) startRuns() statement {
	return statement{Sid: "StartRuns", Action: []string{"states:StartExecution"}, Resource: []any{s.runMachineARN()}}
}

// sendDeadLetters lets Lambda send a function's failed asynchronous invocations to the dead-letter queue.
func sendDeadLetters(undelivered awssqs.CfnQueue) statement {
	return statement{Sid: "TellFailure", Action: []string{"sqs:SendMessage"}, Resource: []any{undelivered.AttrArn()}}
}

// keyUse lets a role use a customer managed KMS key, but only through the given AWS service (kms:ViaService).
func keyUse(when awscdk.CfnCondition, name string, key *string, service string, actions ...string) condition {
	return condition{when: when, name: name, statements: []statement{{
		Sid: "Key", Action: actions, Resource: []any{key},
		Condition: map[string]any{"StringLike": map[string]any{"kms:ViaService": service + ".*.amazonaws.com*"}},
	}}}
}

// stateKeyUse lets a role read and write a state bucket that is encrypted with a customer managed key.
func (s settings) stateKeyUse() condition {
	return keyUse(s.hasStateKey, "state-key", s.stateKey, "s3", "kms:Decrypt", "kms:GenerateDataKey")
}

// tableKeyUse lets a role use a table that is encrypted with a customer managed key. DynamoDB calls these actions on the caller's behalf
// (https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/encryption.usagenotes.html).
func (s settings) tableKeyUse() condition {
	return keyUse(s.hasTableKey, "table-key", s.tableKey, "dynamodb",
		"kms:Decrypt", "kms:DescribeKey", "kms:Encrypt", "kms:GenerateDataKey", "kms:ReEncryptFrom", "kms:ReEncryptTo")
}

func (s settings) uploadsKeyUse(actions ...string) condition {
	return keyUse(s.hasUploadsKey, "uploads-key", s.uploadsKey, "s3", actions...)
}

// planFacts lets the planner function read values that templates refer to: Availability Zones, AWS's public SSM parameters, and the SSM
// parameters of the CDK's bootstrap stack. Listing the zones and their default subnets needs Resource "*". If a template refers to any
// other SSM parameter, the role that deploys the stack must be able to read it. The planner also reads the schemas of resource types.
func planFacts() []statement {
	public := "arn:" + *awscdk.Aws_PARTITION() + ":ssm:*::parameter/aws/service/*"
	bootstrap := "arn:" + *awscdk.Aws_PARTITION() + ":ssm:*:" + *awscdk.Aws_ACCOUNT_ID() + ":parameter/cdk-bootstrap/*"
	return []statement{
		{Sid: "Zones", Action: []string{"ec2:DescribeAvailabilityZones", "ec2:DescribeSubnets"}, Resource: []any{"*"}},
		{Sid: "Schemas", Action: []string{"cloudformation:DescribeType"}, Resource: []any{"*"}},
		{Sid: "PublicParameters", Action: []string{"ssm:GetParameter"}, Resource: []any{public, bootstrap}},
	}
}

// findAssetStorage lets the planner function check that this account's S3 buckets and ECR repositories for assets exist, and which assets
// they have. It needs s3:GetObject to read an asset's digest with HeadObject. It uses these permissions only for stacks that have no
// execution role for it to assume.
func findAssetStorage() []statement {
	digests := assetBuckets()[1]
	digests.Sid = "ReadAssetDigests"
	digests.Action = []string{"s3:GetObject"}
	return []statement{
		assetBuckets()[0], digests, imageRepositories()[0],
		{Sid: "FindImageRepositories", Action: []string{"ecr:DescribeRepositories", "ecr:BatchGetImage"}, Resource: imageRepositoryARNs()},
	}
}

// assetStorages returns name patterns for this account's asset buckets and image repositories, in any region. The patterns match those that
// `cdk bootstrap` creates, with any qualifier, and those that Slipway creates.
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
		{Sid: "PublishAssets", Action: []string{"s3:GetObject", "s3:PutObject", "s3:AbortMultipartUpload"}, Resource: objects, Condition: own},
		{Sid: "AssetEncryption", Action: []string{readEncryption}, Resource: buckets, Condition: own},
	}
}

// imageRepositories lets the publisher push to this account's image repositories, like the CDK's image publishing role.
// GetAuthorizationToken has no resource-level permissions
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

// machineObservability lets a state machine write traces and set up log delivery. Step Functions requires these actions on all resources
// (https://docs.aws.amazon.com/step-functions/latest/dg/cw-logs.html, .../xray-iam.html).
func machineObservability() []statement {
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
