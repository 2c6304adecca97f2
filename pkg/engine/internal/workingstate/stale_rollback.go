package workingstate

import (
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/state/resend"
)

// A follow-up is an operation of a rollback that reverts nothing. It writes a resource again, with the properties in its entry, after the
// rollback has recreated something that it refers to, or has changed an attribute that it reads. It makes no request if neither has happened.

// Reverted is what FollowUps needs to know about the change that a rollback operation reverts.
type Reverted struct {
	// Before is the entry that the rollback returns to. It is nil for a create.
	Before *state.Resource
	// Recreated is the runlog.Op.Recreated of a nested stack. Its rollback recreates those resources once more.
	Recreated []string
}

// FollowUps adds the follow-ups to the plan of a rollback, and sets the Readers of its operations.
type FollowUps struct {
	Record *state.Record
	// Reverted is keyed by plan.Operation.Undoes.
	Reverted map[string]Reverted
	// Stale is the result of State.StaleNames.
	Stale map[string][]string
	// Left are the logical IDs that the rollback has to leave as they are.
	Left  []string
	Types schema.Registered

	ops []plan.Operation
	// own has the indexes in ops by logical ID.
	own map[string][]int
	// names has the names that each visited resource has if it is recreated. certain is false if that happens only should it be gone.
	names   map[string][]string
	certain map[string]bool
	resends map[string]*diff.Resend
}

// Add returns the plan with its follow-ups, and what each of them is expected to do, by logical ID.
func (f FollowUps) Add(p plan.Plan) (plan.Plan, map[string]*diff.Resend) {
	f.ops = slices.Clone(p.Operations)
	f.own = map[string][]int{}
	f.names = map[string][]string{}
	f.certain = map[string]bool{}
	f.resends = map[string]*diff.Resend{}
	for i, op := range f.ops {
		f.own[op.LogicalID] = append(f.own[op.LogicalID], i)
	}
	for _, id := range slices.Sorted(maps.Keys(f.Record.Resources)) {
		f.visit(id)
	}
	p.Operations = f.ops
	return p, f.resends
}

// visit plans the follow-up of a resource, after those of its dependencies.
func (f *FollowUps) visit(id string) {
	if _, visited := f.names[id]; visited {
		return
	}
	f.names[id] = nil
	entry, recreated := f.outcome(id)
	if entry == nil {
		return
	}
	var found diff.Resend
	var names []string
	if len(resend.Referring(entry, f.Stale[id])) > 0 {
		names = slices.Clone(f.Stale[id])
	}
	for _, used := range entry.Dependencies {
		f.visit(used)
		// A recreated secret has another ARN, which a dynamic reference has to follow.
		if len(resend.Referring(entry, f.names[used])) == 0 && !physical.Resolves(entry.Properties, f.names[used]) {
			continue
		}
		found.Causes = append(found.Causes, used)
		if f.certain[used] {
			names = append(names, f.names[used]...)
		}
		for _, i := range f.own[used] {
			if f.ops[i].Readers == nil {
				f.ops[i].Readers = map[string][]string{}
			}
			f.ops[i].Readers[id] = nil
		}
	}
	t, _ := f.Types.Lookup(entry.ResourceType)
	found.Attributes = f.changingAttributes(id, entry, t)
	if recreated || len(found.Causes)+len(names)+len(found.Attributes) == 0 || provider.IsCustom(entry.ResourceType) || slices.Contains(f.Left, id) {
		return
	}
	found.Sent, found.Unsent = resend.Split(t, entry, entry.Properties, names, nil)
	f.resends[id] = &found
	f.addFollowUp(id, entry)
	switch {
	case len(found.Causes)+len(names) == 0:
	case resourcetype.IsStack(entry.ResourceType):
		f.names[id] = slices.Concat(f.names[id], names)
		f.certain[id] = true
	case !diff.Stateful(entry):
		f.names[id] = physical.Names(entry)
	}
}

// outcome returns the entry that a resource has after the rollback, or nil, and whether the rollback creates that resource.
func (f *FollowUps) outcome(id string) (entry *state.Resource, recreated bool) {
	entry = f.Record.Resources[id]
	for _, i := range f.own[id] {
		op := f.ops[i]
		reverted, reverts := f.Reverted[op.Undoes]
		if !reverts || (recreated && reverted.Before == nil) { // The latter deletes the successor of a resource that was deleted early.
			continue
		}
		f.names[id] = slices.Concat(f.names[id], reverted.Recreated)
		if op.Action == plan.ActionCreate || op.Action == plan.ActionReplace {
			recreated = true
			f.names[id] = slices.Concat(f.names[id], physical.Names(entry), physical.Names(reverted.Before))
		}
		entry = reverted.Before
	}
	f.certain[id] = len(f.names[id]) > 0
	return entry, recreated
}

// addFollowUp adds an operation that runs after all others on the resource and on its dependencies. No other operation waits for it, except
// later follow-ups.
func (f *FollowUps) addFollowUp(id string, entry *state.Resource) {
	op := plan.Operation{
		ID: operation.FollowUpID(id), Kind: plan.KindResource, Action: plan.ActionUpdate, Phase: plan.PhaseRollback,
		LogicalID: id, Type: entry.ResourceType, Speculative: true,
	}
	for _, other := range append([]string{id}, entry.Dependencies...) {
		for _, i := range f.own[other] {
			op.After = append(op.After, f.ops[i].ID)
			op.Pass = max(op.Pass, f.ops[i].Pass)
		}
	}
	op.After = collections.SortUnique(op.After)
	f.own[id] = append(f.own[id], len(f.ops))
	f.ops = append(f.ops, op)
}
