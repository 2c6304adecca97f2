package state

import (
	"cmp"
	"strings"
)

// ownerMark separates the caller from the run ID in an owner string.
const ownerMark = ":slipway:"

// Owner is the owner string of a run's lock: "user@host:slipway:{runID}", where cdkd writes "user@host:pid"
// (docs/state-format.md#lock). It is unique per run, so a process that finds it knows whose lock it is and whether that run is still
// active.
func Owner(caller, runID string) string {
	return cmp.Or(Printable(caller), "unknown") + ownerMark + runID
}

// RunOfOwner returns the run that an owner string names; ours is false for a lock that Slipway has not
// written.
func RunOfOwner(owner string) (runID string, ours bool) {
	i := strings.LastIndex(owner, ownerMark)
	if i < 0 || owner[i+len(ownerMark):] == "" {
		return "", false
	}
	return owner[i+len(ownerMark):], true
}
