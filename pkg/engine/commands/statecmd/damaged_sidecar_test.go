package statecmd_test

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

func withDamagedSidecar(t *testing.T) *versionedWorld {
	w := newVersionedWorld(t)
	_, err := w.bucket.Put(w.Context(), sidecarKey, []byte(`{"version":1,"next":`), objectstore.Condition{})
	w.must(err)
	return w
}

func TestTheVersionsOfAStateAreListedDespiteADamagedSidecar(t *testing.T) {
	w := withDamagedSidecar(t)

	if said := w.versions(5); !strings.Contains(said, "current 2 two") {
		t.Errorf("got %q, want the current version with its run", said)
	}
}

func TestForceRemovesAStateWithADamagedSidecar(t *testing.T) {
	w := withDamagedSidecar(t)
	w.force = true

	var report tasks.EditReport
	said := w.do(tasks.StateRemove, tasks.RemoveInput{Stack: "App"}, false, &report)

	if len(report.Edits) != 3 {
		t.Errorf("got %q and the edits %+v, want those of the stack and its two resources", said, report.Edits)
	}
	for _, key := range []string{stateKey, sidecarKey} {
		if _, err := w.bucket.Get(w.Context(), key); err == nil {
			t.Errorf("%s still exists", key)
		}
	}
}

func TestTheErrorOfADamagedSidecarNamesItsObject(t *testing.T) {
	for name, start := range map[string]func(*versionedWorld) string{
		"state rm": func(w *versionedWorld) string {
			return w.start(tasks.StateRemove, tasks.RemoveInput{Stack: "App"}, false)
		},
		"state restore": func(w *versionedWorld) string {
			return w.start(tasks.StateRestore, tasks.RestoreInput{Stack: "App", Version: "v1"}, false)
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := withDamagedSidecar(t)

			id := start(w)
			w.must(w.carry(id))

			if found := w.header(id).Diagnostics; len(found) != 1 || !strings.Contains(found[0].Next, sidecarKey) {
				t.Errorf("got %+v, want one error that names %s", found, sidecarKey)
			}
		})
	}
}
