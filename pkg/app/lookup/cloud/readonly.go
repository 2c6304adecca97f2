package cloud

import (
	"context"
	"errors"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/pkg/app/lookup"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
)

// AssumeFunc assumes the read-only role of an account, and returns the session's configuration for a region and the role's ARN. If the
// caller may not assume that role, the error is an UnavailableRole.
type AssumeFunc func(ctx context.Context, account, region string) (cfg aws.Config, arn string, err error)

// UnavailableRole is the error for a read-only role that is missing, or does not trust the caller.
type UnavailableRole interface {
	error
	// Remedy returns a sentence that says how the caller gets the role.
	Remedy() string
}

// deniedIn returns the account in which a lookup was denied, or "" if it has succeeded or has failed for another reason. in is the
// environment of the lookup, or nil if it had no credentials.
func deniedIn(in *environment, err error) string {
	if role, ok := errors.AsType[*RoleError](err); ok && awscall.Denied(role.Err) {
		return role.Account
	}
	if other, ok := errors.AsType[*AccountError](err); ok {
		return other.Account
	}
	if _, ok := errors.AsType[*DeniedError](err); ok {
		return in.account
	}
	return ""
}

// withReadOnlyRole repeats a lookup that has ended with the error denied, under the read-only role of its account.
func (l *Lookups) withReadOnlyRole(ctx context.Context, q lookup.Query, f lookupFunc, account string, denied error) (any, error) {
	cfg, err := l.access.configFor(ctx, q)
	if err != nil {
		return nil, err
	}

	session, role, err := l.readOnly(ctx, account, cfg.Region)
	if absent, ok := errors.AsType[UnavailableRole](err); ok {
		return nil, &noRoleError{denied: denied, absent: absent}
	}
	if err != nil {
		return nil, fmt.Errorf("%w, and then %w", denied, err)
	}
	return perform(ctx, &environment{cfg: session, account: account, role: role}, q, f)
}

// noRoleError reports that a lookup was denied, and that the read-only role can't be assumed either.
type noRoleError struct {
	denied error
	absent UnavailableRole
}

// Error implements error.
func (e *noRoleError) Error() string { return e.denied.Error() + ", and " + e.absent.Error() }

// Next returns advice on how to fix the error.
func (e *noRoleError) Next() string {
	return e.absent.Remedy() + " Or use credentials that allow the lookup (--profile), or copy a cdk.context.json that has the value."
}

// Unwrap returns the first denial.
func (e *noRoleError) Unwrap() error { return e.denied }
