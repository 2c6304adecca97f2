package accounts

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/slipway-cdk/slipway/pkg/accounts/grants"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy/attached"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// MissingPermissions checks the required permissions against the policies and the permissions boundary of the role that deploys the stack
// in ctx.
func (f facts) MissingPermissions(ctx context.Context, needs []plan.Need) diag.Diagnostics {
	at := acting.Of(ctx).Stack
	name, role, err := f.deployingRole(ctx, at)
	var missing diag.Diagnostics
	if err == nil {
		session := grants.Session{Role: acting.Of(ctx).Role.ARN, Account: at.Account, Region: at.Region}
		missing, err = grants.Missing(role.Grants, session, name, at.Name, needs)
	}
	if err == nil {
		return missing
	}
	d := diag.Diagnostic{Severity: diag.Warning, Code: "permissions_unchecked", Summary: "the permissions for the deploy were not checked", Detail: err.Error()}
	if strings.HasPrefix(awscall.Code(err), "AccessDenied") {
		d.Next = "Allow the role iam:GetRole, ListRolePolicies, GetRolePolicy and ListAttachedRolePolicies on itself, and iam:GetPolicy and GetPolicyVersion on its policies."
	}
	return diag.Diagnostics{d}
}

// deployingRole fetches the IAM role that deploys a stack from the IAM API. It calls IAM with that role's own credentials. With --direct,
// if that call fails and the stack is in the user's account, it tries again with the user's credentials.
func (f facts) deployingRole(ctx context.Context, at addrs.StackRef) (name string, role attached.Role, _ error) {
	cfg := f.aws.Config(at.Account, at.Region)
	if name = physical.Last(acting.Of(ctx).Role.ARN); name == "" {
		identity, err := sts.NewFromConfig(cfg).GetCallerIdentity(ctx, &sts.GetCallerIdentityInput{})
		if err != nil {
			return "", role, err
		}
		_, session, assumed := strings.Cut(aws.ToString(identity.Arn), ":assumed-role/")
		if !assumed {
			return "", role, fmt.Errorf("%s is not a role; --role-arn names one", aws.ToString(identity.Arn))
		}
		name, _, _ = strings.Cut(session, "/")
	}
	role, err := attached.ReadRole(ctx, iam.NewFromConfig(cfg), name)
	if cmp.Or(err, role.Unread) != nil && f.aws.Direct && at.Account == f.aws.Own {
		role, err = attached.ReadRole(ctx, iam.NewFromConfig(f.aws.Base), name)
	}
	return name, role, cmp.Or(err, role.Unread)
}
