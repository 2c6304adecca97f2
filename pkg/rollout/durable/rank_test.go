package durable

import (
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

func TestRolloutsAreOrderedByTheirArrivalAndNotByTheirClocks(t *testing.T) {
	runInVirtualTime(t, func(w *world) {
		var last *spec.Order
		for _, offset := range []time.Duration{0, 365 * 24 * time.Hour, 0, -time.Hour, -time.Hour} {
			o := *w.order
			o.CreatedAt = time.Now().Add(offset)
			o.ID = spec.NewID(o.CreatedAt)
			w.must(w.engine.Begin(t.Context(), &o, spec.Secrets{}))
			ids, err := w.engine.log().IDs(t.Context())
			w.must(err)
			if last != nil && o.Rank() <= last.Rank() || ids[0] != o.ID {
				t.Errorf("a rollout whose clock is off by %s has the rank %s, and the newest in the list is %s", offset, o.Rank(), ids[0])
			}
			last = &o
		}
	})
}
