package executionrole

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/arn"
	"github.com/aws/aws-sdk-go-v2/service/iam"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/accounts/statebucket"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

const (
	// NamePrefix is followed by the control plane's name in the default name of an onboarded account's role.
	NamePrefix = "slipway-execution-"
	// PlaneSid is the Sid of the statement with which that role trusts a control plane.
	PlaneSid = "ControlPlane"

	// readTimeout bounds ServedBy, because a network may have no route to IAM.
	readTimeout = 5 * time.Second
)

// Served says that the state of an account's stacks is with a control plane in another account.
type Served struct{ Account, PlaneAccount string }

// ServedBy reads the trust policy of the execution role for a control plane's name. It returns nil if the account of the credentials has no
// such role, or if that trusts no control plane in another account.
func ServedBy(ctx context.Context, cfg aws.Config, plane string) (*Served, error) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()

	name := NamePrefix + cmp.Or(plane, descriptor.DefaultName)
	out, err := iam.NewFromConfig(cfg).GetRole(ctx, &iam.GetRoleInput{RoleName: &name})
	if awscall.Code(err) == "NoSuchEntity" {
		return nil, nil
	}
	if err != nil || out.Role == nil {
		return nil, err
	}

	role, err := arn.Parse(aws.ToString(out.Role.Arn))
	if err != nil {
		return nil, err
	}
	trust, err := ParsePolicy(out.Role.AssumeRolePolicyDocument)
	for _, s := range trust.Statement {
		for _, pattern := range s.Condition["ArnLike"]["aws:PrincipalArn"] {
			if trusted, err := arn.Parse(pattern); err == nil && s.Sid == PlaneSid && trusted.AccountID != role.AccountID {
				return &Served{Account: role.AccountID, PlaneAccount: trusted.AccountID}, nil
			}
		}
	}
	return nil, err
}

// ParsePolicy parses a policy as IAM returns it, which is URL-encoded.
func ParsePolicy(text *string) (iampolicy.Document, error) {
	plain, err := url.PathUnescape(aws.ToString(text))
	if err != nil {
		return iampolicy.Document{}, err
	}
	return iampolicy.Parse([]byte(plain))
}

// Diagnostic says why the account must get no state of its own, and what to do instead.
func (s Served) Diagnostic(severity diag.Severity) diag.Diagnostic {
	return diag.Diagnostic{
		Severity: severity, Code: "account_served",
		Summary: "the control plane in account " + s.PlaneAccount + " deploys to account " + s.Account,
		Detail:  "it would not know the stacks in a state bucket of this account, and would create a second copy of each",
		Next:    "Work on these stacks with your credentials for account " + s.PlaneAccount + ", with --account " + s.Account + " and without --direct.",
	}
}

// Explain replaces the reason and the advice of an error about something that a served account must not have.
func (s Served) Explain(missing diag.Diagnostic) diag.Diagnostics {
	missing.Detail = "the control plane in account " + s.PlaneAccount + " deploys to this account, and has the state of its stacks"
	missing = missing.WithNext(s.Diagnostic(diag.Error).NextText())
	return diag.Diagnostics{missing}
}

// Unchecked returns the warning for an error of ServedBy.
func Unchecked(account string, err error) diag.Diagnostic {
	return diag.Diagnostic{
		Severity: diag.Warning, Code: "account_unchecked", Summary: "it is not known whether a control plane deploys to account " + account,
		Detail: err.Error(),
		Next:   "If one does, create no state bucket here, because each stack would get a second copy. Ask the account's administrator, or allow iam:GetRole.",
	}
}

// ExplainMissingBucket returns an error of statebucket.Resolve. It keeps the advice to create a bucket only if the account is known not to
// be served.
func ExplainMissingBucket(ctx context.Context, cfg aws.Config, plane string, err error) error {
	if !errors.Is(err, statebucket.ErrNone) {
		return err
	}

	missing := diag.From(err)[0]
	switch served, unread := ServedBy(ctx, cfg, plane); {
	case served != nil:
		return fmt.Errorf("%w: %w", statebucket.ErrNone, served.Explain(missing))
	case unread != nil:
		missing.Detail += "; it is not known whether a control plane deploys to this account, because its execution role can't be read: " + unread.Error()
		missing = missing.WithNext("Allow iam:GetRole and repeat the command, or ask the account's administrator. If a control plane deploys here, use the ",
			"credentials of its account, without --direct. Only if none does, run ", diag.Slipway("bootstrap").Flags("--direct", "--yes"), ".")
		return fmt.Errorf("%w: %w", statebucket.ErrNone, diag.Diagnostics{missing})
	}
	return err
}
