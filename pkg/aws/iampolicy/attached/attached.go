// Package attached reads a role's policies, permissions boundary and trust policy from IAM.
package attached

import (
	"context"
	"errors"
	"fmt"
	"net/url"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/iam/types"

	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
)

// ErrNoRole means that there is no such role.
var ErrNoRole = errors.New("the role does not exist")

// Role has the permissions and the trust policy of an IAM role.
type Role struct {
	iampolicy.Grants
	// Unread says which policies could not be read, and why. If it is set, the role's permissions are unknown, because each of those
	// policies could allow or deny an action.
	Unread error
	Trust  iampolicy.Document
}

// ReadRole reads a role in the client's account. The name must not include the role's path. ReadRole needs iam:GetRole, ListRolePolicies,
// GetRolePolicy and ListAttachedRolePolicies on the role. It also needs GetPolicy and GetPolicyVersion on the role's managed policies.
func ReadRole(ctx context.Context, client *iam.Client, name string) (Role, error) {
	var role Role
	got, err := client.GetRole(ctx, &iam.GetRoleInput{RoleName: &name})
	if _, ok := errors.AsType[*types.NoSuchEntityException](err); ok {
		return role, ErrNoRole
	}
	if err != nil {
		return role, err
	}
	if role.Trust, err = document(got.Role.AssumeRolePolicyDocument); err != nil {
		return role, fmt.Errorf("the trust policy: %w", err)
	}
	add := func(policy string, d iampolicy.Document, err error) {
		if err != nil {
			role.Unread = errors.Join(role.Unread, fmt.Errorf("policy %s: %w", policy, err))
			return
		}
		role.Policies = append(role.Policies, d)
	}
	if b := got.Role.PermissionsBoundary; b != nil {
		boundary, err := Managed(ctx, client, aws.ToString(b.PermissionsBoundaryArn))
		if err != nil {
			role.Unread = fmt.Errorf("permissions boundary %s: %w", aws.ToString(b.PermissionsBoundaryArn), err)
		}
		role.Boundary = &boundary
	}
	for pages := iam.NewListRolePoliciesPaginator(client, &iam.ListRolePoliciesInput{RoleName: &name}); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return role, err
		}
		for _, policy := range page.PolicyNames {
			d, err := inline(ctx, client, name, policy)
			add(policy, d, err)
		}
	}
	for pages := iam.NewListAttachedRolePoliciesPaginator(client, &iam.ListAttachedRolePoliciesInput{RoleName: &name}); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return role, err
		}
		for _, policy := range page.AttachedPolicies {
			d, err := Managed(ctx, client, aws.ToString(policy.PolicyArn))
			add(aws.ToString(policy.PolicyArn), d, err)
		}
	}
	return role, nil
}

func inline(ctx context.Context, client *iam.Client, role, policy string) (iampolicy.Document, error) {
	out, err := client.GetRolePolicy(ctx, &iam.GetRolePolicyInput{RoleName: &role, PolicyName: &policy})
	if err != nil {
		return iampolicy.Document{}, err
	}
	return document(out.PolicyDocument)
}

// Managed reads the default version of a managed policy.
func Managed(ctx context.Context, client *iam.Client, policy string) (iampolicy.Document, error) {
	of, err := client.GetPolicy(ctx, &iam.GetPolicyInput{PolicyArn: &policy})
	if err != nil {
		return iampolicy.Document{}, err
	}
	out, err := client.GetPolicyVersion(ctx, &iam.GetPolicyVersionInput{PolicyArn: &policy, VersionId: of.Policy.DefaultVersionId})
	if err != nil {
		return iampolicy.Document{}, err
	}
	return document(out.PolicyVersion.Document)
}

// document parses a policy document from IAM, which is URL-encoded (RFC 3986).
func document(text *string) (iampolicy.Document, error) {
	plain, err := url.PathUnescape(aws.ToString(text))
	if err != nil {
		return iampolicy.Document{}, err
	}
	return iampolicy.Parse([]byte(plain))
}
