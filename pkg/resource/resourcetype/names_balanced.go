package resourcetype

import (
	"crypto/sha256"
	"fmt"
	"strings"
)

const (
	// maxStackName is CloudFormation's limit, on which the limits of other services rely.
	maxStackName = 128
	// recognizable is how much of a logical ID a generated name must keep.
	recognizable = 4
)

// LimitedStackName shortens the name of a deeply nested stack.
func LimitedStackName(name string) string {
	if len(name) <= maxStackName {
		return name
	}
	hash := fmt.Sprintf("-%.4x", sha256.Sum256([]byte(name)))
	return name[:maxStackName-len(hash)] + hash
}

// StackInName returns the part of a stack's name that begins a generated name with the given end. If the logical ID would otherwise be
// lost, the two share the room, as in CloudFormation.
func StackInName(rule NameRule, stack, logicalID, end string) string {
	stack = stack[:min(len(stack), maxStackName)]
	room := rule.MaxLen - len(rule.Prefix) - len(end) - len("--")
	if room-len(stack) >= min(len(logicalID), recognizable) || room < 2 {
		return stack
	}
	return stack[:min(len(stack), room-min(len(logicalID), room/2))]
}

// NameRuleIn returns the rule for a type's generated names in a region. It keeps the ARN short enough for the services that use the resource.
func NameRuleIn(typeName, partition, region string) NameRule {
	facts := Of(typeName)
	rule := facts.Name
	if facts.MaxARNLen > 0 {
		const account = "123456789012"
		around := strings.Join([]string{"arn", partition, facts.ARN.Service, region, account, facts.ARN.Resource}, ":")
		rule.MaxLen = min(rule.MaxLen, facts.MaxARNLen-len(around)+len("{id}"))
	}
	return rule
}
