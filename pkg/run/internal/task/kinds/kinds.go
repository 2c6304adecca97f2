// Package kinds lists the kinds of tasks, a line each. What they are asked and what they report is in internal/tasks.
package kinds

import (
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/internal/tasks"
	"github.com/slipway-cdk/slipway/pkg/run/internal/adoption"
	"github.com/slipway-cdk/slipway/pkg/run/internal/drafting"
	"github.com/slipway-cdk/slipway/pkg/run/internal/drifting"
	"github.com/slipway-cdk/slipway/pkg/run/internal/editing"
	"github.com/slipway-cdk/slipway/pkg/run/internal/handover"
	"github.com/slipway-cdk/slipway/pkg/run/internal/history"
	"github.com/slipway-cdk/slipway/pkg/run/internal/refactoring"
	"github.com/slipway-cdk/slipway/pkg/run/internal/task"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

var all = map[runlog.Command]task.Kind{
	tasks.Drift:         {Turn: drifting.Turn, ReadOnly: true},
	tasks.DriftAccept:   {Turn: drifting.Turn},
	tasks.DriftRevert:   {Turn: drifting.Turn},
	tasks.EventsPrune:   {Turn: editing.Prune},
	tasks.Scrub:         {Turn: editing.Scrub},
	tasks.StatePull:     {Turn: editing.Pull, ReadOnly: true},
	tasks.StatePush:     {Turn: editing.Push, Creates: true},
	tasks.StateVersions: {Turn: editing.Versions, ReadOnly: true},
	tasks.StateRestore:  {Turn: editing.Restore, Creates: true},
	tasks.StateRemove:   {Turn: editing.Remove},
	tasks.StateMove:     {Turn: editing.Move},
	tasks.Import:        creating(drafting.Patient(adoption.Import)),
	tasks.Orphan:        {Turn: adoption.Orphan},
	tasks.Migrate:       {Turn: handover.Migrate, Creates: true},
	tasks.Export:        drafting.Patient(handover.Export),
	tasks.Refactor:      creating(drafting.Patient(refactoring.Refactor)),
	tasks.History:       {Turn: history.Read, ReadOnly: true},
}

func creating(kind task.Kind) task.Kind {
	kind.Creates = true
	return kind
}

// Of returns the kind of task that a command is.
func Of(command runlog.Command) task.Kind { return all[command] }

// Has reports whether a command is a task.
func Has(command runlog.Command) bool { return all[command].Turn != nil }

// Commands are those of all tasks, sorted.
func Commands() []runlog.Command { return slices.Sorted(maps.Keys(all)) }
