package custom

import (
	"strings"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/apierror"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// kinds classifies the codes with which Lambda and SNS reject a request before it reaches the handler.
// https://docs.aws.amazon.com/lambda/latest/api/API_Invoke.html#API_Invoke_Errors
// https://docs.aws.amazon.com/sns/latest/api/API_Publish.html#API_Publish_Errors
var kinds = apierror.Codes(map[provider.Kind]string{
	provider.KindAccessDenied: "AuthorizationErrorException KMSAccessDeniedException KMSAccessDenied",
	provider.KindThrottled:    "KMSThrottling KMSThrottlingException",
	provider.KindConflict:     strings.Join(awscall.NotReadyCodes(), " "),
	provider.KindUnavailable:  "InternalErrorException",
	provider.KindInvalid:      "RequestTooLargeException InvalidRequestContentException",
	// Lambda sends these with the status 502, although the function's configuration is wrong.
	provider.KindFailed: "KMSDisabledException KMSInvalidStateException KMSNotFoundException InvalidRuntimeException InvalidZipFileException " +
		"InvalidSubnetIDException InvalidSecurityGroupIDException",
})

// wrap classifies an error from Lambda or SNS. After an unknown outcome, the request is delivered again with the same RequestId, so the
// handler may receive it twice.
func wrap(err error) *provider.Error { return apierror.OfIdempotent(err, kinds) }
