package durable

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// The document has the fields of release 0.2.0, and must not change.
func TestAnOrderWithoutAStartGetsOne(t *testing.T) {
	runInVirtualTime(t, func(w *world) {
		stored := []byte(`{"version": 1, "id": "7", "createdAt": "2026-01-02T03:04:05Z"}`)
		_, err := w.engine.Runs.Objects.Put(w.t.Context(), orderKey("7"), stored, objectstore.Condition{})
		w.must(err)

		o, err := w.engine.Order(w.t.Context(), "7")
		w.must(err)

		if got := o.Version(); got != "7" {
			t.Errorf("the version is %q, want the rollout's ID", got)
		}
		if got, want := o.Rank(), "20260102T030405.000-7"; got != want {
			t.Errorf("the rank is %q, want %q", got, want)
		}
		if _, has := o.Arguments()["first_step"]; has {
			t.Error("the program of that release gets an argument that it does not know")
		}
	})
}
