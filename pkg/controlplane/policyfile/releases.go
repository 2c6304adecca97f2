package policyfile

import (
	"strings"
)

// ReleasedCommands returns the commands that release 0.2.0 supports, in the order in which that release's initial admission policy lists
// them.
func ReleasedCommands() []string {
	return strings.Fields(`deploy destroy rollback plan cancel approve drift drift-accept drift-revert events events-prune export import
		migrate orphan refactor scrub state-mv state-pull state-push state-rm`)
}
