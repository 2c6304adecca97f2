package descriptor

import (
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/dynamo"
)

// CallerScope names the AWS resources of a control plane that its users need IAM access to. It is the input of CallerPolicy. Its values may
// contain variables that a CloudFormation template substitutes later.
type CallerScope struct {
	// Plane is the name of the control plane.
	Plane                      string
	Partition, Region, Account string
	// StateMachine is the ARN of the state machine that executes commands such as deploy and import.
	StateMachine string
	// RolloutStateMachine is the ARN of the state machine that deploys an app to a sequence of environments, or "" if there is none.
	RolloutStateMachine string
	// Table is the name of the DynamoDB table that stores the status, operations and events of each run.
	Table string
	// UploadsBucket is the name of the bucket to which callers upload cloud assemblies.
	UploadsBucket string
	// VaultKey is the ARN of the KMS key that encrypts secrets such as the values of NoEcho parameters, or "" if there is none.
	VaultKey string
	// UploadsKey is the ARN of the uploads bucket's KMS key, or "" if S3 manages the key.
	UploadsKey string
	// TableKey is the ARN of the table's KMS key, or "" if DynamoDB manages the key.
	TableKey string
}

// Scope returns the CallerScope of this control plane. The argument is the control plane's name.
func (d Descriptor) Scope(plane string) CallerScope {
	return CallerScope{
		Plane: plane, Partition: d.Partition(), Region: d.Region, Account: d.Account, StateMachine: d.StateMachine,
		Table: d.Table, UploadsBucket: d.UploadsBucket, VaultKey: d.VaultKey, RolloutStateMachine: d.RolloutStateMachine,
	}
}

const (
	// InboxPrefix is the key prefix under which uploading an assembly starts a deployment. The name of the inbox follows the prefix.
	InboxPrefix = layout.InboxPrefix
)

// These are the IDs of the statements that are in the policy only if customer managed KMS keys are used.
const (
	UploadsKeyStatement = "UploadsKey"
	TableKeyStatement   = "TableKey"
)

const (
	// ReadOnlyRole is the name of the role that serves an account's context lookups and logs.
	ReadOnlyRole = "slipway-read-only"
	// ReadOnlyRoleStatement is the ID of the statement that lets callers assume that role. A deploy does not need it.
	ReadOnlyRoleStatement = "AssumeReadOnlyRole"
)

// CallerPolicy returns the least-privilege IAM policy for callers of a control plane. They can find the control plane, upload assemblies
// below their own prefix, start runs, and read the runs' headers and events. They can't list the bucket, so S3 returns 403 for a missing
// object.
//
// The policy grants nothing on the deployed resources, because the execution roles have those permissions. The admission policy decides
// who may deploy which stack. Callers may assume the read-only role of an account whose administrator has named them. They may not assume
// the CDK's lookup role, because it can read the state bucket.
func CallerPolicy(s CallerScope) iampolicy.Document {
	arn := func(service, resource string) string {
		return "arn:" + s.Partition + ":" + service + ":" + s.Region + ":" + s.Account + ":" + resource
	}
	bucket := "arn:" + s.Partition + ":s3:::" + s.UploadsBucket
	// This grant lets a caller upload only under an S3 key prefix that contains the caller's own user ID.
	upload := layout.UploadsBucket.Grants(layout.Caller)[0]
	table := arn("dynamodb", "table/"+s.Table)
	anyRole := "arn:" + s.Partition + ":iam::*:role/"
	readable := []string{dynamo.RunPartitions + "*", dynamo.StackPartitions + "*"}
	statements := []iampolicy.Statement{
		iampolicy.Allow("FindControlPlane", []string{"ssm:GetParameter"}, arn("ssm", "parameter"+Parameter(s.Plane))),
		iampolicy.Allow("Upload", upload.Actions.IAM(), bucket+upload.Resources[0]),
		// A policy may require the server-side encryption header on uploads. The uploader then reads the bucket's default encryption to
		// fill in that header.
		iampolicy.Allow("UploadEncryption", []string{"s3:GetEncryptionConfiguration"}, bucket),
		iampolicy.Allow("StartRuns", []string{"states:StartExecution"}, s.StateMachine),
		// The condition lets callers read only the summary and the events of each run. The same DynamoDB table also has an item for each
		// resource operation. Callers must not read those items, because they contain resource properties. Their partition keys therefore
		// don't match the condition.
		iampolicy.Allow("FollowRuns", []string{"dynamodb:GetItem", "dynamodb:BatchGetItem", "dynamodb:Query"}, table).
			If("ForAllValues:StringLike", "dynamodb:LeadingKeys", readable...),
		iampolicy.Allow("ListRuns", []string{"dynamodb:Query"}, table+"/index/"+dynamo.RunsIndex, table+"/index/"+dynamo.OpenIndex).
			If("ForAllValues:StringEquals", "dynamodb:LeadingKeys", dynamo.RunsPartition),
		// The name of a role is unique in its account, whatever its path is.
		iampolicy.Allow(ReadOnlyRoleStatement, []string{"sts:AssumeRole", "sts:TagSession", "sts:SetSourceIdentity"},
			anyRole+ReadOnlyRole, anyRole+"*/"+ReadOnlyRole),
	}
	if s.RolloutStateMachine != "" {
		statements = append(statements, iampolicy.Allow("SendToRollouts", []string{"states:StartExecution"}, s.RolloutStateMachine))
	}
	if s.VaultKey != "" {
		// Callers encrypt the values of NoEcho parameters before the upload. Only the control plane can decrypt them.
		statements = append(statements, iampolicy.Allow("SealParameters", []string{"kms:GenerateDataKey"}, s.VaultKey).
			If("StringLike", "kms:EncryptionContext:slipway:context", layout.CallerFolder.Key(layout.CallerID)+"*"))
	}
	if s.UploadsKey != "" {
		statements = append(statements, iampolicy.Allow(UploadsKeyStatement, []string{"kms:GenerateDataKey", "kms:Decrypt"}, s.UploadsKey).
			If("StringLike", "kms:ViaService", "s3."+s.Region+".amazonaws.com*"))
	}
	if s.TableKey != "" {
		statements = append(statements, iampolicy.Allow(TableKeyStatement, []string{"kms:Decrypt"}, s.TableKey).
			If("StringLike", "kms:ViaService", "dynamodb."+s.Region+".amazonaws.com*"))
	}
	return iampolicy.New(statements...)
}
