// Package awscall has helpers for callers of the AWS SDK: it classifies errors and reads paginated responses.
package awscall

import (
	"context"
	"errors"

	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

// Code returns the AWS error code of a failed call, or "" if there is no code or there was no response.
func Code(err error) string {
	if api, ok := errors.AsType[smithy.APIError](err); ok {
		return api.ErrorCode()
	}
	return ""
}

// Denied reports whether a policy has denied a call.
func Denied(err error) bool {
	code := Code(err)
	return code == "AccessDenied" || code == "AccessDeniedException"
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
