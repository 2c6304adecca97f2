package statecmd

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
)

type removal struct {
	*task.Session
	edits []tasks.Edit
}

// Remove removes resources from a stack's state, or removes the whole state. Nested stacks are removed with their parent. An orphan or a
// resource that awaits deletion can also be named by its physical ID.
func Remove(ctx context.Context, s *task.Session) error {
	var in tasks.RemoveInput
	st, err := open(ctx, s, &in, &in.Stack)
	if err != nil {
		return err
	}
	if err := st.RequireDeployed(); err != nil {
		return err
	}
	r := &removal{Session: s}
	if len(in.LogicalIDs) == 0 {
		err = r.stack(ctx, st)
	} else {
		err = r.resources(ctx, st, slices.Compact(slices.Sorted(slices.Values(in.LogicalIDs))))
	}
	if err == nil {
		s.Report = tasks.EditReport{Edits: r.edits}
	}
	return err
}

func (r *removal) stack(ctx context.Context, st *task.Stack) error {
	if !r.Request.Options.Force {
		if i := strings.LastIndexByte(st.Name, '~'); i >= 0 {
			parent := addrs.StackRef{Account: st.Account, Region: st.Region, Name: st.Name[:i]}
			return st.Refusal("stack_is_nested", "", "stack "+st.Name+" is a resource of another one",
				"Run ", addrs.RemoveCommand(parent, st.Name[i+1:]), ", or pass --force.")
		}
		if st.SidecarDamage != nil {
			refusal := diag.From(st.SidecarDamage)
			refusal[0].Next += " To remove the state anyway, pass --force."
			return refusal
		}
		if st.Damage != nil {
			return st.Refusal("state_damaged", "", "the state is damaged, so its resources can't be shown",
				"Repair it with ", diag.Slipway("state pull").On(st.StackRef), " and ",
				diag.Slipway("state push").On(st.StackRef).With("FILE"), ", or pass --force.")
		}
		if st.Working.Protected(false) {
			return st.Refusal("termination_protection", "", "stack "+st.Name+" is protected against termination", "Pass --force to remove its state anyway.")
		}
		if err := st.RequireIdle(ctx); err != nil {
			return err
		}
	}
	return r.family(ctx, st)
}

func (r *removal) resources(ctx context.Context, st *task.Stack, ids []string) error {
	logicalIDs := slices.Clone(ids)
	for _, name := range ids {
		for _, u := range st.Working.Unused(name) {
			// A cleanup that was cancelled leaves a rollback journal. The resource that it waited for must still be removable.
			if !st.Working.CleanupWasRefused(u.LogicalID, u.Resource) {
				logicalIDs = append(logicalIDs, u.LogicalID)
			}
		}
	}
	if err := cmp.Or(st.Damage, st.RequireRemovable(ctx, logicalIDs)); err != nil {
		return err
	}
	ids = slices.DeleteFunc(ids, func(name string) bool {
		unused := st.Working.Unused(name)
		for _, u := range unused {
			r.edits = append(r.edits, recordEdit(st, u.LogicalID, u.Resource, tasks.Edit{Action: tasks.Forgotten}))
			st.Working.Release(u.Resource)
		}
		return len(unused) > 0
	})
	if err := requireResources(st, ids...); err != nil {
		return err
	}
	for _, id := range ids {
		res := st.Working.Record.Resources[id]
		r.edits = append(r.edits, recordEdit(st, id, res, tasks.Edit{Action: tasks.Forgotten}))
		st.Working.Forget(id)
		if !workingstate.IsNested(res) {
			continue
		}
		inner, err := r.Stack(ctx, st.NestedRef(id))
		if err == nil {
			err = r.family(ctx, inner)
		}
		if err != nil {
			return err
		}
	}
	st.LeaveParts(func(string) bool { return false })
	return nil
}

// family removes the state of a stack and of its nested stacks, and lists every resource that is no longer tracked afterwards.
func (r *removal) family(ctx context.Context, outer *task.Stack) error {
	open := r.Stack
	if r.Request.Options.Force {
		open = r.StackEvenIfDamaged
	}
	family, err := task.FamilyOf(ctx, outer, open)
	if err != nil {
		return err
	}
	for _, st := range family {
		rec := st.Working.Record
		if err := requireUnimported(ctx, r.Session, st, slices.Sorted(maps.Keys(rec.Exports())), family); err != nil {
			return err
		}
		forget := func(id string, res *state.Resource) {
			r.edits = append(r.edits, recordEdit(st, id, res, tasks.Edit{Action: tasks.Forgotten}))
		}
		forget("", nil)
		for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
			forget(id, rec.Resources[id])
		}
		for _, o := range rec.Orphans {
			forget(o.LogicalID, o.Resource)
		}
		for _, old := range st.Working.Cleanup {
			forget(old.LogicalID, old.Resource)
		}
		st.Remove = true
	}
	return nil
}

// requireUnimported refuses to remove exports that another stack imports, unless that stack is being removed too.
func requireUnimported(ctx context.Context, s *task.Session, st *task.Stack, exports []string, removed []*task.Stack) error {
	if len(exports) == 0 || s.Request.Options.Force {
		return nil
	}
	importers, _, err := st.Files().FindImporters(ctx, exports)
	for _, i := range importers {
		if !slices.ContainsFunc(removed, func(other *task.Stack) bool { return other.Account == st.Account && other.Name == i.Stack }) {
			return st.Refusal(codes.ExportInUse, "", "stack "+i.Stack+" still imports "+i.ExportName,
				"Deploy that stack without the import first, or pass --force.")
		}
	}
	return err
}
