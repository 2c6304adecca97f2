package statecmd

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// searchedSidecars limits the search for the generation of a version that was copied back by hand.
const searchedSidecars = 200

// restoration is the restore of one version of one stack's state.
type restoration struct {
	*task.Session
	stack *task.Stack
	stackstate.Snapshot
}

// Restore saves an earlier version of a stack's state as the newest, together with its generation of the sidecar. The current state may
// be damaged or deleted.
func Restore(ctx context.Context, s *task.Session) error {
	var in tasks.RestoreInput
	st, err := open(ctx, s, &in, &in.Stack)
	if err != nil {
		return err
	}
	if st.SidecarDamage != nil {
		return st.SidecarDamage
	}
	r := &restoration{Session: s, stack: st}
	if err := r.load(ctx, in.Version); err != nil {
		return err
	}
	if !s.Request.Options.Force {
		if err := r.checkCurrent(ctx); err != nil {
			return err
		}
	}
	if err := r.checkNested(ctx); err != nil {
		return err
	}
	if err := checkOthers(ctx, s, st, r.Record); err != nil {
		return err
	}
	s.Report = tasks.EditReport{Edits: r.apply()}
	return nil
}

// load reads a version, and refuses one that can never be restored.
func (r *restoration) load(ctx context.Context, id string) error {
	st := r.stack
	history, err := st.Files().History(ctx)
	if err != nil {
		return err
	}
	refuse := func(why string) diag.Diagnostics {
		return st.Refusal("state_version_unusable", "", fmt.Sprintf("version %q of the state %s", state.Printable(id), why),
			"Choose a version that ", diag.Slipway("state versions").On(st.StackRef), " lists as earlier.")
	}
	i := slices.IndexFunc(history.States, func(v objectstore.Version) bool { return v.ID == id })
	if i < 0 {
		return refuse("was not found")
	}
	if r.Snapshot, err = history.Load(ctx, i, searchedSidecars); err != nil {
		return err
	}
	switch {
	case r.Unreadable != nil:
		// The cause could quote the state, and the account of an unreadable version is not known.
		return refuse("is damaged, has expired or has a newer format")
	case r.Record == nil:
		return refuse("is a delete marker")
	}
	other, err := history.OtherAccount(ctx, r.Snapshot, r.Request.Options.StateAccount)
	switch {
	case err != nil:
		return err
	case other != "":
		return refuse("belongs to a stack of account " + other + ", not of " + st.Account)
	case r.Record.Handover() != nil || len(r.Record.Moves()) > 0:
		return refuse("was written in the middle of a migration or of a cdkd refactor")
	}
	problems := validateState(r.Record, st.StackRef)
	for i := range problems {
		problems[i].Next = "Choose another object version."
	}
	return problems.InStack(st.Name).Err()
}

// checkCurrent refuses to replace a state that something else relies on. --force skips it.
func (r *restoration) checkCurrent(ctx context.Context) error {
	st := r.stack
	current := r.stack.Working.Persisted
	switch {
	case st.Damage != nil:
		return nil
	case current == nil:
		exported, err := st.Files().ExportedTo(ctx)
		if err != nil || exported == "" {
			return err
		}
		return st.Refusal("exported_to_cloudformation", "", "stack "+st.Name+" was exported to CloudFormation, which may still manage its resources",
			"Migrate it again with ", diag.Slipway("migrate").On(addrs.Outermost(st.StackRef)), ". If CloudFormation no longer has the stack, pass --force.")
	case current.StackInstanceID != r.Record.StackInstanceID:
		return st.Refusal("state_version_unusable", "",
			"the version belongs to an earlier stack of the same name, which was destroyed or removed from the state",
			"Choose a later object version, or pass --force to forget the resources of the current stack.")
	}
	return st.RequireIdle(ctx)
}

// checkNested checks the nested stacks of both versions. Each has state of its own, which the restore of its parent does not change.
func (r *restoration) checkNested(ctx context.Context) error {
	st := r.stack
	isNested := func(res *state.Resource) bool { return res != nil && workingstate.IsNested(res) }
	var unchanged []string
	for _, id := range collections.UnionKeys(st.Working.Record.Resources, r.Record.Resources) {
		restored := isNested(r.Record.Resources[id])
		if !restored && !isNested(st.Working.Record.Resources[id]) {
			continue
		}
		inner, err := r.StackEvenIfDamaged(ctx, st.NestedRef(id))
		if err != nil {
			return err
		}
		switch exists := inner.RequireDeployed() == nil; {
		case restored && exists:
			unchanged = append(unchanged, inner.Name)
		case restored && !r.Request.Options.Force:
			return st.Refusal("state_version_unusable", id, "the version has the nested stack "+inner.Name+", which has no state",
				"Restore that stack first: ", diag.Slipway("state versions").On(inner.StackRef), " lists its versions. ",
				"If its resources are gone, pass --force.")
		case exists:
			r.Note(diag.Diagnostic{
				Severity: diag.Warning, Code: "restore_incomplete", Stack: st.Name, LogicalID: id,
				Summary: "the version does not have the nested stack " + inner.Name + ", whose state remains",
			}.WithNext("If the app no longer has it, delete its resources and run ", addrs.RemoveCommand(inner.StackRef).Flags("--force"), "."))
		}
	}
	if len(unchanged) > 0 {
		r.Note(diag.Diagnostic{
			Severity: diag.Warning, Code: "restore_incomplete", Stack: st.Name,
			Summary: "the state of nested stacks is not restored with their parent", Detail: strings.Join(unchanged, ", "),
			Next: "Restore each one that needs it by that name.",
		})
	}
	return nil
}

// apply puts the version into the working state, and returns the changes.
func (r *restoration) apply() []tasks.Edit {
	st := r.stack
	l := r.stack.Working
	rec := r.Record
	gen := r.generation()
	if last := st.Generation.TerminationProtection; l.Protected(false) || last != nil && *last {
		// Only a deploy turns termination protection off.
		rec.TerminationProtection, gen.TerminationProtection = true, new(true)
	}
	l.KeepNames(rec)
	edits := replaceEdits(st, rec)
	// The next deploy must not delete a resource that is in use again.
	pending := len(l.Cleanup)
	for _, res := range tracked(rec) {
		l.DropCleanup(res)
	}
	var fields []string
	if len(l.Cleanup) < pending {
		fields = append(fields, "pending deletions")
	}
	for _, name := range slices.Concat(differing(st.Generation.Parameters, gen.Parameters), differing(st.Generation.NoEcho, gen.NoEcho)) {
		fields = append(fields, "parameter "+name)
	}
	if r.Generation != nil {
		if !maps.Equal(st.Generation.Masked, gen.Masked) {
			fields = append(fields, "digests of secrets")
		}
		l.Masked = gen.Masked
		if len(edits)+len(fields) == 0 && (l.Generation == nil || l.Unmatched) {
			fields = append(fields, "sidecar")
		}
	}
	if len(fields) > 0 {
		edits = append(edits, recordEdit(st, "", nil, tasks.Edit{Action: tasks.Changed, Fields: fields}))
	}
	st.Generation = gen
	l.Record = rec
	l.Changed = len(edits) > 0
	return edits
}

// generation returns what the sidecar will say about the restored state.
func (r *restoration) generation() state.Generation {
	st := r.stack
	gen := r.Generation
	if gen == nil {
		// A version that another tool wrote says nothing about parameters, so the last given values stay.
		given := workingstate.LastGiven(st.Generation)
		if st.Working.Generation == nil && r.Sidecar != nil {
			given = workingstate.LastGiven(r.Sidecar.Next)
		}
		if gen = &given; len(gen.Parameters)+len(gen.NoEcho) > 0 {
			r.Note(diag.Diagnostic{
				Severity: diag.Warning, Code: "restore_incomplete", Stack: st.Name,
				Summary: "no sidecar was found for this object version, so the parameters keep their last given values",
				Detail:  "another tool wrote the version, or its sidecar has expired",
			}.WithNext("Check the values with ", diag.Slipway("diff"), " before you deploy."))
		}
	}
	restored := *gen
	restored.Account = st.Account
	return restored
}

// tracked returns the resources and the orphans of a state.
func tracked(rec *state.Record) []*state.Resource {
	all := slices.Collect(maps.Values(rec.Resources))
	for _, o := range rec.Orphans {
		all = append(all, o.Resource)
	}
	return all
}

// differing returns the sorted keys whose values differ, or that only one of the maps has.
func differing(a, b map[string]string) []string {
	return slices.DeleteFunc(collections.UnionKeys(a, b), func(key string) bool {
		x, inA := a[key]
		y, inB := b[key]
		return inA == inB && x == y
	})
}
