package run_test

import (
	"context"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestARejectedCreateStaysOpenWhileAnEarlierInvocationMaySucceed(t *testing.T) {
	for _, kind := range []provider.Kind{provider.KindConflict, provider.KindAccessDenied} {
		w := newWorld(t, kind)
		m := w.submit(order{template: one("A", topic(object{}))})
		m.until(m.atItem("A"))
		requests := 0
		w.cloud.around = func(_ context.Context, _ string, _ provider.Request, do try) (provider.Progress, error) {
			requests++
			switch requests {
			case 1:
				must(m.provision(w.process("second"), "A"))(w)
				must(m.provision(w.process("third"), "A"))(w)
			case 2, 3:
				return provider.Progress{}, &provider.Error{Kind: kind}
			}
			return do()
		}
		if _, err := m.provision(w.process("first"), "A"); err == nil {
			w.Error("the overtaken invocation has recorded its result, want a conflict")
		}
		w.succeeded(w.finish(m), recorded("A"))
		equal(w, 1, len(w.cloud.live), "live resources: %v")
	}
}
