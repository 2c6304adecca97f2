//go:build emulators

package endtoend

import (
	"context"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	iamtypes "github.com/aws/aws-sdk-go-v2/service/iam/types"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	install "github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

// createRole creates a role without permissions, which the account's administrator can assume. It returns the role's ARN.
func createRole(t *testing.T, cfg aws.Config, account, name string) string {
	t.Helper()
	trust := `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"sts:AssumeRole","Principal":{"AWS":"arn:aws:iam::` + account + `:root"}}]}`
	out, err := iam.NewFromConfig(cfg).CreateRole(t.Context(), &iam.CreateRoleInput{RoleName: &name, AssumeRolePolicyDocument: &trust})
	if err != nil {
		t.Fatal(err)
	}
	return aws.ToString(out.Role.Arn)
}

// callerPolicyARN returns the ARN of the caller policy that a control plane's stack has created.
func callerPolicyARN(t *testing.T, cfg aws.Config, plane string) string {
	t.Helper()
	pages := iam.NewListPoliciesPaginator(iam.NewFromConfig(cfg), &iam.ListPoliciesInput{Scope: iamtypes.PolicyScopeTypeLocal})
	for pages.HasMorePages() {
		page, err := pages.NextPage(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for _, p := range page.Policies {
			if strings.HasPrefix(aws.ToString(p.PolicyName), install.StackName(plane)+"-CallerPolicy-") {
				return aws.ToString(p.Arn)
			}
		}
	}
	t.Fatalf("the control plane %s has no caller policy", plane)
	return ""
}

// callerRole creates a role that has only the caller policy, and returns its ARN.
func (w *world) callerRole() string {
	w.Helper()
	name := "caller-" + randomHex(4)
	role := createRole(w.T, w.cfg, account, name)
	policy := callerPolicyARN(w.T, w.cfg, w.prefix)
	if _, err := iam.NewFromConfig(w.cfg).AttachRolePolicy(w.Context(), &iam.AttachRolePolicyInput{RoleName: &name, PolicyArn: &policy}); err != nil {
		w.Fatal(err)
	}
	w.Cleanup(func() { w.deleteRole(name) })
	return role
}

// deleteRole deletes a role with its policies. It can be called after the test has ended.
func (w *world) deleteRole(name string) {
	w.Helper()
	ctx := context.WithoutCancel(w.Context())
	roles := iam.NewFromConfig(w.cfg)
	must := func(_ any, err error) {
		w.Helper()
		if err != nil {
			w.Fatalf("deleting role %s: %v", name, err)
		}
	}
	attached, err := roles.ListAttachedRolePolicies(ctx, &iam.ListAttachedRolePoliciesInput{RoleName: &name})
	must(attached, err)
	for _, p := range attached.AttachedPolicies {
		must(roles.DetachRolePolicy(ctx, &iam.DetachRolePolicyInput{RoleName: &name, PolicyArn: p.PolicyArn}))
	}
	inline, err := roles.ListRolePolicies(ctx, &iam.ListRolePoliciesInput{RoleName: &name})
	must(inline, err)
	for _, p := range inline.PolicyNames {
		must(roles.DeleteRolePolicy(ctx, &iam.DeleteRolePolicyInput{RoleName: &name, PolicyName: &p}))
	}
	must(roles.DeleteRole(ctx, &iam.DeleteRoleInput{RoleName: &name}))
}

// uploader returns a client of S3 for a session of a role, and the prefix of that session's uploads. The bridge checks its requests.
func (w *world) uploader(role, session string) (client *sdk.Client, prefix string) {
	w.Helper()
	cfg := w.cfg.Copy()
	cfg.BaseEndpoint = new(requireEnv(w.T, bridgeVariable))
	cfg.Credentials = aws.NewCredentialsCache(stscreds.NewAssumeRoleProvider(sts.NewFromConfig(cfg), role, func(o *stscreds.AssumeRoleOptions) {
		o.RoleSessionName = session
	}))
	who, err := sts.NewFromConfig(cfg).GetCallerIdentity(w.Context(), &sts.GetCallerIdentityInput{})
	if err != nil {
		w.Fatal(err)
	}
	return s3store.NewClient(cfg, ""), layout.UploadsPrefix + aws.ToString(who.UserId) + "/"
}

// The control plane learns who has sent a request from the place of its upload, so nobody else may write there.
func TestACallerCanUseOnlyItsOwnUploads(t *testing.T) {
	w := newWorld(t)
	bucket := &w.descriptor.UploadsBucket
	team := w.callerRole()
	ann, prefix := w.uploader(team, "ann")
	colleague, _ := w.uploader(team, "bob")
	namesake, _ := w.uploader(w.callerRole(), "ann")
	key := prefix + "app.zip"
	for _, c := range []struct {
		name, key string
		client    *sdk.Client
		code      string
	}{
		{"a caller uses its own prefix", key, ann, ""},
		{"another session of its role can't", key, colleague, "AccessDenied"},
		{"another role with the same session name can't", key, namesake, "AccessDenied"},
		{"a caller can't use an inbox", descriptor.InboxPrefix + "web/app.zip", ann, "AccessDenied"},
	} {
		_, put := c.client.PutObject(t.Context(), &sdk.PutObjectInput{Bucket: bucket, Key: &c.key, Body: strings.NewReader(c.name)})
		object, get := c.client.GetObject(t.Context(), &sdk.GetObjectInput{Bucket: bucket, Key: &c.key})
		if get == nil {
			object.Body.Close()
		}
		for operation, err := range map[string]error{"PutObject": put, "GetObject": get} {
			if (err == nil) != (c.code == "") || awscall.Code(err) != c.code {
				t.Errorf("%s: %s returns %v, want the error code %q", c.name, operation, err, c.code)
			}
		}
	}
}
