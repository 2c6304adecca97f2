package awscall

import (
	"errors"
	"net/http"

	"github.com/aws/aws-sdk-go-v2/aws/ratelimit"
	"github.com/aws/smithy-go"
)

// ErrThrottled marks an error as throttling when the error code does not say so. A cancelled DynamoDB transaction is an example.
var ErrThrottled = errors.New("the request was throttled")

// Throttled reports whether a request failed because AWS throttled it, or because the SDK's retry quota ran out. The same request
// can succeed later.
func Throttled(err error) bool {
	if _, spent := errors.AsType[ratelimit.QuotaExceededError](err); spent || errors.Is(err, ErrThrottled) {
		return true
	}
	switch Code(err) {
	case "Throttling", "ThrottlingException", "ThrottledException", "RequestThrottled", "RequestThrottledException", "TooManyRequestsException",
		"ProvisionedThroughputExceededException", "RequestLimitExceeded", "SlowDown", "KMS.ThrottlingException", "ExecutionLimitExceeded":
		return true
	}
	// The response to a HEAD request has no body, so a SlowDown error can be recognized only by its HTTP status.
	var response interface{ HTTPStatusCode() int }
	call, ok := errors.AsType[*smithy.OperationError](err)
	return ok && call.ServiceID == "S3" && errors.As(err, &response) && response.HTTPStatusCode() == http.StatusServiceUnavailable
}
