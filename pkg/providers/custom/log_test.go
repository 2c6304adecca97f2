package custom

import (
	"errors"
	"strings"
	"testing"

	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestADenialInTheLogMakesAFailureWorthARetry(t *testing.T) {
	for log, want := range map[string]bool{
		"ClientError: An error occurred (AccessDenied) when calling the PutObject operation: hunter2": true,
		"User: hunter2 is not authorized to perform: sqs:SendMessage":                                 true,
		`{"ignoreErrorCodesMatching": "AccessDenied"} KeyError: hunter2`:                              false,
		"": false,
	} {
		h := newHandlers(func(h *handlers, e event) (string, bool) {
			h.respond(e, object{"Status": "FAILED", "Reason": "See the details in CloudWatch Log Stream"})
			return "null", false
		})
		h.log = log
		_, err := runStep(t, h, request("one", nil), create)
		failure, failed := errors.AsType[*provider.Error](err)
		if !failed || provider.MayPass(failure) != want || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: got %v, want an error without the log that may pass: %t", log, err, want)
		}
	}
}

func TestADeleteIsSkippedIfTheHandlerHasLostItsRole(t *testing.T) {
	cause := &smithy.GenericAPIError{Code: "AccessDeniedException", Message: "The role defined for the function cannot be assumed by Lambda."}
	if progress, err := unlessDeleted(request("one", nil), provider.Progress{}, wrap(cause)); err != nil || progress.Skipped == "" {
		t.Errorf("got %+v, %v; want a skipped delete", progress, err)
	}
}
