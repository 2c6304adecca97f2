package resourcetype

import (
	"bytes"
	"strings"
)

// These constants are for code that has to supply a type name: to list resources, to add a resource to the state, or to build an ARN for a
// policy. Code that is given a type name must look up the type's Facts instead of comparing the name with these constants.
const (
	DynamoDBTable       = "AWS::DynamoDB::Table"
	ECRRepository       = "AWS::ECR::Repository"
	EventsRule          = "AWS::Events::Rule"
	WaitConditionHandle = "AWS::CloudFormation::WaitConditionHandle"
	IAMManagedPolicy    = "AWS::IAM::ManagedPolicy"
	IAMRole             = "AWS::IAM::Role"
	LambdaFunction      = "AWS::Lambda::Function"
	LogGroup            = "AWS::Logs::LogGroup"
	S3Bucket            = "AWS::S3::Bucket"
	Secret              = "AWS::SecretsManager::Secret"
	SSMParameter        = "AWS::SSM::Parameter"
	Stack               = "AWS::CloudFormation::Stack"
)

// Referenced returns the resource type that a dynamic reference reads. The service is "ssm", "ssm-secure" or "secretsmanager".
func Referenced(service string) string {
	if service == "secretsmanager" {
		return Secret
	}
	return SSMParameter
}

// IsStack reports whether a resource is itself a stack. In a template, that is a nested stack.
func IsStack(typeName string) bool { return typeName == Stack }

// MentionsStack reports whether the text of a JSON template contains the type name of nested stacks.
func MentionsStack(template []byte) bool { return bytes.Contains(template, []byte(Stack+`"`)) }

// IsMetadata reports whether a type is AWS::CDK::Metadata, which holds only the CDK's usage statistics. Nothing is created in AWS for it.
func IsMetadata(typeName string) bool { return typeName == "AWS::CDK::Metadata" }

const customPrefix = "Custom::"

// IsCustom reports whether a type is a custom resource type, which a Lambda function or an SNS topic implements.
func IsCustom(typeName string) bool {
	return strings.HasPrefix(typeName, customPrefix) || typeName == "AWS::CloudFormation::CustomResource"
}

// IsValidCustom is like IsCustom, but rejects "Custom::" without a name.
func IsValidCustom(typeName string) bool { return IsCustom(typeName) && typeName != customPrefix }

const waitCondition = "AWS::CloudFormation::WaitCondition"

// IsWaitCondition reports whether a type is a wait condition. Creating one waits for signals sent to the URL in its Handle property.
func IsWaitCondition(typeName string) bool { return typeName == waitCondition }

// IsWaitConditionOrHandle reports whether a type is a wait condition or its handle. Both exist only in CloudFormation.
func IsWaitConditionOrHandle(typeName string) bool { return strings.HasPrefix(typeName, waitCondition) }

// IsBuiltIn reports whether the deployment engine implements a type itself, because there is no service behind it. These types are custom
// resources, nested stacks, the CDK's metadata, and wait conditions with their handles.
func IsBuiltIn(typeName string) bool {
	return IsCustom(typeName) || IsStack(typeName) || IsMetadata(typeName) || IsWaitConditionOrHandle(typeName)
}
