package planner

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/keyusers"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// Data that stays in AWS, as a retained resource or as a final snapshot, can't be read without its encryption key. So a plan that would
// delete that key retains it, and also an earlier key of the data, and an alias that the data names.
// A stack's plan finds its own pairs. The deployment finds those between stacks and nested stacks, and passes
// them on in request.Planned.KeptKeys, because the data's state may be gone by the time that the key's stack runs. Package keyusers has the
// data that earlier runs have left.

// keptData is a stateful resource whose data stays in AWS after it has left its stack.
type keptData struct {
	logicalID string
	entry     *state.Resource
}

// keyUse is what a stack's plan knows about kept data and keys.
type keyUse struct {
	data []keptData
	// deleted has the names and aliases of the keys that the plan deletes, by physical ID. kept has the data for which it retains the others.
	deleted map[string][]string
	kept    map[string]string
}

// retainKeys marks the removals of the keys that kept data needs as retained. lists are all changes of the stack.
func (c *planning) retainKeys(ctx context.Context, lists ...[]diff.Change) error {
	if c.req.Options.DeleteRetained || c.working.Persisted == nil {
		return nil
	}
	use := keyUse{data: c.keptData(slices.Concat(lists...)), deleted: map[string][]string{}, kept: map[string]string{}}

	for _, changes := range lists {
		for i := range changes {
			change := &changes[i]
			key := c.deletedKey(*change)
			if key == nil {
				continue
			}

			names := keyNames(c.working.Persisted, key)
			change.KeyOf = c.req.KeptKeys[key.PhysicalID]
			if at := slices.IndexFunc(use.data, func(d keptData) bool { return d.usesKey(names) }); at >= 0 {
				change.KeyOf = use.data[at].logicalID
			}
			if change.KeyOf == "" {
				var err error
				if change.KeyOf, err = c.earlierUser(ctx, names); err != nil {
					return err
				}
			}
			if change.KeyOf == "" {
				use.deleted[key.PhysicalID] = names
				continue
			}
			change.Retain = true
			change.DeleteFirst = false
			use.kept[key.PhysicalID] = change.KeyOf
		}
	}
	c.plan.keys = use
	return nil
}

// earlierUser names the data that an earlier run has left in AWS and that needs the key with the given names. It returns "" if there is none.
func (c *planning) earlierUser(ctx context.Context, names []string) (string, error) {
	keys := keyusers.KeysOf(c.stack.StackRef, collections.Map(names, func(name string) any { return name }))
	users, err := keyusers.Store{Objects: c.Objects, States: c.States}.Find(ctx, keys)
	if err != nil || len(users) == 0 {
		return "", err
	}
	return users[0].Label(), nil
}

func (d keptData) usesKey(names []string) bool {
	return physical.Mentions(keyusers.Values(d.entry), names)
}

// deletedKey returns the entry of the encryption key or the alias that a change deletes, or nil. A preview deletes its own keys together with its data.
func (c *planning) deletedKey(change diff.Change) *state.Resource {
	if change.Retain || (change.Action != diff.ActionDelete && change.Action != diff.ActionReplace) {
		return nil
	}
	key := c.leaving(change).Resource
	if key == nil || !keyusers.IsKeyOrAlias(key.ResourceType, key.PhysicalID) || c.working.Group.Disposable(stackgroup.KeyOf(key)) {
		return nil
	}
	return key
}

// keptData returns the stateful resources that the changes may retain or leave a snapshot of, and those that a rollback has retained.
func (c *planning) keptData(changes []diff.Change) (kept []keptData) {
	add := func(logicalID string, r *state.Resource) {
		if r != nil && diff.Stateful(r) && !c.working.Group.Disposable(stackgroup.KeyOf(r)) {
			kept = append(kept, keptData{logicalID, r})
		}
	}

	for _, change := range changes {
		removes := change.Action == diff.ActionDelete || change.Action == diff.ActionReplace || change.MayReplace
		if removes && change.HeldBy == "" && (!mayDelete(change) || c.leavesSnapshot(change)) {
			add(change.LogicalID, c.leaving(change).Resource)
		}
	}
	for _, o := range c.working.Persisted.Orphans {
		add(o.LogicalID, o.Resource)
	}
	return kept
}

// leavesSnapshot reports whether the resource that a change deletes gets a final snapshot.
func (c *planning) leavesSnapshot(change diff.Change) bool {
	policy := change.UpdateReplacePolicy
	if change.Action == diff.ActionDelete && change.Leftover == "" {
		policy = change.DeletionPolicy
	}
	return policy == PolicySnapshot && provider.CanSnapshot(change.Type) && !c.req.Options.SkipFinalSnapshot
}

// keyNames returns the names by which a resource can refer to a key, including the aliases in the key's stack.
func keyNames(rec *state.Record, key *state.Resource) []string {
	if keyusers.IsAlias(key) {
		return []string{key.PhysicalID}
	}

	own := physical.Names(key)
	names := slices.Clone(own)
	for _, r := range rec.Resources {
		if keyusers.IsAlias(r) && physical.Mentions(keyusers.Values(r), own) {
			names = append(names, r.PhysicalID)
		}
	}
	return names
}

// releaseKeptKeys turns the deletes of the kept keys into releases. Each keeps its place after the removal of its data, so a run that stops
// between the two leaves no data in the state without its key. Package keyusers keeps a later run from deleting that key.
func (p *Stack) releaseKeptKeys() {
	for i := range p.file.Plan.Operations {
		op := &p.file.Plan.Operations[i]
		if p.keys.kept[op.PhysicalID] != "" && isCleanup(*op) && keyusers.IsKeyOrAlias(op.Type, op.PhysicalID) {
			op.Action = plan.ActionForget
			op.Retain = true
		}
	}
}

// shareKeptKeys is the revision that finds the keys which one stack would delete, although the kept data of another one needs them.
func (d *deployment) shareKeptKeys(context.Context) (revised bool, _ error) {
	plans := withNested(d.plans)
	kept := maps.Clone(d.req.KeptKeys)
	for _, owner := range plans {
		kept = collections.Merge(kept, owner.keys.kept) // A deferred cleanup may no longer see the data.

		for id, names := range owner.keys.deleted {
			for _, user := range plans {
				at := slices.IndexFunc(user.keys.data, func(data keptData) bool { return data.usesKey(names) })
				if at >= 0 && kept[id] == "" {
					kept = collections.Merge(kept, map[string]string{id: user.View.Stack + "/" + user.keys.data[at].logicalID})
					revised = true
				}
			}
		}
	}
	d.req.KeptKeys = kept
	return revised, nil
}
