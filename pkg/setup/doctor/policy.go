package doctor

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/controlplane/policyfile"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

const admissionPolicy = "admission policy"

// SelfTestRule is the name of the rule that the admission policy has during a self-test.
const SelfTestRule = "doctor --self-test"

// policy checks the admission policy (the file that says who may deploy which stacks) in the control plane's state bucket.
func (x *checkRun) policy(ctx context.Context, objects objectstore.Store, d descriptor.Descriptor) {
	stored, err := objects.Get(ctx, layout.PolicyKey)
	var found diag.Diagnostics
	switch {
	case errors.Is(err, objectstore.ErrNotFound):
		missing := admission.MissingPolicy(diag.Error)
		x.addCheck(admissionPolicy, finding.Failed, missing.Summary+": "+missing.Detail, missing.NextText())
		return
	case err != nil:
		x.addCheck(admissionPolicy, finding.Unknown, layout.PolicyKey+" can't be read: "+err.Error(), askAdministrator)
		return
	default:
		var policy admission.Policy
		policy, found = policyfile.Check(stored.Body, policyfile.Target{Account: d.Account})
		if slices.ContainsFunc(policy.Rules, func(r admission.Rule) bool { return r.Name == SelfTestRule }) {
			x.addCheck(admissionPolicy, finding.Warning, "it has the rule of a self-test that is running or was killed",
				"The next ", diag.Slipway("doctor").Flags("--self-test"), " removes it.")
		}
		found = append(found, policyfile.IAM(x.Config, d.Account).Outdated(ctx, stored.Body)...)
	}
	if len(found) == 0 {
		x.addCheck(admissionPolicy, finding.OK, layout.PolicyKey+" has no errors", "")
	}
	for _, problem := range found {
		verdict := finding.Warning
		next := problem.NextText()
		if problem.Severity == diag.Error {
			verdict = finding.Failed
			next = diag.Say("The control plane refuses every deploy. Get the file with ", diag.Slipway("policy show"), ", correct it, and store it with ",
				diag.Slipway("policy put", "FILE"), ".")
		}
		x.addCheck(admissionPolicy, verdict, problem.Summary+": "+problem.Detail, next)
	}
}

// policyWriter warns if an execution role's own policies let it overwrite or delete the admission policy (the file in S3 that says who may
// deploy). It does not consider the bucket policy.
func (x *checkRun) policyWriter(role string, g iampolicy.Grants) {
	if x.planeBucket == "" {
		return
	}
	object := "arn:" + asset.PartitionOf(x.Config.Region) + ":s3:::" + x.planeBucket + "/" + layout.PolicyKey
	// Without an admission policy, the control plane admits nobody. So a stack must not be able to delete it either.
	for _, action := range []string{"s3:PutObject", "s3:DeleteObject"} {
		reach, _, err := g.Reaches(iampolicy.Call{Action: action, Resource: object, Context: map[string][]string{
			"aws:ResourceAccount": {x.account}, "aws:PrincipalAccount": {x.account}, "aws:SecureTransport": {"true"},
		}})
		if err == nil && reach == iampolicy.Allowed {
			x.addCheck(executionRole, finding.Warning,
				role+" is allowed "+action+" on "+object+", so a stack that is deployed under it can change the admission policy",
				"Deny the role changes to the state bucket. ", diag.Slipway("bootstrap"), " and ", diag.Slipway("onboard").Option("--trust", x.account),
				" do that for their roles.")
			return
		}
	}
}

// unboundedIAM warns if an execution role in the control plane's account can grant permissions to an identity that has no permissions
// boundary. A stack could use such an identity to bypass the role's Deny statements.
func (x *checkRun) unboundedIAM(role string, g iampolicy.Grants) {
	if x.planeBucket == "" {
		return
	}
	var open []string
	for _, action := range []string{
		"iam:CreateRole", "iam:PutRolePolicy", "iam:AttachRolePolicy", "iam:DeleteRolePolicy", "iam:CreateUser", "iam:PutUserPolicy", "iam:AttachUserPolicy",
	} {
		reach, _, err := g.Reaches(iampolicy.Call{Action: action, Context: map[string][]string{"iam:PermissionsBoundary": nil}})
		if err == nil && reach != iampolicy.Denied {
			open = append(open, action)
		}
	}
	if len(open) > 0 {
		x.addCheck(executionRole, finding.Warning, role+" is allowed "+strings.Join(open, ", ")+" without a permissions boundary on the target, so a stack "+
			"that is deployed under it can get around the control plane's protection",
			"Allow these actions only under the condition iam:PermissionsBoundary, or deploy your stacks to other accounts. docs/control-plane/security.md explains why.")
	}
}

// withoutKeyGuard removes one statement from an execution role's policies: the Deny that protects the control plane's own KMS key. That
// statement is irrelevant to users' stacks. If it were kept, its condition would make the permission check inconclusive for every KMS key
// that a stack uses.
func withoutKeyGuard(g iampolicy.Grants) iampolicy.Grants {
	g.Policies = collections.Map(g.Policies, func(d iampolicy.Document) iampolicy.Document {
		d.Statement = slices.DeleteFunc(slices.Clone(d.Statement), func(s iampolicy.Statement) bool { return s.Sid == bootstrap.GuardSid+"Key" })
		return d
	})
	return g
}
