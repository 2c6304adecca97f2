package onboarding

import (
	"encoding/json"
	"path"
	"reflect"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws/arn"

	"github.com/slipway-cdk/slipway/pkg/accounts"
	"github.com/slipway-cdk/slipway/pkg/accounts/executionrole"
	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
)

// Trust defines which principals may assume the role.
type Trust struct {
	// PlaneAccount is the account of the trusted control plane, or "" if the role trusts no control plane.
	PlaneAccount string
	// PlaneRoles are name patterns that match the IAM roles of the control plane's Lambda functions.
	PlaneRoles []string
	ExternalID string
	// SourceIdentity is true if the trust policy lets the control plane call sts:SetSourceIdentity when it assumes the role.
	SourceIdentity bool
	// Principals are the ARNs of the IAM roles and users that may assume the execution role themselves, to deploy without a control plane
	// (--direct).
	Principals []string
	// PrincipalsSourceIdentity is true if Principals may call sts:SetSourceIdentity. STS demands that of a session that has a source identity.
	PrincipalsSourceIdentity bool
}

// These are the Sids of the trust policy's statements. When `slipway onboard` runs again, it finds the statements by their Sids to read the
// role's current settings.
const (
	sidPlane      = executionrole.PlaneSid
	sidIdentity   = "ControlPlaneSourceIdentity"
	sidPrincipals = "Direct"
)

// functionRoles returns name patterns for the IAM roles of a control plane's Lambda functions. Patterns are needed because each name ends
// in a generated suffix that is unknown here. Only the roles that assume execution roles are included. The roles for the trigger function,
// the state machines and custom resource responses never do that.
func functionRoles(plane string) []string {
	var patterns []string
	for _, id := range []string{"PlannerRole", "ProvisionerRole", "PublisherRole", "JanitorRole", "RolloutRole"} {
		patterns = append(patterns, bootstrap.GeneratedPrefix(resourcetype.IAMRole, plane, id)+"*")
	}
	return sorted(patterns)
}

// trustedRoles returns name patterns for the IAM roles that may assume the execution role: the Lambda roles of the control plane and of any
// standby control planes. have lists the patterns in the current trust policy. The result keeps their IAM path and their standby control
// planes, unless the request sets new ones.
func (r Request) trustedRoles(have []string) []string {
	names := functionRoles(r.Plane)
	dir := ""
	if i := slices.IndexFunc(have, func(pattern string) bool { return path.Base(pattern) == names[0] }); i >= 0 {
		dir, _ = path.Split(have[i])
		if len(r.Standbys) == 0 {
			for _, pattern := range have {
				if name, ok := strings.CutPrefix(pattern, dir); ok {
					names = append(names, name)
				}
			}
		}
	}
	if r.RolePath != "" {
		dir = r.RolePath[1:]
	}
	if len(r.PlaneRoles) > 0 {
		names = nil
	}
	for _, standby := range without(r.Standbys, []string{None}) {
		names = append(names, functionRoles(standby)...)
	}
	return sorted(append(collections.Map(names, func(name string) string { return dir + name }), r.PlaneRoles...))
}

// trustPolicyQuota is IAM's default quota for the characters of a trust policy
// (https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_iam-quotas.html).
const trustPolicyQuota = 2048

// document returns the trust policy. It matches the control plane's Lambda roles by name pattern, because their ARNs can't be read from
// this account. Anyone who can create a role in the control plane's account could choose a matching name, so the policy also requires an
// external ID.
//
// Three statements list the patterns: one each to allow sts:AssumeRole, session tags and a source identity. With two control planes, that
// would exceed the quota for the policy's size. In that case, the last two statements match only the patterns' common prefix. This is safe,
// because those two permissions are useless without sts:AssumeRole.
func (t Trust) document(partition string) iampolicy.Document {
	full := t.documentWith(partition, t.PlaneRoles)
	if text, _ := json.Marshal(full); len(text) <= trustPolicyQuota || len(t.PlaneRoles) == 0 {
		return full
	}
	prefix := t.PlaneRoles[0]
	for _, pattern := range t.PlaneRoles {
		for !strings.HasPrefix(pattern, prefix) {
			prefix = prefix[:len(prefix)-1]
		}
	}
	return t.documentWith(partition, []string{prefix + "*"})
}

// documentWith returns the execution role's trust policy. Only the control plane roles whose names match a pattern in tagging may set
// session tags and a source identity.
func (t Trust) documentWith(partition string, tagging []string) iampolicy.Document {
	allow := func(sid string, principals []string, actions ...string) iampolicy.Statement {
		return iampolicy.Statement{Sid: sid, Effect: "Allow", Principal: map[string]any{"AWS": principals}, Action: actions}
	}
	ourTags := func(s iampolicy.Statement) iampolicy.Statement {
		return s.If("ForAllValues:StringEquals", "aws:TagKeys", accounts.RunTag, accounts.StackTag)
	}
	var statements []iampolicy.Statement
	if t.PlaneAccount != "" {
		iam := "arn:" + partition + ":iam::" + t.PlaneAccount + ":"
		roleARN := func(pattern string) string { return iam + "role/" + pattern }
		roles := collections.Map(t.PlaneRoles, roleARN)
		tagging = collections.Map(tagging, roleARN)
		root := []string{iam + "root"}
		statements = append(statements,
			allow(sidPlane, root, "sts:AssumeRole").If("ArnLike", "aws:PrincipalArn", roles...).If("StringEquals", "sts:ExternalId", t.ExternalID),
			ourTags(allow(sidPlane+"Tags", root, "sts:TagSession").If("ArnLike", "aws:PrincipalArn", tagging...)))
		if t.SourceIdentity {
			statements = append(statements, allow(sidIdentity, root, "sts:SetSourceIdentity").If("ArnLike", "aws:PrincipalArn", tagging...))
		}
	}
	if len(t.Principals) > 0 {
		actions := []string{"sts:AssumeRole", "sts:TagSession"}
		if t.PrincipalsSourceIdentity {
			actions = append(actions, "sts:SetSourceIdentity")
		}
		statements = append(statements, ourTags(allow(sidPrincipals, t.Principals, actions...)))
	}
	return iampolicy.New(statements...)
}

// trustOf parses a trust policy into a Trust.
func trustOf(d iampolicy.Document) Trust {
	var t Trust
	for _, s := range d.Statement {
		switch s.Sid {
		case sidPrincipals:
			t.Principals = principalsOf(s)
			t.PrincipalsSourceIdentity = slices.Contains(s.Action, "sts:SetSourceIdentity")
		case sidIdentity:
			t.SourceIdentity = true
		case sidPlane:
			for _, role := range sorted(s.Condition["ArnLike"]["aws:PrincipalArn"]) {
				if a, err := arn.Parse(role); err == nil {
					t.PlaneAccount, t.PlaneRoles = a.AccountID, append(t.PlaneRoles, strings.TrimPrefix(a.Resource, "role/"))
				}
			}
			if ids := s.Condition["StringEquals"]["sts:ExternalId"]; len(ids) > 0 {
				t.ExternalID = ids[0]
			}
		}
	}
	return t
}

// principalsOf returns the AWS principals of a statement, sorted. IAM returns a single principal as a string instead of a list.
func principalsOf(s iampolicy.Statement) []string {
	kinds, _ := s.Principal.(map[string]any)
	switch of := kinds["AWS"].(type) {
	case string:
		return []string{of}
	case []string:
		return sorted(of)
	case []any:
		var list []string
		for _, one := range of {
			text, _ := one.(string)
			list = append(list, text)
		}
		return sorted(list)
	}
	return nil
}

// samePolicy compares two policies. It ignores the order within lists, which IAM does not preserve.
func samePolicy(a, b iampolicy.Document) bool {
	return slices.EqualFunc(a.Statement, b.Statement, func(a, b iampolicy.Statement) bool { return reflect.DeepEqual(normalized(a), normalized(b)) })
}

func normalized(s iampolicy.Statement) iampolicy.Statement {
	if kinds, _ := s.Principal.(map[string]any); len(kinds) == 1 && kinds["AWS"] != nil {
		s.Principal = principalsOf(s)
	}
	s.Action, s.Resource, s.NotAction, s.NotResource = sorted(s.Action), sorted(s.Resource), sorted(s.NotAction), sorted(s.NotResource)
	conditions := map[string]map[string][]string{}
	for operator, keys := range s.Condition {
		conditions[operator] = map[string][]string{}
		for key, values := range keys {
			conditions[operator][key] = sorted(values)
		}
	}
	s.Condition = conditions
	return s
}

// guardOf returns the Deny statements of an execution role's inline policy that keep the role from changing the control plane's own
// resources.
func guardOf(inline iampolicy.Document) []iampolicy.Statement {
	return slices.DeleteFunc(slices.Clone(inline.Statement), func(s iampolicy.Statement) bool { return !strings.HasPrefix(s.Sid, bootstrap.GuardSid) })
}

// PublishCalls returns the AWS API calls that are needed to publish a file asset and an image asset to s.
func PublishCalls(partition, account, region string, s assetstore.Storage) []iampolicy.Call {
	bucket := "arn:" + partition + ":s3:::" + s.Bucket
	calls := []iampolicy.Call{
		{Action: "s3:ListBucket", Resource: bucket}, {Action: "s3:GetObject", Resource: bucket + "/asset.zip"},
		{Action: "s3:PutObject", Resource: bucket + "/asset.zip"}, {Action: "ecr:GetAuthorizationToken", Resource: "*"},
	}
	for _, action := range executionrole.ImageActions() {
		calls = append(calls, iampolicy.Call{Action: action, Resource: "arn:" + partition + ":ecr:" + region + ":" + account + ":repository/" + s.Repository})
	}
	for i := range calls {
		calls[i].Context = map[string][]string{"aws:ResourceAccount": {account}, "aws:RequestedRegion": {region}, "aws:SecureTransport": {"true"}}
	}
	return calls
}
