package cloud

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
)

// NotFoundError reports that a lookup matched nothing.
type NotFoundError struct{ What string }

// Error implements error.
func (e *NotFoundError) Error() string { return "there is no " + e.What }

// Next returns advice on how to fix the error.
func (e *NotFoundError) Next() string {
	return "Check the lookup in the app, and the account and region of its stack, or create the missing resource."
}

// AmbiguousError reports that a lookup matched more than one resource.
type AmbiguousError struct {
	What  string
	Count int
	// More is true if the search stopped early, so there may be more than Count matches.
	More bool
}

// Error implements error.
func (e *AmbiguousError) Error() string {
	least := ""
	if e.More {
		least = "at least "
	}
	return fmt.Sprintf("%s%d match where one is wanted: %s", least, e.Count, e.What)
}

// Next returns advice on how to fix the error.
func (e *AmbiguousError) Next() string { return "Narrow the lookup so that only one matches." }

// DeniedError reports that AWS denied access.
type DeniedError struct {
	// Action is the IAM action that is needed.
	Action string
	Code   string // the AWS error code, such as "UnauthorizedOperation" or "AccessDeniedException"
	Err    error
}

// Error implements error. It omits the message from AWS, because EC2's message contains an encoded document.
func (e *DeniedError) Error() string { return fmt.Sprintf("%s is not allowed (%s)", e.Action, e.Code) }

// Next returns advice on how to fix the error.
func (e *DeniedError) Next() string {
	return "Allow " + e.Action + " for the lookup, use other credentials (--profile), or copy a cdk.context.json that has the value."
}

// Unwrap returns the SDK's error.
func (e *DeniedError) Unwrap() error { return e.Err }

// CredentialsError reports that no credentials are available.
type CredentialsError struct {
	// Instance is true if no credentials are configured and the fallback to an EC2 instance role failed.
	Instance bool
	Err      error
}

// Error implements error.
func (e *CredentialsError) Error() string {
	switch {
	case e.Instance:
		return "no AWS credentials are configured here, and this machine has no instance role that gives any"
	case e.Err == nil:
		return "no AWS credentials are configured here"
	}
	return "no valid AWS credentials could be loaded: " + e.Err.Error()
}

// Next returns advice on how to fix the error.
func (e *CredentialsError) Next() string {
	return "Configure AWS credentials (`aws sts get-caller-identity` must work; --profile names others), or copy a cdk.context.json that has the value."
}

// Unwrap returns the cause.
func (e *CredentialsError) Unwrap() error { return e.Err }

// AccountError reports that a lookup is for one account (Account), the credentials belong to another (Own), and the app specifies no lookup
// role to assume.
type AccountError struct{ Account, Own string }

// Error implements error.
func (e *AccountError) Error() string {
	return fmt.Sprintf("the lookup is for account %s, but the AWS credentials here are of account %s and the app names no lookup role", e.Account, e.Own)
}

// Next returns advice on how to fix the error.
func (e *AccountError) Next() string {
	return "Use credentials of account " + e.Account + " (--profile), give the stack's synthesizer a lookupRoleArn, or copy a cdk.context.json that has the value."
}

// RoleError reports that the lookup role can't be assumed and the caller's own credentials can't be used instead.
type RoleError struct {
	Role    string
	Account string // the account of the lookup
	Own     string // the account of the credentials
	Err     error
}

// Error implements error.
func (e *RoleError) Error() string {
	return fmt.Sprintf("lookup role %s, for account %s, can't be assumed with the credentials of account %s (%s)", e.Role, e.Account, e.Own, reason(e.Err))
}

// Next returns advice on how to fix the error.
func (e *RoleError) Next() string {
	if isExpired(e.Err) {
		return "Renew the AWS credentials."
	}
	return "Check that the role exists and trusts account " + e.Own + " (`cdk bootstrap --trust-for-lookup " + e.Own + "` creates the CDK's) and that you are allowed " +
		"sts:AssumeRole on it, use credentials of account " + e.Account + " (--profile), or copy a cdk.context.json that has the value."
}

// Unwrap returns the error from STS.
func (e *RoleError) Unwrap() error { return e.Err }

// wrapCallError wraps the error of an API call. An access denial becomes a *DeniedError that names the IAM action.
func wrapCallError(action string, err error) error {
	if code := awscall.Code(err); isDenial(code) {
		return &DeniedError{Action: action, Code: code, Err: err}
	}
	return fmt.Errorf("calling %s: %w", action, err)
}

// isDenial reports whether an error code means that access is denied. See
// https://docs.aws.amazon.com/IAM/latest/UserGuide/troubleshoot_access-denied.html and, for EC2,
// https://docs.aws.amazon.com/AWSEC2/latest/APIReference/errors-overview.html.
func isDenial(code string) bool {
	return slices.Contains([]string{"AccessDenied", "AccessDeniedException", "UnauthorizedOperation", "NotAuthorized"}, code)
}

// isExpired reports whether err says that the caller's credentials have expired. A lookup normally falls back to those credentials if it
// can't assume the lookup role. With expired credentials it does not, because that would only delay the failure.
func isExpired(err error) bool { return strings.HasPrefix(awscall.Code(err), "ExpiredToken") }

// reason says in a few words why a role could not be assumed.
func reason(err error) string {
	switch c := awscall.Code(err); {
	case isDenial(c):
		return "access is denied, or there is no such role"
	case isExpired(err):
		return "the credentials have expired"
	case c != "":
		return c
	}
	return err.Error()
}
