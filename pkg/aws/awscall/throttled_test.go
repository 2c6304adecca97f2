package awscall

import (
	"errors"
	"fmt"
	"net/http"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws/ratelimit"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

func response(service string, status int, code string) error {
	return fmt.Errorf("reading: %w", &smithy.OperationError{ServiceID: service, Err: &smithyhttp.ResponseError{
		Response: &smithyhttp.Response{Response: &http.Response{StatusCode: status}}, Err: &smithy.GenericAPIError{Code: code},
	}})
}

func TestThrottled(t *testing.T) {
	_, spent := ratelimit.NewTokenRateLimit(0).GetToken(t.Context(), 1)
	for err, want := range map[error]bool{
		response("DynamoDB", 400, "ProvisionedThroughputExceededException"): true,
		response("KMS", 400, "ThrottlingException"):                         true,
		response("STS", 400, "Throttling"):                                  true,
		response("S3", 503, "SlowDown"):                                     true,
		response("S3", 503, "ServiceUnavailable"):                           true,
		fmt.Errorf("failed to get rate limit token, %w", spent):             true,
		fmt.Errorf("writing: %w", ErrThrottled):                             true,
		response("S3", 500, "InternalError"):                                false,
		response("SFN", 503, "ServiceUnavailable"):                          false,
		response("KMS", 400, "LimitExceededException"):                      false,
		errors.New("Throttling"):                                            false,
		nil:                                                                 false,
	} {
		if got := Throttled(err); got != want {
			t.Errorf("Throttled(%v) is %v", err, got)
		}
	}
}

func TestOnlyADenialOrAnInvalidRequestIsRejected(t *testing.T) {
	type verdict struct{ temporary, rejected bool }
	for err, want := range map[error]verdict{
		response("S3", 500, "InternalError"):                      {temporary: true},
		response("KMS", 400, "ThrottlingException"):               {temporary: true},
		response("S3", 403, "AccessDenied"):                       {rejected: true},
		response("S3", 501, "NotImplemented"):                     {rejected: true},
		response("DynamoDB", 400, "ValidationException"):          {rejected: true},
		response("DynamoDB", 400, "TransactionCanceledException"): {},
		response("S3", 400, "RequestTimeout"):                     {},
		errors.New("connection reset"):                            {},
	} {
		if got := (verdict{Temporary(err), Rejected(err)}); got != want {
			t.Errorf("%v: got %+v, want %+v", err, got, want)
		}
	}
}
