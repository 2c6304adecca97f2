package tasks

import (
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// EventsPrune deletes the events of a stack's old runs.
const EventsPrune runlog.Command = "events-prune"

// PruneInput spares the newest runs, and those younger than some seconds.
type PruneInput struct {
	Stack     string `json:"stack"`
	Keep      int    `json:"keep"`
	OlderThan int64  `json:"olderThan,omitempty"`
}

// PruneReport says whose events go.
type PruneReport struct {
	// Pruned are the ids of the runs, of Slipway and of cdkd, newest first.
	Pruned []string `json:"pruned"`
	// Kept counts the runs that keep theirs.
	Kept int `json:"kept"`
}
