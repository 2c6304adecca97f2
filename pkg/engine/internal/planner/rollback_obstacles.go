package planner

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/state/unfinished"
)

// This file decides whether `slipway rollback` is possible. The plan of that command refuses by it. A run that has not succeeded stores the
// same answer in its header, from which its result and `slipway diagnose` take their advice.

// Obstacles are the reasons why the rollback of a stack is refused.
type Obstacles struct {
	// Unstable has the logical IDs of the resources that would return to a version which has never been stable.
	Unstable []string
	// Gone has the stores that the earlier version uses, and that the stack no longer has. The rollback would point the app at them, and
	// delete the ones that it uses now.
	Gone []plan.Undone
}

// obstaclesTo returns the obstacles to the replay of one stack's journal.
func obstaclesTo(replay plan.Replay) (found Obstacles) {
	targets := workingstate.Restored(replay)
	for _, id := range slices.Sorted(maps.Keys(targets)) {
		if unfinished.Of(targets[id]) != nil {
			found.Unstable = append(found.Unstable, id)
		}
	}

	for _, gone := range replay.CleanedUp {
		if planrisk.IsStore(gone.Type) {
			found.Gone = append(found.Gone, gone)
		}
	}
	return found
}

// checkObstacles refuses a rollback that has obstacles.
func (c *planning) checkObstacles(ctx context.Context) (diags diag.Diagnostics, _ error) {
	found := obstaclesTo(*c.plan.file.Replay)
	stack := c.stack.StackRef

	for _, id := range found.Unstable {
		diags = append(diags, refusedRollback(stack, diag.Diagnostic{
			Code: codes.Unfinished, LogicalID: id, Summary: "the rollback would return to a version that has never been stable",
			Detail: "the resource was unfinished or failing before the oldest deploy that can be rolled back",
		}))
	}

	released := map[addrs.StackRef][]tasks.Finding{}
	for _, gone := range found.Gone {
		if !c.wasReleased(ctx, gone) {
			diags = append(diags, refusedRollback(stack, diag.Diagnostic{
				LogicalID: gone.LogicalID, Summary: summaryDataDeleted,
				Detail: gone.LogicalID + " has been deleted, by the cleanup of the deploy or outside Slipway",
			}))
			continue
		}
		released[stack] = append(released[stack], tasks.Finding{LogicalID: gone.LogicalID, PhysicalID: gone.Before.PhysicalID})
	}

	if stores := released[stack]; len(stores) > 0 {
		names := collections.Map(stores, func(f tasks.Finding) string { return f.LogicalID })
		released[stack] = append(stores, keysOf(found.Gone, *c.plan.file.Replay)...)
		diags = append(diags, diag.Diagnostic{
			Severity: diag.Error, LogicalID: names[0], Summary: "the rollback would return to a version whose data has left the stack",
			Detail: "the cleanup of the deploy has released " + strings.Join(names, ", ") + ", which AWS still has",
		}.WithNext(AdviceForReleased(released)))
	}
	return diags, nil
}

const summaryDataDeleted = "the rollback would return to a version whose data has been deleted"

// refusedRollback completes the error of a rollback whose target can't be reached.
func refusedRollback(stack addrs.StackRef, d diag.Diagnostic) diag.Diagnostic {
	d.Severity = diag.Error
	return d.WithNext("Run ", diag.Slipway("deploy").On(addrs.Outermost(stack)), " with the version of the app that you want.")
}

// wasReleased reports whether a store that has left the state can be imported under its logical ID. If it can't be read, its policy decides.
func (c *planning) wasReleased(ctx context.Context, gone plan.Undone) bool {
	if !diff.Retained(gone.Before.DeletionPolicy) || c.working.Record.Resources[gone.LogicalID] != nil {
		return false
	}

	live, err := c.Live.Probe(ctx, c.stack.StackRef, gone.Before)
	return err != nil || live.Exists
}

// keysOf returns the keys of some released stores that have left the stack too. A key is retained with its data.
func keysOf(stores []plan.Undone, replay plan.Replay) (keys []tasks.Finding) {
	for _, key := range replay.CleanedUp {
		encrypts := func(store plan.Undone) bool {
			return diff.Retained(store.Before.DeletionPolicy) && physical.Mentions(store.Before.Properties, physical.Names(key.Before))
		}
		if resourcetype.IsEncryptionKey(key.Type) && slices.ContainsFunc(stores, encrypts) {
			keys = append(keys, tasks.Finding{LogicalID: key.LogicalID, PhysicalID: key.Before.PhysicalID})
		}
	}
	return keys
}

// AdviceForReleased returns the way back to resources that have left their stacks and stay in AWS. The stacks have one outermost stack.
func AdviceForReleased(released map[addrs.StackRef][]tasks.Finding) diag.Text {
	stacks := slices.SortedFunc(maps.Keys(released), func(a, b addrs.StackRef) int { return cmp.Compare(a.Name, b.Name) })
	command := diag.Slipway("import").On(addrs.Outermost(stacks[0]))
	for _, stack := range stacks {
		command = command.Append(tasks.ImportFlags(stack, released[stack]...)...)
	}
	return diag.Say("To use that data again, run ", command, " with a version of the app that has it, and then deploy that version. ",
		"Without the import, that deploy creates a new, empty resource.")
}

// checkStoresReturnedTo refuses a rollback that would point a resource at a store which the state has, and AWS does not.
func (d *deployment) checkStoresReturnedTo(ctx context.Context) (diags diag.Diagnostics, _ error) {
	search := newStoreSearch(d.States, d.references(), nil)

	for i, root := range d.plans {
		stack := d.req.Stacks[i]
		stores, err := search.returnedTo(ctx, root)
		if err != nil {
			return nil, err
		}

		// A store that can't be read is not known to be gone, and the way back must stay open.
		acting := stack.Acting(ctx, d.req.RunID)
		gone, _ := parallel.Map(stores, func(s store) (bool, error) {
			live, err := d.Live.Probe(acting, s.stack, s.entry)
			return err == nil && !live.Exists, nil
		})

		for at, s := range stores {
			if gone[at] {
				diags = append(diags, inAccount(stack, diag.Diagnostics{refusedRollback(root.ref(), diag.Diagnostic{
					Stack: s.stack.Name, LogicalID: s.logicalID, Summary: summaryDataDeleted, Detail: s.label + " has been deleted outside Slipway",
				})})...)
			}
		}
	}
	return diags, nil
}

// returnedTo returns the stores in a stack's account that the resources of the stack and its nested stacks use after a rollback, and don't
// use now.
func (s *storeSearch) returnedTo(ctx context.Context, root *Stack) (stores []store, _ error) {
	var visible visibleStores

	for _, p := range withNested([]*Stack{root}) {
		if p.file.Replay == nil {
			continue
		}

		targets := workingstate.Restored(*p.file.Replay)
		for _, id := range slices.Sorted(maps.Keys(targets)) {
			if targets[id] == nil {
				continue
			}
			if visible.storeSearch == nil { // A rollback that only deletes reads no further state.
				var err error
				if visible, err = s.visibleFrom(ctx, root.ref(), true); err != nil {
					return nil, err
				}
			}

			reader := p.deployedReader(id)
			var used []store
			if now := workingstate.Entry(p.current, id); now != nil {
				used = visible.named(reader, now.Properties)
			}
			for _, one := range except(visible.named(reader, targets[id].Properties), used) {
				if !reader.is(one) && one.stack.Account == root.ref().Account && !slices.ContainsFunc(stores, one.is) {
					stores = append(stores, one)
				}
			}
		}
	}
	return stores, nil
}

// ForeseeObstacles returns what the plan of a rollback would find in a stack and its nested stacks. It reads only stored files, because a
// read of AWS may still return what the run has just deleted. So it does not see what somebody has deleted outside Slipway.
func ForeseeObstacles(ctx context.Context, j workingstate.Journal, at addrs.StateAddress, ws *workingstate.State, types schema.Registered) (Obstacles, error) {
	j.Live = workingstate.LiveReader{Providers: noProviders{}}
	return foreseeObstacles(ctx, j, at, ws, types, nil)
}

// foreseeObstacles is ForeseeObstacles for the deployments whose run IDs have one of the prefixes in of, or for all if there are none.
func foreseeObstacles(
	ctx context.Context, j workingstate.Journal, at addrs.StateAddress, ws *workingstate.State, types schema.Registered, of []string,
) (Obstacles, error) {
	noSecrets := func(*state.Resource, plan.Secrets) (bool, error) { return false, nil }
	noHiddenSlots := func(string, *state.Resource) (bool, error) { return false, nil }
	replay, _, _, err := j.Replay(ctx, request.Options{}, at, ws, types, of, noSecrets, noHiddenSlots)
	if err != nil {
		return Obstacles{}, err
	}
	found := obstaclesTo(replay)

	for _, n := range nestedInReplay(replay) {
		if len(n.reverts) == 0 {
			continue
		}

		inner := nested.StateOf(at, n.logicalID)
		working, err := workingstate.Load(ctx, j.States.Of(inner))
		if err != nil {
			return Obstacles{}, err
		}
		more, err := foreseeObstacles(ctx, j, inner, working, types, n.reverts)
		if err != nil {
			return Obstacles{}, err
		}

		found.Unstable = append(found.Unstable, more.Unstable...)
		found.Gone = append(found.Gone, more.Gone...)
	}
	return found, nil
}

// noProviders makes every resource unreadable.
type noProviders struct{}

func (noProviders) For(string, provider.Route, []string) (provider.Provider, provider.Route, error) {
	return nil, "", errors.ErrUnsupported
}
