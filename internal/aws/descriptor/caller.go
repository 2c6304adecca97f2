package descriptor

import (
	"github.com/slipway-cdk/slipway/internal/model/layout"
	"github.com/slipway-cdk/slipway/pkg/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/runlog/dynamo"
)

// CallerScope names the resources of a control plane that its callers need IAM access to. It is the input of CallerPolicy. Its values may
// contain variables that a CloudFormation template substitutes later.
type CallerScope struct {
	// Plane is the name of the control plane.
	Plane                      string
	Partition, Region, Account string
	StateMachine               string // the ARN of the run state machine
	RolloutStateMachine        string // the ARN of the rollout state machine, or "" if there is none
	Table                      string // the name of the run log's table
	UploadsBucket              string // the name of the bucket that receives assemblies
	VaultKey                   string // the ARN of the KMS key that encrypts the secrets of runs, or "" if there is none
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
	// UploadsPrefix is where callers upload assemblies, each below their own user ID.
	UploadsPrefix = layout.UploadsPrefix
	// InboxPrefix is the key prefix under which uploading an assembly starts a deployment. The name of the inbox follows the prefix.
	InboxPrefix = layout.InboxPrefix
)

// These are the IDs of the statements that are in the policy only if customer managed KMS keys are used.
const (
	UploadsKeyStatement = "UploadsKey"
	TableKeyStatement   = "TableKey"
)

// CallerPolicy returns the least-privilege IAM policy for callers of a control plane. They can find the control plane, upload assemblies
// below their own prefix, start runs, and read the runs' headers and events. They can't list the bucket, so S3 returns 403 for a missing
// object.
//
// The policy grants nothing on the deployed resources, because the execution roles have those permissions. The admission policy decides
// who may deploy which stack.
func CallerPolicy(s CallerScope) iampolicy.Document {
	arn := func(service, resource string) string {
		return "arn:" + s.Partition + ":" + service + ":" + s.Region + ":" + s.Account + ":" + resource
	}
	bucket := "arn:" + s.Partition + ":s3:::" + s.UploadsBucket
	upload := layout.UploadsBucket.Grants(layout.Caller)[0] // This grant lets each caller upload only under that caller's own key prefix.
	table := arn("dynamodb", "table/"+s.Table)
	readable := []string{dynamo.RunPartitions + "*", dynamo.StackPartitions + "*"}
	statements := []iampolicy.Statement{
		iampolicy.Allow("FindControlPlane", []string{"ssm:GetParameter"}, arn("ssm", "parameter"+Parameter(s.Plane))),
		iampolicy.Allow("Upload", upload.Actions.IAM(), bucket+upload.Resources[0]),
		// A policy may require the server-side encryption header on uploads. The uploader then reads the bucket's default encryption to
		// fill in that header.
		iampolicy.Allow("UploadEncryption", []string{"s3:GetEncryptionConfiguration"}, bucket),
		iampolicy.Allow("StartRuns", []string{"states:StartExecution"}, s.StateMachine),
		// The condition lets callers read only each run's header (its summary) and events. The table also has an item for each resource
		// operation. Those items contain resource properties, so they have partition keys that the condition does not match.
		iampolicy.Allow("FollowRuns", []string{"dynamodb:GetItem", "dynamodb:BatchGetItem", "dynamodb:Query"}, table).
			If("ForAllValues:StringLike", "dynamodb:LeadingKeys", readable...),
		iampolicy.Allow("ListRuns", []string{"dynamodb:Query"}, table+"/index/"+dynamo.RunsIndex, table+"/index/"+dynamo.OpenIndex).
			If("ForAllValues:StringEquals", "dynamodb:LeadingKeys", dynamo.RunsPartition),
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
