package resourcetype

import "strings"

// FixedLimitAdvice returns the advice for an error about a limit that AWS does not raise, and "" for any other error message.
func FixedLimitAdvice(typeName, message string) string {
	inIAM := strings.HasPrefix(typeName, "AWS::IAM::")

	switch {
	// https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_iam-quotas.html#reference_iam-quotas-entity-length. The size of a trust
	// policy, ACLSizePerRole, can be raised.
	case inIAM && strings.Contains(message, "quota for PolicySize"):
		return "A managed policy is limited to 6,144 characters, and AWS does not raise that limit. Shorten it with wildcards, or move statements to another managed policy."
	case inIAM && strings.Contains(message, "Maximum policy size"):
		return "The inline policies of a role, a user or a group have a limit on their total size, and AWS does not raise it. " +
			"Shorten them with wildcards, or move statements to a managed policy."
	// https://docs.aws.amazon.com/lambda/latest/dg/gettingstarted-limits.html
	case typeName == "AWS::Lambda::Function" && strings.Contains(message, "exceeded the 4KB limit"):
		return "A function's environment variables are limited to 4 KB in total, and AWS does not raise that limit. " +
			"Move large values to SSM parameters, secrets or the function's code."
	case typeName == "AWS::Lambda::Permission" && strings.Contains(message, "final policy size"):
		return "A function's policy is limited to 20 KB, and AWS does not raise that limit. Use fewer permissions with a wildcard in SourceArn, or let the caller assume a role."
	}
	return ""
}
