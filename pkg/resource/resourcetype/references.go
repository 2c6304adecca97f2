package resourcetype

import "strings"

// ActsWhenSent reports whether an update that sends a property does more than store it, even if the value is the same.
func ActsWhenSent(typeName, property string) bool {
	// RotateSecret also starts a rotation (https://docs.aws.amazon.com/secretsmanager/latest/apireference/API_RotateSecret.html).
	return typeName == "AWS::SecretsManager::RotationSchedule" && property != "SecretId"
}

// MayPassRoles reports whether a resource names a role so that somebody can pass it to a service, as a pipeline does for CloudFormation.
// Other resources name a role to use it or to grant it something.
func MayPassRoles(typeName string) bool {
	return strings.HasPrefix(typeName, "AWS::IAM::") || typeName == "AWS::CodePipeline::Pipeline"
}
