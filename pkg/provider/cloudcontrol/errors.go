package cloudcontrol

import (
	"errors"
	"net/http"

	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol/types"
	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/provider"
)

// HandlerKind classifies the handler error code of a failed operation ("CREATE", "UPDATE" or "DELETE"). It returns KindFailed for an
// unknown code.
//
// ResourceConflict means that the resource can't be changed at the moment. In a delete, the cause is that something still uses the
// resource. In a create or an update, the cause is a concurrent operation, so the error is temporary.
func HandlerKind(operation, code string) provider.Kind {
	if code == string(types.HandlerErrorCodeResourceConflict) && operation != string(types.OperationDelete) {
		return provider.KindConflict
	}
	if k, ok := handlerKinds[types.HandlerErrorCode(code)]; ok {
		return k
	}
	return provider.KindFailed
}

// APIKind classifies an exception of the Cloud Control API itself. It returns KindFailed for an unknown code.
func APIKind(code string) provider.Kind {
	if k, ok := apiKinds[code]; ok {
		return k
	}
	return provider.KindFailed
}

// handlerKinds gives the error kind for each error code that a resource type's handler can report for a failed request.
// https://docs.aws.amazon.com/cloudformation-cli/latest/userguide/resource-type-test-contract-errors.html
var handlerKinds = map[types.HandlerErrorCode]provider.Kind{
	types.HandlerErrorCodeNotUpdatable:                 provider.KindImmutable,
	types.HandlerErrorCodeInvalidRequest:               provider.KindInvalid,
	types.HandlerErrorCodeAccessDenied:                 provider.KindAccessDenied,
	types.HandlerErrorCodeUnauthorizedTaggingOperation: provider.KindAccessDenied,
	types.HandlerErrorCodeInvalidCredentials:           provider.KindAccessDenied,
	types.HandlerErrorCodeAlreadyExists:                provider.KindAlreadyExists,
	types.HandlerErrorCodeNotFound:                     provider.KindNotFound,
	types.HandlerErrorCodeResourceConflict:             provider.KindDependencyViolation,
	types.HandlerErrorCodeThrottling:                   provider.KindThrottled,
	types.HandlerErrorCodeServiceLimitExceeded:         provider.KindFailed,
	types.HandlerErrorCodeNotStabilized:                provider.KindTimeout,
	types.HandlerErrorCodeGeneralServiceException:      provider.KindFailed,
	types.HandlerErrorCodeServiceInternalError:         provider.KindUnavailable,
	types.HandlerErrorCodeServiceTimeout:               provider.KindUnavailable,
	types.HandlerErrorCodeNetworkFailure:               provider.KindUnavailable,
	types.HandlerErrorCodeInternalFailure:              provider.KindUnavailable,
}

// apiKinds gives the error kind for each exception of the Cloud Control API, and for the exceptions that all AWS services share.
// https://docs.aws.amazon.com/cloudcontrolapi/latest/APIReference/API_CreateResource.html#API_CreateResource_Errors
// https://docs.aws.amazon.com/cloudcontrolapi/latest/APIReference/CommonErrors.html
//
// An unknown request token is not KindNotFound, because it does not mean that the resource is missing.
var apiKinds = map[string]provider.Kind{
	"AlreadyExistsException":          provider.KindAlreadyExists,
	"ClientTokenConflictException":    provider.KindTokenConflict,
	"ConcurrentModificationException": provider.KindConflict,
	"ConcurrentOperationException":    provider.KindConflict,
	"GeneralServiceException":         provider.KindFailed,
	"HandlerFailureException":         provider.KindFailed,
	"HandlerInternalFailureException": provider.KindUnavailable,
	"InvalidCredentialsException":     provider.KindAccessDenied,
	"InvalidRequestException":         provider.KindInvalid,
	"NetworkFailureException":         provider.KindUnavailable,
	"NotStabilizedException":          provider.KindTimeout,
	"NotUpdatableException":           provider.KindImmutable,
	"PrivateTypeException":            provider.KindUnsupported,
	"RequestTokenNotFoundException":   provider.KindFailed,
	"ResourceConflictException":       provider.KindDependencyViolation,
	"ResourceNotFoundException":       provider.KindNotFound,
	"ServiceInternalErrorException":   provider.KindUnavailable,
	"ServiceLimitExceededException":   provider.KindFailed,
	"ThrottlingException":             provider.KindThrottled,
	"TypeNotFoundException":           provider.KindUnsupported,
	"UnsupportedActionException":      provider.KindUnsupported,
	"ValidationException":             provider.KindInvalid,

	"AccessDenied":                provider.KindAccessDenied,
	"AccessDeniedException":       provider.KindAccessDenied,
	"ExpiredToken":                provider.KindAccessDenied,
	"ExpiredTokenException":       provider.KindAccessDenied,
	"IncompleteSignature":         provider.KindAccessDenied,
	"InvalidClientTokenId":        provider.KindAccessDenied,
	"InvalidSignatureException":   provider.KindAccessDenied,
	"MissingAuthenticationToken":  provider.KindAccessDenied,
	"NotAuthorized":               provider.KindAccessDenied,
	"OptInRequired":               provider.KindAccessDenied,
	"SignatureDoesNotMatch":       provider.KindAccessDenied,
	"UnrecognizedClientException": provider.KindAccessDenied,
	"RequestLimitExceeded":        provider.KindThrottled,
	"Throttling":                  provider.KindThrottled,
	"TooManyRequestsException":    provider.KindThrottled,
	"InternalFailure":             provider.KindUnavailable,
	"InternalServerError":         provider.KindUnavailable,
	"RequestExpired":              provider.KindUnavailable,
	"RequestTimeout":              provider.KindUnavailable,
	"ServiceUnavailable":          provider.KindUnavailable,
	"ServiceUnavailableException": provider.KindUnavailable,
	"SerializationException":      provider.KindInvalid,
	"ValidationError":             provider.KindInvalid,
	"InvalidAction":               provider.KindUnsupported,
	"UnknownOperationException":   provider.KindUnsupported,
}

// wrap classifies an error of the API call itself, as opposed to an error of the resource's handler. It sets Undecided (the outcome is
// unknown) if the call was throttled, the service was unavailable or the response was lost. In those cases, Cloud Control has recorded no
// failure for the client token, and a request with that token may be in progress.
func wrap(err error) error {
	e := classified(err)
	e.Undecided = e.Kind == provider.KindUnavailable || e.Kind == provider.KindThrottled
	return e
}

// classified converts an error from Cloud Control to a provider.Error. The error code determines its kind, or else the HTTP status does. If
// the error has neither, the connection failed or timed out, and the kind is KindUnavailable.
func classified(err error) *provider.Error {
	e := &provider.Error{Kind: provider.KindUnavailable, Err: err}
	if api, ok := errors.AsType[smithy.APIError](err); ok {
		e.Code = api.ErrorCode()
		e.Message = api.ErrorMessage()
		e.Kind = APIKind(e.Code)
	}
	var rid interface{ ServiceRequestID() string }
	if errors.As(err, &rid) {
		e.RequestID = rid.ServiceRequestID()
	}
	if _, known := apiKinds[e.Code]; known {
		return provider.Refined(e)
	}
	var response interface{ HTTPStatusCode() int }
	if errors.As(err, &response) {
		switch status := response.HTTPStatusCode(); {
		case status == http.StatusTooManyRequests:
			e.Kind = provider.KindThrottled
		case status >= http.StatusInternalServerError:
			e.Kind = provider.KindUnavailable
		}
	}
	if _, ok := errors.AsType[smithy.InvalidParamsError](err); ok {
		e.Kind = provider.KindInvalid
		e.Code = "InvalidParams"
	}
	return provider.Refined(e)
}
