package resourcetype

import "strings"

// HasTwoPartName reports whether the CDK relies on a generated name of the type having exactly one hyphen, as CloudFormation's names do.
// For the secretName of a secret, it splits the name in the ARN at its hyphens and joins the first two parts
// (parseSecretNameForOwnedSecret in aws-cdk-lib/aws-secretsmanager).
func HasTwoPartName(typeName string) bool { return typeName == Secret }

// FirstPartOfName returns what precedes the only hyphen of such a name: the letters and digits of the stack's name and of the logical ID.
func FirstPartOfName(stack, logicalID string) string {
	return strings.Map(func(r rune) rune {
		if ('a' <= r && r <= 'z') || ('A' <= r && r <= 'Z') || ('0' <= r && r <= '9') {
			return r
		}
		return -1
	}, stack[:min(len(stack), maxStackName)]+logicalID)
}
