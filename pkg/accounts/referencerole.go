package accounts

import (
	"context"
	"encoding/json"
	"errors"
	"net/url"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/arn"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/cdktrust"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// AssumeRole checks whether the credentials that deploy a stack may assume a role that the stack's template names. If they may not, the
// result "denied" has the reason.
func (f facts) AssumeRole(ctx context.Context, account, role, region string) (denied string, err error) {
	_, err = f.configForRole(ctx, account, role, region)
	if why, ok := errors.AsType[notAssumed](err); ok {
		return string(why), nil
	}
	return "", err
}

// notAssumed is an error that says why the credentials that deploy a stack may not assume a role that the stack's template names.
type notAssumed string

func (e notAssumed) Error() string { return string(e) }

// configForRole assumes a role that a stack's template names, and returns an AWS configuration for that role. It calls STS with the
// credentials that deploy the stack. On a control plane, those credentials must come from the stack's execution role, and not from the
// Lambda function's own role. Otherwise anyone who can upload an assembly could pick any role that trusts the Lambda function.
func (f facts) configForRole(ctx context.Context, account, role, region string) (aws.Config, error) {
	acting := acting.Of(ctx)
	if role == "" {
		return f.aws.Config(account, region), nil
	}
	if !f.aws.Direct && acting.Role.ARN == "" {
		return aws.Config{}, notAssumed("only an execution role can assume " + role + ", and the control plane's policy gives the stack none")
	}
	cfg, err := f.assume(ctx, acting, account, role, region)
	if isDenied(err) && acting.Role.SourceIdentity != "" && strings.Contains(err.Error(), "sts:SetSourceIdentity") {
		// A session passes its source identity on, which the next role must allow
		// (https://docs.aws.amazon.com/IAM/latest/UserGuide/id_credentials_temp_control-access_monitor.html). A role that allows only
		// sts:AssumeRole is assumed from a session without one. CloudTrail still names the run, which is in the names of both sessions.
		acting.Role.SourceIdentity = ""
		cfg, err = f.assume(ctx, acting, account, role, region)
	}
	if !isDenied(err) {
		return cfg, err
	}
	if f.aws.Direct {
		own, trusted, err := f.inPlaceOf(ctx, account, role, region)
		if trusted || awscall.Temporary(err) || awscall.Unanswered(err) {
			return own, err
		}
	}
	return cfg, notAssumed("role " + role + " can't be assumed: access is denied")
}

// assume assumes a role with the credentials that acting has in an account.
func (f facts) assume(ctx context.Context, acting acting.Acting, account, role, region string) (aws.Config, error) {
	cfg := f.aws.configAs(acting, account, region)
	cfg.Credentials = aws.NewCredentialsCache(stscreds.NewAssumeRoleProvider(sts.NewFromConfig(cfg), role, func(o *stscreds.AssumeRoleOptions) {
		o.RoleSessionName = "slipway-" + acting.RunID
	}))
	_, err := cfg.Credentials.Retrieve(ctx)
	return cfg, err
}

// inPlaceOf returns the user's own credentials for the account of a role, and whether that role trusts the CDK's execution role of the
// context's stack. Only CloudFormation can act as that role. With --direct, these credentials read the output instead, so the producer may
// be in CloudFormation or in another state bucket.
func (f facts) inPlaceOf(ctx context.Context, account, role, region string) (_ aws.Config, trusted bool, _ error) {
	of, err := arn.Parse(role)
	if err != nil {
		return aws.Config{}, false, err
	}
	actor := acting.Of(ctx)
	actor.Role = acting.Role{}
	cfg := f.aws.configAs(actor, of.AccountID, region)
	out, err := iam.NewFromConfig(cfg).GetRole(ctx, &iam.GetRoleInput{RoleName: new(physical.Last(role))})
	if err != nil || out.Role == nil {
		return cfg, false, err
	}
	text, err := url.PathUnescape(aws.ToString(out.Role.AssumeRolePolicyDocument))
	if err != nil {
		return cfg, false, err
	}
	var policy any
	if err := json.Unmarshal([]byte(text), &policy); err != nil {
		return cfg, false, err
	}
	return cfg, cdktrust.Trusts(policy, account, actor.Stack.Region), nil
}

// configAs is like Config, but its requests are made on behalf of acting, whatever their context says.
func (a *Accounts) configAs(actor acting.Acting, account, region string) aws.Config {
	cfg := a.Config(account, region)
	cfg.Credentials = aws.CredentialsProviderFunc(func(ctx context.Context) (aws.Credentials, error) {
		return a.credentials(acting.With(ctx, actor), account)
	})
	return cfg
}
