package awscall

import (
	"errors"
	"net/http"
	"strings"

	smithyhttp "github.com/aws/smithy-go/transport/http"
)

// Temporary reports whether AWS has throttled a request or responded with a server error. The same request can succeed later.
func Temporary(err error) bool {
	status := Status(err)
	return Throttled(err) || status >= http.StatusInternalServerError && status != http.StatusNotImplemented
}

// Rejected reports whether AWS has denied a request or found it invalid, in which case a later retry does not help. It returns false if
// the request got no response, timed out or conflicted with a concurrent request.
func Rejected(err error) bool {
	switch Code(err) {
	case "RequestTimeout", "RequestTimeoutException", "ConditionalRequestConflict", "OperationAborted",
		"TransactionConflictException", "TransactionInProgressException":
		return false
	case "TransactionCanceledException": // DynamoDB lists its reasons for cancelling the transaction in the error message.
		return strings.Contains(err.Error(), "ValidationError")
	case "AccessDenied", "AccessDeniedException":
		return true
	}
	status := Status(err)
	return status >= http.StatusMultipleChoices && status != http.StatusRequestTimeout && status != http.StatusTooManyRequests && !Temporary(err)
}

// Unanswered reports whether a request got no response, for example because the network is down. AWS may have carried it out.
func Unanswered(err error) bool {
	_, ok := errors.AsType[*smithyhttp.RequestSendError](err)
	return ok
}

// Final reports whether an error says itself that the request must not be repeated. The SDK's retryer looks for the same method.
func Final(err error) bool {
	var says interface{ RetryableError() bool }
	return errors.As(err, &says) && !says.RetryableError()
}
