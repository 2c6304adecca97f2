package direct

import (
	"errors"
	"net/http"
	"strconv"
	"strings"
	"time"

	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/provider"
)

// Errors classifies a service's own error codes. It takes precedence over the codes that all services share (commonErrors).
type Errors map[string]provider.Kind

// Codes builds Errors from a space-separated list of codes for each kind.
func Codes(kinds map[provider.Kind]string) Errors {
	all := Errors{}
	for kind, codes := range kinds {
		for _, code := range strings.Fields(codes) {
			if all[code] != "" {
				panic("the code " + code + " has two kinds")
			}
			all[code] = kind
		}
	}
	return all
}

// commonErrors are codes that mean the same wherever they occur.
// https://docs.aws.amazon.com/AWSEC2/latest/APIReference/errors-overview.html
// https://docs.aws.amazon.com/IAM/latest/APIReference/CommonErrors.html and the same page of the other services.
var commonErrors = Codes(map[provider.Kind]string{
	provider.KindThrottled: "Throttling ThrottlingException ThrottledException RequestThrottled RequestThrottledException TooManyRequestsException " +
		"TooManyRequests RequestLimitExceeded BandwidthLimitExceeded ProvisionedThroughputExceededException " +
		"TransactionInProgressException PriorRequestNotComplete SlowDown EC2ThrottledException",
	provider.KindUnavailable: "InternalError InternalFailure InternalServerError InternalServerException InternalServiceError " +
		"InternalServiceException ServiceFailure ServiceFailureException ServiceException ServiceUnavailable " +
		"ServiceUnavailableException Unavailable RequestTimeout RequestTimeoutException RequestExpired",
	provider.KindAccessDenied: "AccessDenied AccessDeniedException NotAuthorized AuthorizationError UnauthorizedOperation AuthFailure Blocked " +
		"ExpiredToken ExpiredTokenException InvalidClientTokenId UnrecognizedClientException IncompleteSignature " +
		"SignatureDoesNotMatch OptInRequired",
	provider.KindNotFound:            "ResourceNotFoundException ResourceNotFound NotFoundException NotFound NoSuchEntity",
	provider.KindAlreadyExists:       "AlreadyExistsException ResourceAlreadyExistsException ResourceExistsException EntityAlreadyExists",
	provider.KindDependencyViolation: "DependencyViolation DeleteConflict DeleteConflictException ResourceInUseException ResourceInUse",
	provider.KindConflict: "ConcurrentModification ConcurrentModificationException ConcurrentUpdateException ConcurrentAccessException " +
		"OperationAborted OperationInProgressException",
	provider.KindTokenConflict: "IdempotentParameterMismatch IdempotentParameterMismatchException IdempotencyParameterMismatchException",
	provider.KindInvalid: "ValidationError ValidationException InvalidParameter InvalidParameterException InvalidParameterValue " +
		"InvalidParameterValueException InvalidParameterCombination InvalidInput InvalidRequest InvalidRequestException " +
		"MissingParameter MalformedQueryString MalformedPolicyDocument BadRequestException SerializationException",
	provider.KindUnsupported: "UnsupportedOperation UnsupportedOperationException",
})

// wrap classifies err for the engine by its code or, if the code is unknown, by its HTTP status.
func (e Errors) wrap(err error) *provider.Error {
	if done, ok := errors.AsType[*provider.Error](err); ok {
		return done
	}
	failure := &provider.Error{Kind: provider.KindFailed, Err: err}
	var response *awshttp.ResponseError
	status := 0
	if errors.As(err, &response) {
		status = response.HTTPStatusCode()
		failure.RequestID = response.ServiceRequestID()
		if response.Response != nil {
			failure.RetryAfter = retryAfter(response.Response.Header)
		}
	}
	var api smithy.APIError
	if !errors.As(err, &api) {
		var refused smithy.InvalidParamsError
		var malformed *smithy.SerializationError
		switch {
		case errors.As(err, &refused) || errors.As(err, &malformed):
			failure.Kind = provider.KindInvalid
			failure.Code = "InvalidParams"
		default:
			// There is no response, so the outcome of the call is unknown.
			failure.Kind = provider.KindUnavailable
			failure.Code = "NoAnswer"
		}
		return failure
	}
	failure.Code = api.ErrorCode()
	failure.Message = api.ErrorMessage()
	kind, known := e[failure.Code]
	if !known {
		kind, known = commonErrors[failure.Code]
	}
	switch {
	case known:
		failure.Kind = kind
	case status >= http.StatusInternalServerError && status != http.StatusNotImplemented:
		failure.Kind = provider.KindUnavailable
	case status == http.StatusTooManyRequests:
		failure.Kind = provider.KindThrottled
	case status == http.StatusForbidden:
		failure.Kind = provider.KindAccessDenied
	case strings.HasSuffix(failure.Code, ".NotFound"): // EC2's not-found codes end in this suffix for all resource types.
		failure.Kind = provider.KindNotFound
	}
	return provider.Refined(failure)
}

// retryAfter returns the delay from the Retry-After header, which is in seconds, or 0 if there is no such header.
func retryAfter(h http.Header) time.Duration {
	if n, err := strconv.Atoi(h.Get("Retry-After")); err == nil && n > 0 {
		return time.Duration(n) * time.Second
	}
	return 0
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

// IsKind reports whether err has the given kind, according to e and commonErrors.
func (e Errors) IsKind(err error, kind provider.Kind) bool {
	return err != nil && e.wrap(err).Kind == kind
}
