// Package apierror converts the error of a call to AWS into a provider.Error. The SDK providers, Cloud Control and custom resources all
// use it, so that an error has the same kind on every route.
package apierror

import (
	"cmp"
	"errors"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// Classify converts the error of a call. own has the kinds of the service's own error codes, and may be nil. The first of these decides
// the kind, which provider.Refined may then correct from the message:
//
//  1. The SDK has not sent the request, because it is invalid.
//  2. The status is 501, whatever the code is. The server does not support the request (RFC 9110, section 15.6.2).
//  3. The code is one of the service's own, or one that all services share.
//  4. The code names a quota. Some services send such a code with the status of throttling or of a server error.
//  5. The status says what has happened.
func Classify(err error, own map[string]provider.Kind) *provider.Error {
	e := &provider.Error{Kind: provider.KindFailed, Call: awscall.Name(err), RequestID: awscall.RequestID(err), RetryAfter: retryAfter(err), Err: err}
	api, coded := errors.AsType[smithy.APIError](err)
	if coded {
		e.Code = api.ErrorCode()
		e.Message = api.ErrorMessage()
	}
	status := awscall.Status(err)
	switch known := KindOf(e.Code, own); {
	case !coded && unsent(err):
		e.Kind = provider.KindInvalid
		e.Code = "InvalidParams"
	case status == http.StatusNotImplemented:
		e.Kind = provider.KindUnsupported
	case known != "":
		e.Kind = known
	case provider.OverQuota(&provider.Error{Code: e.Code}):
	case status == http.StatusTooManyRequests:
		e.Kind = provider.KindThrottled
	case !coded:
		// There is no response that can be read, so the outcome of the call is unknown.
		e.Kind = provider.KindUnavailable
		e.Code = awscall.NoResponse
	case status >= http.StatusInternalServerError:
		e.Kind = provider.KindUnavailable
	case status == http.StatusForbidden:
		e.Kind = provider.KindAccessDenied
	case strings.HasSuffix(e.Code, ".NotFound"): // EC2's not-found codes end in this suffix for all resource types.
		e.Kind = provider.KindNotFound
	}
	return provider.Refined(e)
}

// OfIdempotent is Classify for a request that has an idempotency token. If the call was throttled, the service was unavailable or the
// response was lost, the service has recorded no failure for that token. The error then asks for the same request again.
func OfIdempotent(err error, own map[string]provider.Kind) *provider.Error {
	e := Classify(err, own)
	e.Undecided = e.Kind == provider.KindUnavailable || e.Kind == provider.KindThrottled
	return e
}

// KindOf returns the kind of one of a service's own codes or of a code that all services share. It returns "" for any other code.
func KindOf(code string, own map[string]provider.Kind) provider.Kind {
	return cmp.Or(own[code], common[code])
}

// Codes builds a table from a space-separated list of codes for each kind.
func Codes(kinds map[provider.Kind]string) map[string]provider.Kind {
	all := map[string]provider.Kind{}
	for kind, codes := range kinds {
		for code := range strings.FieldsSeq(codes) {
			if all[code] != "" {
				panic("the code " + code + " has two kinds")
			}
			all[code] = kind
		}
	}
	return all
}

// common has the codes that mean the same wherever they occur.
// https://docs.aws.amazon.com/AWSEC2/latest/APIReference/errors-overview.html
// https://docs.aws.amazon.com/IAM/latest/APIReference/CommonErrors.html and the same page of the other services.
var common = Codes(map[provider.Kind]string{
	provider.KindThrottled: "Throttling ThrottlingException ThrottledException RequestThrottled RequestThrottledException TooManyRequestsException " +
		"TooManyRequests RequestLimitExceeded BandwidthLimitExceeded ProvisionedThroughputExceededException " +
		"TransactionInProgressException PriorRequestNotComplete SlowDown EC2ThrottledException",
	provider.KindUnavailable: "InternalError InternalFailure InternalServerError InternalServerException InternalServiceError " +
		"InternalServiceException ServiceFailure ServiceFailureException ServiceException ServiceUnavailable " +
		"ServiceUnavailableException Unavailable RequestTimeout RequestTimeoutException RequestExpired",
	provider.KindAccessDenied: "AccessDenied AccessDeniedException NotAuthorized AuthorizationError UnauthorizedOperation AuthFailure Blocked " +
		"ExpiredToken ExpiredTokenException InvalidClientTokenId UnrecognizedClientException IncompleteSignature " +
		"SignatureDoesNotMatch InvalidSignatureException MissingAuthenticationToken OptInRequired",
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

func unsent(err error) bool {
	_, invalid := errors.AsType[smithy.InvalidParamsError](err)
	_, malformed := errors.AsType[*smithy.SerializationError](err)
	return invalid || malformed
}

// retryAfter returns the delay from the Retry-After header, which is in seconds, or 0 if there is no such header.
func retryAfter(err error) time.Duration {
	failed, ok := errors.AsType[*smithyhttp.ResponseError](err)
	if !ok || failed.Response == nil {
		return 0
	}
	if n, err := strconv.Atoi(failed.Response.Header.Get("Retry-After")); err == nil && n > 0 {
		return time.Duration(n) * time.Second
	}
	return 0
}
