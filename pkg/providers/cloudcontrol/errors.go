package cloudcontrol

import (
	"cmp"

	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol/types"

	"github.com/slipway-cdk/slipway/pkg/providers/internal/apierror"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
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
	return cmp.Or(apierror.KindOf(code, apiKinds), provider.KindFailed)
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

// apiKinds gives the error kind for each exception of the Cloud Control API.
// https://docs.aws.amazon.com/cloudcontrolapi/latest/APIReference/API_CreateResource.html#API_CreateResource_Errors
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
	"ResourceConflictException":       provider.KindConflict,
	"ResourceNotFoundException":       provider.KindNotFound,
	"ServiceInternalErrorException":   provider.KindUnavailable,
	"ServiceLimitExceededException":   provider.KindFailed,
	"ThrottlingException":             provider.KindThrottled,
	"TypeNotFoundException":           provider.KindUnsupported,
	"UnsupportedActionException":      provider.KindUnsupported,
	"ValidationException":             provider.KindInvalid,
	"InvalidAction":                   provider.KindUnsupported,
	"UnknownOperationException":       provider.KindUnsupported,
}

// wrap classifies an error of the API call itself, as opposed to an error of the resource's handler.
func wrap(err error) error { return apierror.OfIdempotent(err, apiKinds) }

// calls has the API call that begins each operation of a handler.
var calls = map[types.Operation]string{
	types.OperationCreate: "CloudControl CreateResource",
	types.OperationUpdate: "CloudControl UpdateResource",
	types.OperationDelete: "CloudControl DeleteResource",
}

// failedPoll classifies the error of a status request. It says nothing about the resource, so the handler of a create may still be working.
func failedPoll(h handle, err error) error {
	failure := apierror.OfIdempotent(err, apiKinds)
	if h.Operation == string(types.OperationCreate) {
		failure.Unfinished = &provider.Unfinished{Partial: true, Request: h.RequestToken}
	}
	return failure
}
