package run

import (
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/draft"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/imports"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/migration"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/refactoring"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/statecmd"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// taskKinds lists the state commands. Their inputs and reports are in pkg/engine/tasks.
var taskKinds = map[runlog.Command]statecmd.Kind{
	tasks.Drift:         {Turn: statecmd.Drift, ReadOnly: true},
	tasks.DriftAccept:   {Turn: statecmd.Drift},
	tasks.DriftRevert:   {Turn: statecmd.Drift},
	tasks.EventsPrune:   {Turn: statecmd.PruneEvents},
	tasks.Scrub:         {Turn: statecmd.Scrub},
	tasks.StatePull:     {Turn: statecmd.Pull, ReadOnly: true},
	tasks.StatePush:     {Turn: statecmd.Push, Creates: true},
	tasks.StateVersions: {Turn: statecmd.Versions, ReadOnly: true},
	tasks.StateRestore:  {Turn: statecmd.Restore, Creates: true},
	tasks.StateRemove:   {Turn: statecmd.Remove},
	tasks.StateMove:     {Turn: statecmd.Move},
	tasks.Import:        creating(draft.WaitingForMacros(imports.Import)),
	tasks.Orphan:        {Turn: imports.Orphan},
	tasks.Migrate:       {Turn: migration.FromCloudFormation, Creates: true},
	tasks.Export:        draft.WaitingForMacros(migration.ToCloudFormation),
	tasks.Refactor:      creating(draft.WaitingForMacros(refactoring.Refactor)),
	tasks.History:       {Turn: statecmd.History, ReadOnly: true},
}

func creating(kind statecmd.Kind) statecmd.Kind {
	kind.Creates = true
	return kind
}

// isTask reports whether a command is a state command.
func isTask(command runlog.Command) bool { return taskKinds[command].Turn != nil }

// TaskCommands returns the state commands, sorted. Options.Task has the input of such a command.
func TaskCommands() []runlog.Command { return slices.Sorted(maps.Keys(taskKinds)) }
