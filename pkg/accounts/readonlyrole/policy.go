// Package readonlyrole defines the read-only role, and assumes it. An account has at most one. It serves the context lookups and the logs
// of principals who have no permissions on the account's resources, such as the callers of a control plane.
//
// Package onboarding creates the role.
package readonlyrole

import (
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws/arn"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

const (
	// Name is the role's name in every account.
	Name = descriptor.ReadOnlyRole
	// Description is the description of the role in IAM.
	Description = "Slipway reads context lookups and logs under this role"
)

// lookupActions are the actions of all context lookups but cc-api-provider, which needs the read actions of any resource type.
var lookupActions = []string{
	"ec2:DescribeAvailabilityZones", "ec2:DescribeImages", "ec2:DescribeRouteTables", "ec2:DescribeSecurityGroups", "ec2:DescribeSubnets",
	"ec2:DescribeVpcEndpointServices", "ec2:DescribeVpcs", "ec2:DescribeVpnGateways",
	"elasticloadbalancing:DescribeListeners", "elasticloadbalancing:DescribeLoadBalancers", "elasticloadbalancing:DescribeTags",
	"kms:ListAliases", "route53:GetHostedZone", "route53:ListHostedZonesByName", "ssm:GetParameter",
}

// controlPlaneLogs are patterns for the log groups of every control plane. A control plane may have any name, and one from an earlier
// release has no tag to tell it by. The patterns therefore also match an app's log groups whose names end alike.
var controlPlaneLogs = []string{
	"/aws/lambda/*-planner", "/aws/lambda/*-provisioner", "/aws/lambda/*-publisher", "/aws/lambda/*-janitor", "/aws/lambda/*-trigger",
	"/aws/lambda/*-rollout",
	"/aws/vendedlogs/states/*-run", "/aws/vendedlogs/states/*-settle", "/aws/vendedlogs/states/*-died", "/aws/vendedlogs/states/*-rollout",
}

// DeniesLogGroup reports whether the role is denied a log group, whatever its prefixes are.
func DeniesLogGroup(name string) bool {
	return slices.ContainsFunc(controlPlaneLogs, func(pattern string) bool { return iampolicy.Matches(pattern, name) })
}

// logsStatement is the Sid of the statement that allows logs.
const logsStatement = "Logs"

// Policy returns the role's inline policy. It allows the lookups, and reading the log groups whose names begin with one of the prefixes.
//
// The denials are explicit, because a resource policy can grant what this policy does not. The policy of the key aws/ssm, for example,
// lets every principal of its account decrypt SecureString parameters.
func Policy(partition, account string, logPrefixes []string) iampolicy.Document {
	logGroup := func(name string) string { return "arn:" + partition + ":logs:*:" + account + ":log-group:" + name }
	deny := func(sid string, actions []string, resources ...string) iampolicy.Statement {
		return iampolicy.Statement{Sid: sid, Effect: "Deny", Action: actions, Resource: resources}
	}
	var planeLogs []string
	for _, pattern := range controlPlaneLogs {
		// A request's resource is the log group's ARN, with or without a suffix such as ":log-stream:".
		planeLogs = append(planeLogs, logGroup(pattern), logGroup(pattern+":*"))
	}
	statements := []iampolicy.Statement{
		iampolicy.Allow("Lookups", lookupActions, "*"),
		deny("NoSecretsOrObjects", []string{"kms:Decrypt", "secretsmanager:*", "s3:GetObject*"}, "*"),
		deny("NoSlipwayParameters", []string{"ssm:*"}, "arn:"+partition+":ssm:*:*:parameter/slipway/*"),
		deny("NoControlPlaneLogs", []string{"logs:*"}, planeLogs...),
	}
	if len(logPrefixes) > 0 {
		groups := collections.Map(logPrefixes, func(prefix string) string { return logGroup(prefix + "*") })
		statements = append(statements, iampolicy.Allow(logsStatement, []string{"logs:FilterLogEvents"}, groups...))
	}
	return iampolicy.New(statements...)
}

// LogPrefixes returns the prefixes with which Policy has built a policy.
func LogPrefixes(policy iampolicy.Document) (prefixes []string) {
	for _, s := range policy.Statement {
		if s.Sid != logsStatement {
			continue
		}
		for _, resource := range s.Resource {
			_, pattern, _ := strings.Cut(resource, ":log-group:")
			if prefix, ok := strings.CutSuffix(pattern, "*"); ok && prefix != "" {
				prefixes = append(prefixes, prefix)
			}
		}
	}
	return prefixes
}

// TrustPolicy returns the role's trust policy. A session that has a source identity passes it on, which needs sts:SetSourceIdentity. One
// that has transitive tags, such as a session of EKS Pod Identity, needs sts:TagSession.
func TrustPolicy(readers []string) iampolicy.Document {
	return trust(readers, "sts:AssumeRole", "sts:TagSession", "sts:SetSourceIdentity")
}

// EarlierTrustPolicy returns the trust policy that release 0.7.0 gives the role.
func EarlierTrustPolicy(readers []string) iampolicy.Document {
	return trust(readers, "sts:AssumeRole", "sts:SetSourceIdentity")
}

func trust(readers []string, actions ...string) iampolicy.Document {
	return iampolicy.New(iampolicy.Statement{Sid: "Readers", Effect: "Allow", Principal: map[string]any{"AWS": readers}, Action: actions})
}

// IsReader reports whether the role may trust a principal. That is the ARN of one role, user or role session, and never a whole account.
func IsReader(principal string) bool {
	a, err := arn.Parse(principal)
	if err != nil || len(a.AccountID) != 12 || a.Region != "" || strings.ContainsAny(principal, "*? ") {
		return false
	}
	kind, name, _ := strings.Cut(a.Resource, "/")
	return name != "" && slices.Contains([]string{"iam:role", "iam:user", "sts:assumed-role"}, a.Service+":"+kind)
}
