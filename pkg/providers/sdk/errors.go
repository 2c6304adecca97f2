package sdk

import (
	"errors"
	"strings"

	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/providers/internal/apierror"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// Errors classifies a service's own error codes. It takes precedence over the codes that all services share.
type Errors map[string]provider.Kind

// Codes builds Errors from a space-separated list of codes for each kind.
func Codes(kinds map[provider.Kind]string) Errors { return apierror.Codes(kinds) }

// wrap classifies err for the engine, unless the provider has already done so.
func (e Errors) wrap(err error) *provider.Error {
	if done, ok := errors.AsType[*provider.Error](err); ok {
		return done
	}
	return apierror.Classify(err, e)
}

// NotFound returns the error for a Read whose response does not contain the resource.
func NotFound(what, id string) error {
	return &provider.Error{Kind: provider.KindNotFound, Code: "NotFound", Message: "there is no " + what + " " + id}
}

// Invalid returns the error for properties that can't be sent. The message must not quote a property's value.
func Invalid(message string) error {
	return &provider.Error{Kind: provider.KindInvalid, Code: "InvalidProperties", Message: message}
}

// HandOver returns the error that delegates an update to Cloud Control. Return it before changing anything.
func HandOver(message string) error {
	return &provider.Error{Kind: provider.KindImmutable, Code: provider.CodeHandOver, Message: message}
}

// Says reports whether a service's error message contains the given words. Use it for errors that have no code of their own.
func Says(err error, words string) bool {
	apiErr, ok := errors.AsType[smithy.APIError](err)
	return ok && strings.Contains(apiErr.ErrorMessage(), words)
}

// Of converts an SDK error to a *provider.Error. It returns nil if err is nil.
func (e Errors) Of(err error) error {
	if err == nil {
		return nil
	}
	return e.wrap(err)
}

// Unless returns nil if err has the given kind, and err otherwise. A typical use is to ignore KindNotFound in a delete.
func (e Errors) Unless(err error, kind provider.Kind) error {
	if e.IsKind(err, kind) {
		return nil
	}
	return err
}

// IsKind reports whether err has the given kind, according to e and the codes that all services share.
func (e Errors) IsKind(err error, kind provider.Kind) bool {
	return err != nil && e.wrap(err).Kind == kind
}
