package schedule

import (
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

func TestLateResponsesAreDeletedEvenIfAllRunsAreKept(t *testing.T) {
	clk := clocktest.NewFake(time.Unix(1e9, 0))
	objects := &memory.Objects{Now: clk.Now}
	if _, err := objects.Put(t.Context(), layout.Response.Key("0b1c7f0e-6d0a-5c3e-9f55-0d7d1f6f3a10"), []byte("secret"), objectstore.Condition{}); err != nil {
		t.Fatal(err)
	}
	clk.Advance(48 * time.Hour)
	_, err := Collect(t.Context(), &run.Engine{Objects: objects, Log: &memory.RunLog{}, Clock: clk}, 0)
	if left := objects.Bodies(""); err != nil || len(left) > 0 {
		t.Errorf("Collect returned %v, and left %v", err, left)
	}
}
