// Package awscall has helpers for callers of the AWS SDK: it classifies errors and reads paginated responses.
package awscall

import (
	"context"
	"errors"

	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// Code returns the AWS error code of a failed call, or "" if there is no code or there was no response.
func Code(err error) string {
	if api, ok := errors.AsType[smithy.APIError](err); ok {
		return api.ErrorCode()
	}
	return ""
}

// NoResponse takes the place of the error code of a request that got no response. Its value is stored, and so stays as it was released.
const NoResponse = "NoAnswer"

// Name returns the service and the operation of a failed call, such as "Lambda CreateFunction", or "" if err did not come from a call.
func Name(err error) string {
	if call, ok := errors.AsType[*smithy.OperationError](err); ok && call.OperationName != "" {
		return call.ServiceID + " " + call.OperationName
	}
	return ""
}

// RequestID returns the ID that AWS has given a failed call, or "" if there was no response.
func RequestID(err error) string {
	var response interface{ ServiceRequestID() string }
	if errors.As(err, &response) {
		return response.ServiceRequestID()
	}
	return ""
}

// Denied reports whether a policy has denied a call.
func Denied(err error) bool {
	code := Code(err)
	return code == "AccessDenied" || code == "AccessDeniedException"
}

var deniedAction = lazy.Regexp(`not authorized to perform:? ([\w-]+:\w+)`)

// DeniedAction returns the IAM action that the message of a denial names, or "".
func DeniedAction(message string) string {
	if m := deniedAction().FindStringSubmatch(message); m != nil {
		return m[1]
	}
	return ""
}

var deniedRole = lazy.Regexp(`:assumed-role/([\w+=,.@-]+)/\S* is not authorized`)

// DeniedRole returns the name of the role that the message of a denial names as the caller, or "".
func DeniedRole(message string) string {
	if m := deniedRole().FindStringSubmatch(message); m != nil {
		return m[1]
	}
	return ""
}

type presigningKey struct{}

// Presigning returns a context that tells the credentials provider that the credentials will be used to presign a URL. Such a URL expires
// when its credentials do, so the provider should renew the credentials before it returns them.
func Presigning(ctx context.Context) context.Context {
	return context.WithValue(ctx, presigningKey{}, true)
}

// IsPresigning reports whether ctx came from Presigning, which means that the credentials will be used to presign a URL.
func IsPresigning(ctx context.Context) bool { return ctx.Value(presigningKey{}) != nil }

// Status returns the HTTP status of a failed call, or 0 if there was no response.
func Status(err error) int {
	if response, ok := errors.AsType[*smithyhttp.ResponseError](err); ok {
		return response.HTTPStatusCode()
	}
	return 0
}

// Pages is a paginator of the SDK.
type Pages[Out, O any] interface {
	HasMorePages() bool
	NextPage(context.Context, ...func(*O)) (*Out, error)
}

// All returns the items of all pages.
func All[Out, O, T any](ctx context.Context, pages Pages[Out, O], items func(*Out) []T) ([]T, error) {
	var all []T
	for pages.HasMorePages() {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, err
		}
		all = append(all, items(page)...)
	}
	return all, nil
}
