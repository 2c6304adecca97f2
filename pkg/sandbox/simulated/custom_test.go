package simulated_test

import (
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/sandbox/simulated"
)

// Closing the channel Request.Release makes the provider's call return early, but the custom resource's handler keeps running. Any later
// poll finds the handler's response.
func TestAHandlerKeepsRunningWhenItsStepIsReleased(t *testing.T) {
	clk := clocktest.NewFake(time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC))
	_, client := serve(t, sandbox.Options{Speed: 1, Clock: clk})
	custom := &simulated.Custom{Client: client}
	released := make(chan struct{})
	close(released)
	req := provider.Request{
		Account: account, Region: region, Stack: "App", LogicalID: "Thing", Type: "Custom::Thing", Token: "one", Attempt: 1,
		Properties: map[string]any{"ServiceToken": "arn:aws:lambda:us-east-1:123456789012:function:outside"}, Release: released,
	}
	progress, err := custom.Create(t.Context(), req)
	if err != nil || progress.Done || progress.Handle == nil || progress.RetryAfter <= 0 {
		t.Fatalf("released at once: %+v, %v", progress, err)
	}
	progress, err = custom.Poll(t.Context(), req, *progress.Handle)
	if err != nil || progress.Done || progress.Handle == nil {
		t.Fatalf("while the handler is at work: %+v, %v", progress, err)
	}
	clk.Advance(20 * time.Second)
	first, err := custom.Poll(t.Context(), req, *progress.Handle)
	if err != nil || !first.Done || first.PhysicalID == "" {
		t.Fatalf("when it has answered: %+v, %v", first, err)
	}
	req.Release = nil
	again, err := custom.Create(t.Context(), req)
	if err != nil || !again.Done || again.PhysicalID != first.PhysicalID {
		t.Errorf("the same request again: %+v, %v", again, err)
	}
}

func TestACustomResourceCanGetAnotherTypeName(t *testing.T) {
	_, client := serve(t, sandbox.Options{})
	custom := &simulated.Custom{Client: client}
	req := provider.Request{
		Account: account, Region: region, Stack: "App", LogicalID: "Thing", Type: "Custom::Thing", Token: "one",
		Properties: map[string]any{"ServiceToken": "arn:aws:lambda:us-east-1:123456789012:function:outside"},
	}
	created, err := custom.Create(t.Context(), req)
	if err != nil {
		t.Fatal(err)
	}
	req.Type = "Custom::Other"
	req.Token = "two"
	req.PhysicalID = created.PhysicalID
	if updated, err := custom.Update(t.Context(), req); err != nil || !updated.Done || updated.PhysicalID != created.PhysicalID {
		t.Errorf("Update = %+v, %v, want it done with the ID %s", updated, err, created.PhysicalID)
	}
}
