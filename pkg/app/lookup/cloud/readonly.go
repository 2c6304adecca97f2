package cloud

import (
	"context"
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/accounts/readonlyrole"
	"github.com/slipway-cdk/slipway/pkg/app/lookup"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
)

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
	session, err := l.readOnly.Assume(ctx, account, cfg.Region)
	if absent, ok := errors.AsType[*readonlyrole.UnavailableError](err); ok {
		return nil, &noRoleError{denied: denied, absent: absent}
	}
	if err != nil {
		return nil, fmt.Errorf("%w, and then %w", denied, err)
	}
	return perform(ctx, &environment{cfg: session.Config, account: account, role: session.ARN}, q, f)
}

// noRoleError reports that a lookup was denied, and that the read-only role can't be assumed either.
type noRoleError struct {
	denied error
	absent *readonlyrole.UnavailableError
}

// Error implements error.
func (e *noRoleError) Error() string { return e.denied.Error() + ", and " + e.absent.Error() }

// Next returns advice on how to fix the error.
func (e *noRoleError) Next() string {
	return "Ask an administrator of account " + e.absent.Account + " to run `" + e.absent.Command + "` there. " +
		"Or use credentials that allow the lookup (--profile), or copy a cdk.context.json that has the value."
}

// Unwrap returns the first denial.
func (e *noRoleError) Unwrap() error { return e.denied }
