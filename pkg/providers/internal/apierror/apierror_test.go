package apierror

import (
	"errors"
	"net/http"
	"testing"
	"time"

	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func response(status int, cause error) error {
	raw := &http.Response{StatusCode: status, Header: http.Header{"Retry-After": {"7"}}}
	return &smithy.OperationError{ServiceID: "Lambda", OperationName: "CreateFunction", Err: &awshttp.ResponseError{
		RequestID: "request-1", ResponseError: &smithyhttp.ResponseError{Response: &smithyhttp.Response{Response: raw}, Err: cause},
	}}
}

func coded(status int, code, message string) error {
	return response(status, &smithy.GenericAPIError{Code: code, Message: message})
}

func TestAnErrorIsClassifiedByItsCodeAndThenByItsStatus(t *testing.T) {
	own := map[string]provider.Kind{"Busy": provider.KindConflict}
	for _, c := range []struct {
		name    string
		err     error
		want    provider.Kind
		unknown bool
	}{
		{"a service that the server lacks", coded(501, "InternalFailure", ""), provider.KindUnsupported, false},
		{"the same without a code", response(501, errors.New("no JSON")), provider.KindUnsupported, false},
		{"a server error", coded(500, "InternalFailure", ""), provider.KindUnavailable, true},
		{"a server error with a new code", coded(503, "New", ""), provider.KindUnavailable, true},
		{"the service's own code", coded(500, "Busy", ""), provider.KindConflict, false},
		{"throttling with a new code", coded(429, "New", ""), provider.KindThrottled, true},
		{"a quota with the status of throttling", coded(429, "LimitExceededException", ""), provider.KindFailed, false},
		{"a quota with the status of a server error", coded(502, "ENILimitReachedException", ""), provider.KindFailed, false},
		{"a rate with the code of a quota", coded(400, "LimitExceededException", "Rate exceeded"), provider.KindThrottled, true},
		{"a denial with a new code", coded(403, "New", ""), provider.KindAccessDenied, false},
		{"a page of a proxy", response(403, errors.New("no JSON")), provider.KindUnavailable, true},
		{"a new code", coded(400, "New", ""), provider.KindFailed, false},
	} {
		e := OfIdempotent(c.err, own)
		if e.Kind != c.want || e.Undecided != c.unknown {
			t.Errorf("%s: got %s and an unknown outcome: %t, want %s and %t", c.name, e.Kind, e.Undecided, c.want, c.unknown)
		}
		if e.Call != "Lambda CreateFunction" || e.RequestID != "request-1" || e.RetryAfter != 7*time.Second || !errors.Is(e, c.err) {
			t.Errorf("%s: got %+v, want the call, the request ID, the delay and the cause", c.name, *e)
		}
	}
}
