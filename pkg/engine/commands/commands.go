// Package commands has the state commands, which work on the state of stacks without deploying a template. They lie above package run,
// which knows them only as run.Commands.
//
// Package statecmd has `slipway state`, `drift`, `scrub` and the commands for past events. The packages imports, refactoring and migration
// change which stack owns a resource, and share package draft. Each command runs as a task of pkg/engine/internal/task, and has its input
// and its report in pkg/engine/tasks.
package commands

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/commands/imports"
	"github.com/slipway-cdk/slipway/pkg/engine/commands/migration"
	"github.com/slipway-cdk/slipway/pkg/engine/commands/refactoring"
	"github.com/slipway-cdk/slipway/pkg/engine/commands/statecmd"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// kinds lists the state commands.
var kinds = map[runlog.Command]task.Kind{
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
	tasks.Import:        creating(task.WaitingForMacros(imports.Import)),
	tasks.Orphan:        {Turn: imports.Orphan},
	tasks.Migrate:       {Turn: migration.FromCloudFormation, Creates: true},
	tasks.Export:        task.WaitingForMacros(migration.ToCloudFormation),
	tasks.Refactor:      creating(task.WaitingForMacros(refactoring.Refactor)),
	tasks.History:       {Turn: statecmd.History, ReadOnly: true},
}

func creating(kind task.Kind) task.Kind {
	kind.Creates = true
	return kind
}

// Names returns the state commands, sorted. Options.Task has the input of such a command.
func Names() []runlog.Command { return slices.Sorted(maps.Keys(kinds)) }

// All gives an engine the state commands, and the parts of them that a deploy uses.
type All struct{}

var _ run.Commands = All{}

// Kind implements run.Commands.
func (All) Kind(command runlog.Command) task.Kind { return kinds[command] }

// FindDueMoves implements run.Commands.
func (All) FindDueMoves(ctx context.Context, states stackstate.Bucket, req request.Request) (planner.DueMoves, error) {
	return refactoring.FindDue(ctx, states, req)
}

// Move implements run.Commands.
func (All) Move(ctx context.Context, s *task.Session, due []tasks.Move) (planner.MovePlan, error) {
	return refactoring.ForDeploy(ctx, s, due)
}

// ImportEntry implements run.Commands.
func (All) ImportEntry(ctx context.Context, p planner.Planner, in planner.Import) (*state.Resource, error) {
	return imports.EntryForDeploy(ctx, p, in)
}
