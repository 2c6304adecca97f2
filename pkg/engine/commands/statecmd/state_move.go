package statecmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// logicalID matches the logical IDs that CloudFormation allows
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/resources-section-structure.html).
var logicalID = lazy.Regexp(`^[A-Za-z0-9]{1,255}$`)

// Move gives a resource another logical ID in its stack. An orphan or a resource that awaits deletion is in use again afterwards.
func Move(ctx context.Context, s *task.Session) error {
	var in tasks.MoveInput
	st, err := open(ctx, s, &in, &in.Stack)
	if err != nil {
		return err
	}
	if err := cmp.Or(st.Damage, st.RequireDeployed(), st.RequireIdle(ctx)); err != nil {
		return err
	}
	rec := st.Working.Record
	unused := st.Working.Unused(in.From)
	r := rec.Resources[in.From]
	if len(unused) == 1 {
		r = unused[0].Resource
		st.Working.Release(r)
	}
	switch {
	case len(unused) > 1:
		return st.Refusal("ambiguous_resource", in.From, "several unused resources had the logical ID "+in.From,
			"Name one by its physical ID, which ", diag.Slipway("diff"), " shows.")
	case r == nil:
		return requireResources(st, in.From)
	case !logicalID().MatchString(in.To):
		return st.Refusal("invalid_move", in.From, fmt.Sprintf("%q is not a valid logical ID", in.To), "A logical ID has up to 255 letters and digits.")
	case rec.Resources[in.To] != nil || slices.ContainsFunc(rec.Orphans, func(o state.Orphan) bool { return o.LogicalID == in.To }):
		return st.Refusal("resource_exists", in.To, "the state has "+in.To+" already", "Choose another logical ID, or move that resource away first.")
	case workingstate.IsNested(r):
		return st.Refusal("stack_is_nested", in.From, "a nested stack can't be renamed, because its name contains its logical ID",
			"Keep the logical ID in the app, with overrideLogicalId.")
	}
	if len(unused) == 1 {
		rec.Resources[in.To] = r
		st.Working.Changed = true
	} else {
		st.Working.Rename(in.From, in.To)
	}
	edit := tasks.Edit{
		Action: tasks.Moved, Stack: st.Name, Account: st.Account, LogicalID: in.From, Type: r.ResourceType, PhysicalID: r.PhysicalID, To: in.To,
	}
	st.EmitMove(edit, moves.Resource{Stack: st.Name, LogicalID: in.From}, moves.Resource{Stack: st.Name, LogicalID: in.To})
	s.Report = tasks.EditReport{Edits: []tasks.Edit{edit}}
	if len(unused) == 1 {
		return nil
	}
	return s.RecordMoves(ctx, []task.Moved{{
		Place: st.StackRef, Entry: r, Earlier: []moves.Address{moves.Resource{Stack: st.Name, LogicalID: in.From}.Address()},
		To: moves.Resource{Stack: st.Name, LogicalID: in.To, Type: r.ResourceType},
	}})
}

// requireResources returns an error for each logical ID that the state does not have.
func requireResources(st *task.Stack, ids ...string) error {
	var unknown diag.Diagnostics
	for _, id := range ids {
		if st.Working.Record.Resources[id] == nil {
			unknown = append(unknown, st.Refusal("resource_not_found", id, fmt.Sprintf("the state has no resource %q", id),
				diag.Slipway("state browse").On(st.StackRef).With("resources"), " lists them.")...)
		}
	}
	return unknown.Err()
}

// recordEdit fills in an edit of a resource and emits its event. If r is nil, the edit is about the state itself and has no event.
func recordEdit(st *task.Stack, id string, r *state.Resource, e tasks.Edit) tasks.Edit {
	e.Stack = st.Name
	e.Account = st.Account
	e.LogicalID = id
	if r == nil {
		return e
	}
	e.Type = r.ResourceType
	e.PhysicalID = r.PhysicalID
	st.Emit(runlog.Event{Type: runlog.OpDone, LogicalID: id, ResourceType: e.Type, PhysicalID: e.PhysicalID, Action: e.Action, Message: e.Detail()})
	return e
}
