package layout

import "strings"

// OwnerMark separates the caller from the run ID in the owner of a lock.
const OwnerMark = ":slipway:"

// RunOfOwner extracts the run ID from the owner of a lock. It returns false if Slipway did not write the lock.
func RunOfOwner(owner string) (runID string, ours bool) {
	i := strings.LastIndex(owner, OwnerMark)
	if i < 0 || owner[i+len(OwnerMark):] == "" {
		return "", false
	}
	return owner[i+len(OwnerMark):], true
}
