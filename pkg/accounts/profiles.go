package accounts

import (
	"context"
	"fmt"
	"sync"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/smithy-go"
)

// Profile is a named profile in the user's AWS configuration that supplies the credentials for one account. The profile is loaded when
// that account is first used. A Profile is safe for concurrent use.
type Profile struct {
	Name string
	// Load reads the profile's configuration.
	Load func(ctx context.Context, name string) (aws.Config, error)

	mu          sync.Mutex
	credentials aws.CredentialsProvider
	account     string
}

// ProfileError reports that a profile has no credentials, or has credentials for the wrong account. Like RoleError, it is a smithy.APIError
// with the code AccessDenied, so that the deploy knows that the AWS request had no effect.
type ProfileError struct {
	Profile string
	// Account is the stack's account. Actual is the profile's account, or "" if the lookup failed with Err.
	Account, Actual string
	Err             error
}

var _ smithy.APIError = (*ProfileError)(nil)

// Error implements error.
func (e *ProfileError) Error() string {
	if e.Err != nil {
		return fmt.Sprintf("profile %s can't be used: %v", e.Profile, e.Err)
	}
	return fmt.Sprintf("profile %s has credentials of account %s", e.Profile, e.Actual)
}

// Next returns advice on how to fix the error.
func (e *ProfileError) Next() string {
	return "`aws sts get-caller-identity --profile " + e.Profile + "` must show account " + e.Account + ". Log in, or correct the profile in cdk.json."
}

// Unwrap returns the cause.
func (e *ProfileError) Unwrap() error { return e.Err }

// ErrorCode implements smithy.APIError.
func (e *ProfileError) ErrorCode() string { return "AccessDenied" }

// ErrorMessage implements smithy.APIError.
func (e *ProfileError) ErrorMessage() string { return e.Error() + ". " + e.Next() }

// ErrorFault implements smithy.APIError.
func (e *ProfileError) ErrorFault() smithy.ErrorFault { return smithy.FaultClient }

// retrieve returns the profile's credentials, after checking that they are for the given account.
func (p *Profile) retrieve(ctx context.Context, account string) (aws.Credentials, error) {
	provider, actual, err := p.identify(ctx)
	switch {
	case ctx.Err() != nil:
		return aws.Credentials{}, ctx.Err()
	case err != nil || actual != account:
		return aws.Credentials{}, &ProfileError{Profile: p.Name, Account: account, Actual: actual, Err: err}
	}
	return provider.Retrieve(ctx)
}

// identify loads the profile and asks STS for its account. Only a success is cached.
func (p *Profile) identify(ctx context.Context) (aws.CredentialsProvider, string, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.credentials == nil {
		cfg, err := p.Load(ctx, p.Name)
		if err != nil {
			return nil, "", err
		}
		out, err := sts.NewFromConfig(cfg).GetCallerIdentity(ctx, &sts.GetCallerIdentityInput{})
		if err != nil {
			return nil, "", err
		}
		p.credentials, p.account = cfg.Credentials, aws.ToString(out.Account)
	}
	return p.credentials, p.account, nil
}
