// Package cdktrust understands the trust policies that the CDK writes for references between accounts.
//
// For such a reference, the CDK adds a role to the producer's stack. That role trusts only the consumer's CloudFormation execution role,
// which `cdk bootstrap` creates (aws-cdk-lib, core/lib/private/refs.ts). Slipway never acts as that role, and the role may not even exist.
// Whoever may deploy a stack therefore counts as the CDK's execution role of the stack's account and region.
//
// The functions take a policy as a decoded JSON value, and don't modify it.
package cdktrust

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// Property is the property of a role that has its trust policy.
const Property = "AssumeRolePolicyDocument"

// roleARN matches the ARN of the CDK's execution role, with any bootstrap qualifier.
var roleARN = lazy.Regexp(`^(arn:[a-z-]+:iam::(\d{12}):)role/cdk-[\w-]{1,10}-cfn-exec-role-(\d{12})-([a-z0-9-]+)$`)

var roleInText = lazy.Regexp(`role/(cdk-[\w-]{1,10}-cfn-exec-role-\d{12}-[a-z0-9-]+)`)

// RoleIn returns the name of an execution role of the CDK whose ARN is within a JSON value, or "".
func RoleIn(value any) (name string) {
	jsonvalue.Any(value, func(leaf any) bool {
		if text, _ := leaf.(string); strings.Contains(text, "-cfn-exec-role-") {
			if m := roleInText().FindStringSubmatch(text); m != nil {
				name = m[1]
			}
		}
		return name != ""
	})
	return name
}

// executionRole describes the CDK's execution role of one account and region. root is the ARN of the account.
type executionRole struct{ root, account, region string }

// parseRole returns false if a principal is not an execution role of the CDK.
func parseRole(principal any) (executionRole, bool) {
	text, _ := principal.(string)
	m := roleARN().FindStringSubmatch(text)
	if m == nil || m[2] != m[3] {
		return executionRole{}, false
	}
	return executionRole{root: m[1] + "root", account: m[2], region: m[4]}, true
}

// Trusts reports whether a trust policy certainly lets the CDK's execution role of an account and region assume the role. Only STS can
// evaluate a condition or a Deny, so a statement with a condition allows nothing here, and neither does a policy with a Deny.
func Trusts(policy any, account, region string) bool {
	assumes := func(action any) bool {
		text, _ := action.(string)
		return strings.EqualFold(text, "sts:AssumeRole")
	}
	names := func(principal any) bool {
		role, ok := parseRole(principal)
		return ok && role.account == account && role.region == region
	}
	trusted := false
	for _, s := range statements(Named(policy)) {
		if s["Effect"] != "Allow" {
			return false
		}
		if s["Condition"] == nil && slices.ContainsFunc(jsonvalue.Items(s["Action"]), assumes) && slices.ContainsFunc(principals(s), names) {
			trusted = true
		}
	}
	return trusted
}

// statements returns the statements of a policy. One that is not an object is nil.
func statements(policy any) []map[string]any {
	value, _ := jsonvalue.Field(policy, "Statement")
	var all []map[string]any
	for _, item := range jsonvalue.Items(value) {
		s, _ := item.(map[string]any)
		all = append(all, s)
	}
	return all
}

// principals returns the accounts, roles and users that a statement names.
func principals(statement map[string]any) []any {
	value, _ := jsonvalue.Field(statement, "Principal", "AWS")
	return jsonvalue.Items(value)
}
