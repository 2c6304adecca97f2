package signin

import (
	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// Error reports that there are no valid credentials. It implements smithy.APIError, so that the deploy engine treats the request as
// rejected by AWS, and therefore as having had no effect.
type Error struct {
	profile string
	expired bool
	cause   string
}

var _ smithy.APIError = (*Error)(nil)

// LoginProblem returns the error as it is shown to the user.
func (e *Error) LoginProblem() diag.Diagnostic {
	d := diag.Diagnostic{
		Severity: diag.Error, Code: "credentials_unavailable", Summary: "your AWS credentials could not be loaded", Detail: e.cause,
		Next: "Log in again, for example with `aws login` or `aws sso login`. `aws sts get-caller-identity` checks the same credentials.",
	}
	if e.expired {
		d.Code = "credentials_expired"
		d.Summary = "your AWS login has ended"
	}
	if e.profile != "" {
		d.Summary += " (profile " + e.profile + ")"
	}
	return d
}

// Error implements error.
func (e *Error) Error() string { return e.LoginProblem().Error() }

// ErrorCode implements smithy.APIError.
func (e *Error) ErrorCode() string { return "ExpiredToken" }

// ErrorMessage implements smithy.APIError.
func (e *Error) ErrorMessage() string { return e.Error() }

// ErrorFault implements smithy.APIError.
func (e *Error) ErrorFault() smithy.ErrorFault { return smithy.FaultClient }
