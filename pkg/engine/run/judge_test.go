package run_test

import (
	"context"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAPolicyIsEvaluatedAgainWhenValuesAreKnown(t *testing.T) {
	w := newWorld(t)
	a := chain()
	a.options = request.Options{Policies: []plan.Policy{{Name: "p"}}}
	w.failed(w.finish(w.submitApp(a)), says("policies can't be evaluated here"), calls())
	w.engine.Judge = func(_ context.Context, _ []plan.Policy, _ plan.StackView, properties map[string]map[string]any) diag.Diagnostics {
		if _, known := properties["B"]["KmsMasterKeyId"].(string); known {
			return diag.Diagnostics{{Summary: "not this key"}}
		}
		return nil
	}
	if h := w.finish(w.submitApp(a)); h.Result != runlog.ResultFailed || w.record("One") == nil || w.record("Two") != nil {
		t.Errorf("the result is %s, want a failure after One is deployed and before Two: %s", h.Result, w.story(h.RunID))
	}
}
