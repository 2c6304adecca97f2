package onboarding

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/iam/types"

	"github.com/slipway-cdk/slipway/pkg/accounts/executionrole"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/lib/backoff"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// Role is the execution role of an onboarded account.
type Role struct {
	ARN string
	Trust
	// Policies holds the ARNs of the role's managed policies.
	Policies []string
	// Boundary is the ARN of the role's permissions boundary, or "" if there is none.
	Boundary string
	// Base is the role's inline policy.
	Base iampolicy.Document
	Tags map[string]string
}

// Rule returns a rule for the control plane's admission policy, which says who may deploy which stacks. The rule lets all callers deploy to
// the account with this role. Rule returns nil if the role trusts no control plane.
func (r *Role) Rule(account string) *admission.Rule {
	if r.PlaneAccount == "" {
		return nil
	}
	return &admission.Rule{
		Name: "account " + account, Principals: []string{"*"}, Stacks: []string{"*"}, Accounts: []string{account},
		Commands: []string{"deploy", "destroy", "rollback", "refactor", "drift"},
		Roles:    []admission.Role{{ARN: r.ARN, ExternalID: r.ExternalID, SourceIdentity: r.SourceIdentity}},
	}
}

// existingRole is a role's current configuration, as read from IAM.
type existingRole struct {
	Role
	// ours is true if onboarding created the role. For any other role, only the ARN is read.
	ours        bool
	trustPolicy iampolicy.Document
}

// roleClient reads and changes the IAM role that a Request specifies.
type roleClient struct {
	*iam.Client
	clock     clock.Clock
	partition string
	// name is the role's name without its path.
	name string
}

// addRole adds the step for the execution role to the plan.
func (p *Plan) addRole(ctx context.Context, cfg aws.Config, clk clock.Clock, r Request) error {
	c := roleClient{Client: iam.NewFromConfig(cfg), clock: clk, partition: asset.PartitionOf(r.Regions[0]), name: path.Base(r.RoleName)}
	have, err := c.read(ctx)
	if err != nil {
		return fmt.Errorf("reading role %s in account %s: %w", c.name, r.Account, err)
	}
	step := Step{Action: Keep, Type: "role", Name: c.name}
	switch {
	case r.Destroy && have == nil:
		return nil
	case have != nil && !have.ours:
		return problem("role_conflict", "role "+have.ARN+" was not created by slipway onboard",
			"it does not have the tag "+tagKey+"="+tagValue+", so it is left as it is",
			"Name another role with --role-name, or pass --assets-only to work on the asset storage alone.")
	case have != nil && r.PlaneAccount != "" && have.PlaneAccount != "" && r.PlaneAccount != have.PlaneAccount:
		return problem("role_conflict", "role "+have.ARN+" trusts the control plane of account "+have.PlaneAccount, "--trust names account "+r.PlaneAccount,
			"Each control plane needs its own role. Name it with --role-name.")
	case have != nil && r.RolePath != "" && !strings.HasSuffix(have.ARN, ":role/"+r.RoleName):
		return problem("role_conflict", "role "+have.ARN+" has another path", "IAM can't change the path of a role",
			"Leave out --role-path, or name a new role with --role-name.")
	case r.Destroy:
		step.Action, step.apply = Delete, func(ctx context.Context) error { return c.delete(ctx, have) }
		step.Details = []string{"stacks that were deployed under it stay, but Slipway can no longer change them"}
		p.Steps = append(p.Steps, step)
		return nil
	}
	if p.Role, err = c.wanted(ctx, r, have); err != nil {
		return err
	}
	if have == nil {
		step.Action = Create
		step.apply = func(ctx context.Context) error {
			return c.create(ctx, r.RoleName, executionrole.Description, p.Role.document(c.partition), p.Role)
		}
		step.Details = differences(&Role{}, p.Role)
	} else if step.Details = differences(&have.Role, p.Role); len(step.Details) > 0 {
		step.Action, step.apply = Update, func(ctx context.Context) error { return c.update(ctx, &have.Role, p.Role) }
	}
	if have == nil && p.Role.Boundary == "" {
		step.Details = append(step.Details, "has no permissions boundary")
	}
	p.Steps = append(p.Steps, step)
	return nil
}

func problem(code, summary, detail, next string) error {
	return diag.Diagnostics{{Severity: diag.Error, Code: code, Summary: summary, Detail: detail, Next: next}}
}

func noPolicies() error {
	return problem("invalid_usage", "the policies of the execution role are needed", "they decide which resources stacks may have, and there is no default",
		"Name them with --execution-policy ARN, which may be repeated.")
}

// wanted returns the desired role: the settings of the existing role, if there is one, with the request applied.
func (c roleClient) wanted(ctx context.Context, r Request, have *existingRole) (*Role, error) {
	want := Role{ARN: "arn:" + c.partition + ":iam::" + r.Account + ":role/" + r.RoleName}
	if have != nil {
		want = have.Role
	}
	guard := guardOf(want.Base)
	if r.Local != nil {
		guard = r.Local.Guards()
	}
	want.Base = executionrole.BasePolicy(c.partition, r.Account)
	want.Base.Statement = append(want.Base.Statement, guard...)
	if r.PlaneAccount != "" {
		want.PlaneAccount = r.PlaneAccount
	}
	if r.PlaneAccount != "" || len(r.PlaneRoles) > 0 {
		want.PlaneRoles = r.trustedRoles(want.PlaneRoles)
	}
	want.Tags = collections.Merge(want.Tags, r.Tags)
	// Allow sts:SetSourceIdentity if the role is new, or if nobody has edited its trust policy since onboarding wrote it. An edited
	// trust policy is never replaced, so the permission can't be added to it.
	unedited := have == nil || samePolicy(have.trustPolicy, have.document(c.partition))
	if want.PlaneAccount != "" {
		want.ExternalID = cmp.Or(r.ExternalID, want.ExternalID, rand.Text())
		want.SourceIdentity = want.SourceIdentity || unedited
	}
	if len(r.Principals) > 0 {
		want.Principals = c.principalARNs(r.Principals)
	}
	want.PrincipalsSourceIdentity = len(want.Principals) > 0 && (want.PrincipalsSourceIdentity || unedited)
	if len(r.Policies) > 0 {
		want.Policies = sorted(r.Policies)
	}
	want.Boundary = boundaryAfter(want.Boundary, r.Boundary)
	switch {
	case want.PlaneAccount == "" && (r.ExternalID != "" || len(r.PlaneRoles) > 0):
		return nil, problem("invalid_usage", "the role trusts no control plane", "--external-id and --control-plane-roles apply to a control plane only",
			"Add --trust ACCOUNT.")
	case have != nil && c.sameTrust(want.Trust, have.Trust):
	case !unedited:
		return nil, problem("role_conflict", "the trust policy of role "+have.ARN+" was changed outside Slipway", "replacing it would discard that change",
			"Edit the trust policy in IAM, or remove the role with --destroy and onboard the account again.")
	case want.PlaneAccount == "" && len(want.Principals) == 0:
		return nil, problem("invalid_usage", "no principal could assume the execution role", "it would trust neither a control plane nor a principal",
			"Give --trust with the account of your control plane, or --trust-principal for --direct. --assets-only creates no role.")
	}
	if len(want.Policies) == 0 {
		return nil, noPolicies()
	}
	return &want, c.policiesExist(ctx, append([]string{want.Boundary}, want.Policies...))
}

// boundaryAfter returns the permissions boundary of a role after a request, or "".
func boundaryAfter(have, requested string) string {
	if requested == None {
		return ""
	}
	return cmp.Or(requested, have)
}

func (c roleClient) sameTrust(a, b Trust) bool {
	return samePolicy(a.document(c.partition), b.document(c.partition))
}

// principalARNs converts principals to the form in which IAM returns them: an account ID becomes "arn:aws:iam::ID:root". It drops the value
// "none" and sorts the result.
func (c roleClient) principalARNs(principals []string) []string {
	var arns []string
	for _, p := range principals {
		if accountID().MatchString(p) {
			p = "arn:" + c.partition + ":iam::" + p + ":root"
		}
		if p != None {
			arns = append(arns, p)
		}
	}
	return sorted(arns)
}

// policiesExist detects a mistyped policy ARN before anything is created. If the caller may not read a policy, the policy is assumed to
// exist.
func (c roleClient) policiesExist(ctx context.Context, policies []string) error {
	for _, policy := range policies {
		if policy == "" {
			continue
		}
		if _, err := c.GetPolicy(ctx, &iam.GetPolicyInput{PolicyArn: &policy}); awscall.Code(err) == "NoSuchEntity" {
			return problem("policy_not_found", "policy "+policy+" does not exist", "a role can use only AWS managed policies and policies of its own account",
				"Correct the ARN, or create the policy in this account first.")
		}
	}
	return nil
}

// differences describes how the desired role differs from the existing role, with one line for each change.
func differences(have, want *Role) []string {
	var lines []string
	if !slices.Equal(have.PlaneRoles, want.PlaneRoles) {
		lines = append(lines, "trusts the control plane's roles in account "+want.PlaneAccount+": "+strings.Join(want.PlaneRoles, ", "))
	}
	if have.ExternalID != want.ExternalID {
		lines = append(lines, "requires a new external ID from the control plane")
	}
	if want.SourceIdentity && !have.SourceIdentity {
		lines = append(lines, "lets the control plane set the source identity of its sessions")
	}
	if want.PrincipalsSourceIdentity && !have.PrincipalsSourceIdentity && len(have.Principals) > 0 {
		lines = append(lines, "accepts the source identity of the principals that it trusts")
	}
	lines = append(lines, listChanges(have.Principals, want.Principals, "trusts ", "no longer trusts ")...)
	lines = append(lines, listChanges(have.Policies, want.Policies, "gets policy ", "loses policy ")...)
	lines = append(lines, guardrailChanges(have, want)...)
	if !samePolicy(have.Base, want.Base) {
		lines = append(lines, "gets the inline policy "+executionrole.InlinePolicyName+": publish files and images, call Cloud Control")
	}
	if guard := guardOf(want.Base); !samePolicy(iampolicy.New(guardOf(have.Base)...), iampolicy.New(guard...)) {
		lines = append(lines, "is denied changes to the control plane and its state bucket")
	}
	return lines
}

// listChanges returns a line for each item that is added to a list or removed from it.
func listChanges(have, want []string, added, removed string) (lines []string) {
	for _, one := range without(want, have) {
		lines = append(lines, added+one)
	}
	for _, one := range without(have, want) {
		lines = append(lines, removed+one)
	}
	return lines
}

// guardrailChanges describes the changes of a role's permissions boundary and tags.
func guardrailChanges(have, want *Role) []string {
	lines := listChanges(without([]string{have.Boundary}, []string{""}), without([]string{want.Boundary}, []string{""}), "gets permissions boundary ", "loses permissions boundary ")
	for _, tag := range newTags(have.Tags, want.Tags) {
		lines = append(lines, "gets the tag "+*tag.Key+"="+*tag.Value)
	}
	return lines
}

// newTags returns the desired tags that the role lacks or has with a different value.
func newTags(have, want map[string]string) (tags []types.Tag) {
	for _, key := range slices.Sorted(maps.Keys(want)) {
		if value, ok := have[key]; !ok || value != want[key] {
			tags = append(tags, types.Tag{Key: &key, Value: new(want[key])})
		}
	}
	return tags
}

func without(list, others []string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(one string) bool { return slices.Contains(others, one) })
}

// read returns the role, or nil if it does not exist.
func (c roleClient) read(ctx context.Context) (*existingRole, error) {
	got, err := c.GetRole(ctx, &iam.GetRoleInput{RoleName: &c.name})
	if awscall.Code(err) == "NoSuchEntity" {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	have := &existingRole{Role: Role{ARN: aws.ToString(got.Role.Arn)}}
	have.Tags = map[string]string{}
	for _, tag := range got.Role.Tags {
		have.Tags[aws.ToString(tag.Key)] = aws.ToString(tag.Value)
	}
	have.ours = have.Tags[tagKey] == tagValue
	if !have.ours {
		return have, nil
	}
	if have.trustPolicy, err = executionrole.ParsePolicy(got.Role.AssumeRolePolicyDocument); err != nil {
		return nil, fmt.Errorf("its trust policy: %w", err)
	}
	have.Trust = trustOf(have.trustPolicy)
	if b := got.Role.PermissionsBoundary; b != nil {
		have.Boundary = aws.ToString(b.PermissionsBoundaryArn)
	}
	pages := iam.NewListAttachedRolePoliciesPaginator(c, &iam.ListAttachedRolePoliciesInput{RoleName: &c.name})
	attached, err := awscall.All(ctx, pages, func(page *iam.ListAttachedRolePoliciesOutput) []types.AttachedPolicy { return page.AttachedPolicies })
	if err != nil {
		return nil, err
	}
	for _, policy := range attached {
		have.Policies = append(have.Policies, aws.ToString(policy.PolicyArn))
	}
	inline, err := c.GetRolePolicy(ctx, &iam.GetRolePolicyInput{RoleName: &c.name, PolicyName: aws.String(executionrole.InlinePolicyName)})
	if awscall.Code(err) == "NoSuchEntity" {
		return have, nil
	}
	if err == nil {
		have.Base, err = executionrole.ParsePolicy(inline.PolicyDocument)
	}
	return have, err
}

// create creates the role with its boundary and its tag in one request, so it never exists without them.
func (c roleClient) create(ctx context.Context, nameWithPath, description string, trustPolicy iampolicy.Document, want *Role) error {
	trust, err := trustPolicy.JSON()
	if err != nil {
		return err
	}
	in := &iam.CreateRoleInput{
		RoleName: &c.name, Path: aws.String("/" + strings.TrimSuffix(nameWithPath, c.name)), AssumeRolePolicyDocument: aws.String(string(trust)),
		Description: &description,
		Tags:        newTags(nil, ownTags(want.Tags)),
	}
	if want.Boundary != "" {
		in.PermissionsBoundary = &want.Boundary
	}
	err = newRoleRetries.Retry(ctx, c.clock, isUnknownPrincipal, func() error {
		_, err := c.CreateRole(ctx, in)
		return err
	})
	if err != nil {
		return err
	}
	// IAM is eventually consistent, and may not find the new role for some seconds
	// (https://docs.aws.amazon.com/IAM/latest/UserGuide/troubleshoot.html#troubleshoot_general_eventual-consistency).
	notFound := func(err error) bool { return awscall.Code(err) == "NoSuchEntity" }
	return newRoleRetries.Retry(ctx, c.clock, notFound, func() error { return c.updatePolicies(ctx, &Role{}, want) })
}

// newRoleRetries applies while IAM does not yet find a newly created role. The pauses add up to about half a minute.
var newRoleRetries = backoff.Policy{First: time.Second, Attempts: 6}

// isUnknownPrincipal reports whether IAM has rejected a trust policy for a principal that it does not know, perhaps because it is new.
// Our trust policies are otherwise well formed.
func isUnknownPrincipal(err error) bool { return awscall.Code(err) == "MalformedPolicyDocument" }

// update updates the role. It sets a new permissions boundary before all other changes, and removes an old boundary after them. An
// interruption therefore never leaves the policies without their boundary.
func (c roleClient) update(ctx context.Context, have, want *Role) error {
	if want.Boundary != have.Boundary && want.Boundary != "" {
		if _, err := c.PutRolePermissionsBoundary(ctx, &iam.PutRolePermissionsBoundaryInput{RoleName: &c.name, PermissionsBoundary: &want.Boundary}); err != nil {
			return err
		}
	}
	if tags := newTags(have.Tags, want.Tags); len(tags) > 0 {
		if _, err := c.TagRole(ctx, &iam.TagRoleInput{RoleName: &c.name, Tags: tags}); err != nil {
			return err
		}
	}
	if err := c.updatePolicies(ctx, have, want); err != nil {
		return err
	}
	if !c.sameTrust(have.Trust, want.Trust) {
		if err := c.putTrust(ctx, want.document(c.partition)); err != nil {
			return err
		}
	}
	if want.Boundary != have.Boundary && want.Boundary == "" {
		_, err := c.DeleteRolePermissionsBoundary(ctx, &iam.DeleteRolePermissionsBoundaryInput{RoleName: &c.name})
		return err
	}
	return nil
}

func (c roleClient) putTrust(ctx context.Context, policy iampolicy.Document) error {
	text, err := policy.JSON()
	if err == nil {
		_, err = c.UpdateAssumeRolePolicy(ctx, &iam.UpdateAssumeRolePolicyInput{RoleName: &c.name, PolicyDocument: aws.String(string(text))})
	}
	return err
}

func (c roleClient) updatePolicies(ctx context.Context, have, want *Role) error {
	if !samePolicy(have.Base, want.Base) {
		base, err := want.Base.JSON()
		if err == nil {
			_, err = c.PutRolePolicy(ctx, &iam.PutRolePolicyInput{RoleName: &c.name, PolicyName: aws.String(executionrole.InlinePolicyName), PolicyDocument: aws.String(string(base))})
		}
		if err != nil {
			return err
		}
	}
	for _, policy := range without(want.Policies, have.Policies) {
		if _, err := c.AttachRolePolicy(ctx, &iam.AttachRolePolicyInput{RoleName: &c.name, PolicyArn: &policy}); err != nil {
			return err
		}
	}
	return c.detach(ctx, without(have.Policies, want.Policies))
}

func (c roleClient) detach(ctx context.Context, policies []string) error {
	for _, policy := range policies {
		if _, err := c.DetachRolePolicy(ctx, &iam.DetachRolePolicyInput{RoleName: &c.name, PolicyArn: &policy}); err != nil {
			return err
		}
	}
	return nil
}

// delete deletes the role. IAM requires the role's policies to be removed first.
func (c roleClient) delete(ctx context.Context, have *existingRole) error {
	if err := c.detach(ctx, have.Policies); err != nil {
		return err
	}
	pages := iam.NewListRolePoliciesPaginator(c, &iam.ListRolePoliciesInput{RoleName: &c.name})
	inline, err := awscall.All(ctx, pages, func(page *iam.ListRolePoliciesOutput) []string { return page.PolicyNames })
	if err != nil {
		return err
	}
	for _, policy := range inline {
		if _, err := c.DeleteRolePolicy(ctx, &iam.DeleteRolePolicyInput{RoleName: &c.name, PolicyName: &policy}); err != nil {
			return err
		}
	}
	_, err = c.DeleteRole(ctx, &iam.DeleteRoleInput{RoleName: &c.name})
	return err
}
