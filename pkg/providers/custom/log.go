package custom

import (
	"encoding/base64"
	"errors"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// Many handlers report only "See the details in CloudWatch Log Stream", so a denial shows only in their log. Lambda returns the last 4 KB
// of an invocation's log in base64. That text may have secrets, so it is only searched, and never kept.
// https://docs.aws.amazon.com/lambda/latest/api/API_Invoke.html#API_Invoke_ResponseSyntax

// deniedIn reports whether a log has AWS's response to a denied request. The word AccessDenied is not enough, because handlers log their
// event, which may list the errors to ignore.
func deniedIn(tail *string) bool {
	log, err := base64.StdEncoding.DecodeString(aws.ToString(tail))
	if err != nil {
		return false
	}
	text := string(log)
	return strings.Contains(text, "is not authorized to perform") || strings.Contains(text, "An error occurred (AccessDenied") ||
		strings.Contains(text, "An error occurred (403)")
}

// withLog notes in the failure that a handler has reported whether its log shows a denial.
func withLog(err error, tail *string) error {
	if failure, ok := errors.AsType[*provider.Error](err); ok && failure.Code == provider.CodeHandlerFailed {
		failure.DeniedInLog = deniedIn(tail)
	}
	return err
}
