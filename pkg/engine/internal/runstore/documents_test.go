package runstore

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
)

type needy struct{}

func (*needy) Missing() string { return "wave" }

func TestADocumentThatLacksAFieldIsRefused(t *testing.T) {
	if err := Decode("k", []byte(`{"version":1}`), &needy{}); !format.IsRefused(err) {
		t.Error(err)
	}
}

// Releases up to 0.11.0 stored oldClient in the request of a command line without a protocol.
func TestARequestWithAFieldThatIsNoLongerUsedIsRead(t *testing.T) {
	var req request.Request
	stored := `{"version": 1, "runId": "20261129T213124236Z-9d519276", "command": "deploy", "oldClient": true, "stacks": [], "caller": "ann"}`
	if err := Decode("request.json", []byte(stored), &req); err != nil {
		t.Fatal(err)
	}

	if req.Caller != "ann" {
		t.Errorf("the caller is %q, want ann", req.Caller)
	}
}
