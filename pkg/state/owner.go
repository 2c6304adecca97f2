package state

import (
	"cmp"
	"strings"
)

// ownerMark separates the caller from the run ID in an owner string.
const ownerMark = ":slipway:"

// Owner returns the owner string of a run's lock, "user@host:slipway:{runID}". cdkd writes "user@host:pid" instead
// (docs/maintainers/state-format.md#lock). The string is unique per run, so any process that reads the lock can identify the run and check whether it
// is still active.
func Owner(caller, runID string) string {
	return cmp.Or(Printable(caller), "unknown") + ownerMark + runID
}

// RunOfOwner extracts the run ID from an owner string. It returns false if Slipway did not write the lock.
func RunOfOwner(owner string) (runID string, ours bool) {
	i := strings.LastIndex(owner, ownerMark)
	if i < 0 || owner[i+len(ownerMark):] == "" {
		return "", false
	}
	return owner[i+len(ownerMark):], true
}
