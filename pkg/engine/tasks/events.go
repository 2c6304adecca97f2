package tasks

import (
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// EventsPrune deletes the events of a stack's old runs.
const EventsPrune runlog.Command = "events-prune"

// PruneInput is the input of EventsPrune. A run keeps its events if it is among the newest Keep runs, or is less than OlderThan seconds
// old.
type PruneInput struct {
	Stack     string `json:"stack"`
	Keep      int    `json:"keep"`
	OlderThan int64  `json:"olderThan,omitempty"`
}

// PruneReport lists the runs whose events are deleted.
type PruneReport struct {
	// Pruned has the IDs of the runs whose events are deleted, newest first. It includes the runs of cdkd, another tool that uses the same
	// state format.
	Pruned []string `json:"pruned"`
	// Kept counts the runs that keep their events.
	Kept int `json:"kept"`
}
