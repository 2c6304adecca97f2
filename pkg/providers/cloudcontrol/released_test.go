package cloudcontrol

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol/types"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// The test data of release 0.9.0 has no delete that waits for another request, so this test holds its handle.
func TestAnUnsentDeleteOfAReleaseIsSent(t *testing.T) {
	const stored = `{"requestToken":"","operation":"DELETE","unsent":true,"identifier":"url"}`
	s := &scripted{event: event(types.OperationDelete, types.OperationStatusSuccess, "url")}
	req := queue
	req.PhysicalID = "url"

	progress, err := with(s).Poll(t.Context(), req, provider.Handle{Version: 1, Provider: "cloudcontrol", Data: json.RawMessage(stored)})

	if err != nil {
		t.Fatal(err)
	}
	if !slices.Contains(s.calls, "delete url") {
		t.Errorf("the calls are %q, want a delete", s.calls)
	}
	if !progress.Done {
		t.Errorf("the delete is not done: %+v", progress)
	}
}
