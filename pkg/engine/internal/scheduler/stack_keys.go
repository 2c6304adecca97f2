package scheduler

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/keyusers"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// This file tells later commands which KMS keys the data needs that a run leaves in AWS. It does so before the operation begins, so the
// fact is stored whenever the data has left the state. A preview deletes its keys together with its data, and records nothing.

func (s *StackTurn) keyUsers() keyusers.Store {
	return keyusers.Store{Objects: s.Objects, States: s.States}
}

// concernsKeys reports whether the delete of a resource needs a function of this file.
func (s *StackTurn) concernsKeys(r *state.Resource) bool {
	return resourcetype.IsEncryptionKey(r.ResourceType) || keyusers.IsAlias(r) || len(keyusers.Of(s.Header.State(), "", r).Keys) > 0
}

// keepNeededKey ends the delete of a key or an alias without a request if kept data needs it, and reports whether it did. The plan has usually
// retained such a key already. It can't for an automatic rollback, or if another command has retained the data since.
func (s *StackTurn) keepNeededKey(ctx context.Context, planned plan.Operation, key *state.Resource) (bool, error) {
	if !keyusers.IsKeyOrAlias(key.ResourceType, key.PhysicalID) || s.Request.Options.DeleteRetained || s.working.Group.Disposable(stackgroup.KeyOf(key)) {
		return false, nil
	}

	user := s.Request.KeptKeys[key.PhysicalID]
	if user == "" {
		users, err := s.keyUsers().Find(objectstore.Fresh(ctx), keyusers.KeysOf(s.Header.Stack, key.PhysicalID))
		if err != nil || len(users) == 0 {
			return false, err
		}
		user = users[0].Label()
	}

	need := " needs this key; delete the key in KMS when you no longer need that data"
	if keyusers.IsAlias(key) {
		if err := s.passOnUsers(ctx, key); err != nil {
			return false, err
		}
		need = " names its key by this alias"
	}
	return true, s.keep(ctx, planned, key, key.ResourceType+" "+key.PhysicalID+" stays in AWS, because the data that is kept of "+user+need)
}

// recordRemoval updates the users of keys before a resource is deleted or retained.
func (s *StackTurn) recordRemoval(ctx context.Context, planned plan.Operation, r *state.Resource) error {
	switch {
	case r == nil || s.working.Group.Disposable(stackgroup.KeyOf(r)):
		return nil
	case keyusers.IsAlias(r):
		return s.passOnUsers(ctx, r)
	case planned.Action == plan.ActionForget && workingstate.IsNested(r):
		return s.recordNested(ctx, state.NestedStackName(s.Header.Stack.Name, planned.LogicalID))
	}

	user := keyusers.Of(s.Header.State(), planned.LogicalID, r)
	keys := s.withTargets(user.Keys, s.working.Persisted)
	if planned.Action == plan.ActionForget {
		return s.keyUsers().Add(ctx, user, keys)
	}
	if s.finalSnapshot(planned, r, "") != "" {
		snapshot := user
		snapshot.Snapshot = true
		if err := s.keyUsers().Add(ctx, snapshot, keys); err != nil {
			return err
		}
	}
	return s.keyUsers().Remove(ctx, user, keys) // It may have been retained once, and imported again.
}

// recordWrite updates the users of keys before a resource is updated or replaced.
func (s *StackTurn) recordWrite(ctx context.Context, in runstore.OperationInput, r *state.Resource) error {
	op := in.Operation
	mayRetain := op.Retain && (op.Action == plan.ActionReplace || op.MayReplace)
	switch {
	case s.working.Group.Disposable(stackgroup.KeyOf(r)):
		return nil
	case keyusers.IsAlias(r):
		return s.passOnUsers(ctx, r)
	case !mayRetain && in.FinalSnapshot == "":
		return nil
	}

	user := keyusers.Of(s.Header.State(), op.LogicalID, r)
	user.Snapshot = in.FinalSnapshot != ""
	return s.keyUsers().Add(ctx, user, s.withTargets(user.Keys, s.working.Persisted))
}

// recordNested records the data of a retained nested stack, which gets no run of its own. Its users name this stack, which the data has left.
func (s *StackTurn) recordNested(ctx context.Context, name string) error {
	rec, err := s.States.Of(s.Header.State().Named(name)).Look(ctx)
	if state.IsNotFound(err) {
		return nil
	}
	if err != nil {
		return err
	}

	for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
		if r := rec.Resources[id]; workingstate.IsNested(r) {
			err = s.recordNested(ctx, state.NestedStackName(name, id))
		} else {
			user := keyusers.Of(s.Header.State(), id, r)
			err = s.keyUsers().Add(ctx, user, s.withTargets(user.Keys, rec))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// withTargets adds the keys that the aliases among keys point to, if rec has those aliases. rec may be nil.
func (s *StackTurn) withTargets(keys []string, rec *state.Record) []string {
	if len(keys) == 0 || rec == nil {
		return keys
	}

	all := slices.Clone(keys)
	for _, r := range rec.Resources {
		if !keyusers.IsAlias(r) {
			continue
		}
		if alias := keyusers.KeysOf(s.Header.Stack, r.PhysicalID); len(alias) > 0 && slices.Contains(keys, alias[0]) {
			all = append(all, keyusers.KeysOf(s.Header.Stack, keyusers.Values(r))...)
		}
	}
	return collections.SortUnique(all)
}

// passOnUsers makes the users of an alias users of its key, before the alias leaves the stack or points to another key.
func (s *StackTurn) passOnUsers(ctx context.Context, alias *state.Resource) error {
	users, err := s.keyUsers().Find(objectstore.Fresh(ctx), keyusers.KeysOf(s.Header.Stack, alias.PhysicalID))
	if err != nil {
		return err
	}

	for _, user := range users {
		if err := s.keyUsers().Add(ctx, user, keyusers.KeysOf(s.Header.Stack, keyusers.Values(alias))); err != nil {
			return err
		}
	}
	return nil
}
