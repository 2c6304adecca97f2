package tasks

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// ReadingCommands lists the commands that don't change a stack directly. They only plan, read, or act on another run.
var ReadingCommands = []runlog.Command{runlog.CommandPlan, runlog.CommandCancel, Drift, StatePull, StateVersions, Approve, StateList, StackView, Audit, Doctor}

// Changes reports whether a command can change a stack or its state.
func Changes(command runlog.Command) bool {
	return command != History && !slices.Contains(ReadingCommands, command)
}
