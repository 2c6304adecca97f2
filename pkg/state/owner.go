package state

import (
	"cmp"

	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

// Owner returns the owner string of a run's lock, "user@host:slipway:{runID}". cdkd writes "user@host:pid" instead
// (docs/maintainers/state-format.md#lock). The string is unique per run, so any process that reads the lock can identify the run and check whether it
// is still active.
func Owner(caller, runID string) string {
	return cmp.Or(Printable(caller), "unknown") + layout.OwnerMark + runID
}
