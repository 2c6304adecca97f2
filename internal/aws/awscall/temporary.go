package awscall

import (
	"net/http"
	"strings"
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
