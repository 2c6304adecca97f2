package scheduler

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// restoreSecrets fills in the secrets of an operation that reverts another one.
func (s *StackTurn) restoreSecrets(ctx context.Context, undone runlog.Op, in *runstore.OperationInput) error {
	in.EarlierSealed = secrets.SealedAttributes(s.File.Masked, in.Operation.LogicalID)
	prefix := in.Operation.LogicalID + "."
	hasDigest := slices.ContainsFunc(slices.Collect(maps.Keys(s.File.Masked)), func(key string) bool { return strings.HasPrefix(key, prefix) })
	if (!hasDigest && plan.MaskedPath(in.Properties) == "") || in.Operation.Action == plan.ActionRecord {
		return nil
	}
	forward, err := s.Waves.Operation(ctx, s.Header.RunID, undone.Wave, undone.OpID)
	if err != nil && !runstore.IsAbsent(err) && !errors.Is(err, runstore.ErrNotInWave) {
		return err
	}

	earlier := workingstate.SecretsIn(s.File.Masked, in.Operation.LogicalID)
	if err := s.Sealing.RestoreValues(ctx, in, earlier); err != nil {
		return err
	}
	if err := secrets.RestoreForRollback(in, forward, s.File.Masked, runstore.TookEffect(undone)); err != nil {
		return err
	}
	if err := s.restoreFromAttributes(ctx, in); err != nil {
		return err
	}
	secrets.NoteUnrestored(in, forward, earlier)
	return nil
}

// restoreFromAttributes gives a revert the values that its places had from the sealed attributes of the stack's custom resources.
func (s *StackTurn) restoreFromAttributes(ctx context.Context, in *runstore.OperationInput) error {
	if in.Secrets == nil || in.Nested() || len(s.withSecrets) == 0 {
		return nil
	}
	earlier := s.stateBeforeRun()
	places := s.File.Facts.Places(s.Sealing, s.Request.Stacks[0], s.tmpl, s.File.Masked)
	return places.RestoreAttributes(ctx, in, earlier.Resources[in.Operation.LogicalID], workingstate.Readable(earlier))
}

// addSentSecrets gives a delete the secrets that may address its resource, if this deployment has them. It has those of a resource that it
// has created, and the unchanged ones of a resource that it has replaced.
func (s *StackTurn) addSentSecrets(ctx context.Context, in *runstore.OperationInput, deleted *state.Resource) error {
	planned := in.Operation
	if planned.Action != plan.ActionDelete || provider.IsCustom(planned.Type) || plan.Unrestorable(deleted) == "" {
		return nil
	}

	runID := cmp.Or(s.File.Of, s.Header.RunID)
	op, found := s.Ops[planned.LogicalID]
	if s.File.Of != "" {
		var err error
		op, err = s.Runs.Op(ctx, runID, planned.LogicalID)
		if err != nil && !errors.Is(err, runlog.ErrNotFound) {
			return fmt.Errorf("reading %s of run %s: %w", planned.LogicalID, runID, err)
		}
		found = err == nil
	}
	if !found || op.Wave == 0 {
		return nil
	}

	forward, err := s.Waves.Operation(ctx, runID, op.Wave, op.OpID)
	if err != nil && !runstore.IsAbsent(err) && !errors.Is(err, runstore.ErrNotInWave) {
		return err
	}
	if !forward.Creates() || forward.Secrets == nil {
		return nil
	}

	replaced := runstore.Resource(forward.Before)
	isOld := planned.Role().Old
	switch {
	case !isOld && op.PhysicalID == deleted.PhysicalID:
		in.Attempted = forward.Properties
	case isOld && physical.SameID(replaced, deleted):
		in.Attempted = deleted.Properties
		for _, path := range forward.Secrets.Same {
			sent, _ := jsonvalue.At(forward.Properties, path)
			in.Attempted = jsonvalue.ReplaceIn(in.Attempted, path, sent)
		}
	}
	return nil
}

// stateBeforeRun returns the state with the entries that the run's updates and replacements started from.
func (s *StackTurn) stateBeforeRun() *state.Record {
	earlier := workingstate.CopyRecord(s.working.Record, s.Header.Stack)
	for id := range earlier.Resources {
		was := runstore.Resource(s.Ops[id].Before)
		if was != nil {
			earlier.Resources[id] = was
		}
	}
	return earlier
}

// nestedUndoInput fills in the input of an operation that reverts what another run of this deployment did to a nested stack. The secrets in
// that run's inputs are still available.
func (s *StackTurn) nestedUndoInput(ctx context.Context, entry plan.Undone, in *runstore.OperationInput) error {
	if entry.Before == nil {
		return fmt.Errorf("run %s does not have the earlier state of %s", s.File.Of, entry.LogicalID)
	}
	in.Restore(entry.Before)
	in.RestoreLive(entry.Before, entry.Overwritten)
	in.Attempted = entry.Attempted
	in.EarlierSealed = secrets.SealedAttributes(s.File.Masked, entry.LogicalID)
	if plan.MaskedPath(entry.Before.Properties) == "" || in.Operation.Action == plan.ActionRecord {
		return nil
	}
	op, err := s.Runs.Op(ctx, s.File.Of, entry.LogicalID)
	if err != nil {
		return fmt.Errorf("reading %s of run %s: %w", entry.LogicalID, s.File.Of, err)
	}
	forward, err := s.Waves.Operation(ctx, s.File.Of, op.Wave, op.OpID)
	if err != nil && !runstore.IsAbsent(err) && !errors.Is(err, runstore.ErrNotInWave) {
		return err
	}

	earlier := workingstate.SecretsIn(s.File.Masked, entry.LogicalID)
	if err := s.Sealing.RestoreValues(ctx, in, earlier); err != nil {
		return err
	}
	if err := secrets.RestoreForRollback(in, forward, s.File.Masked, runstore.TookEffect(op)); err != nil {
		return err
	}
	secrets.NoteUnrestored(in, forward, earlier)
	return nil
}

// replayInput fills in the input of an operation that reverts an entry of the rollback journal, whose run has ended.
func (s *StackTurn) replayInput(ctx context.Context, entry plan.Undone, in *runstore.OperationInput) error {
	if err := in.RestoreUndone(entry); err != nil || in.Operation.Action == plan.ActionRecord {
		return err
	}

	in.EarlierSealed = entry.Secrets[plan.SealedAttributes]
	if err := s.Sealing.RestoreValues(ctx, in, entry.Secrets); err != nil {
		return err
	}
	return in.CheckRestored(entry)
}

// noteSecretsAtRisk tells a revert which secrets of the entry was it may not restore.
func (s *StackTurn) noteSecretsAtRisk(ctx context.Context, in *runstore.OperationInput, was *state.Resource) {
	if entry, _ := s.File.Undone(in.Operation); entry.KeepsSecret {
		property, _, _ := strings.Cut(plan.Unrestorable(was), ".")
		in.Unrestored = in.Unrestored.And(secrets.UnknownEarlierValue(property))
	}
	if in.Nested() || !secret.HasReference(was.Properties) {
		return
	}

	// Within a stack, a secret is reverted before its readers. The stacks of a family revert themselves in another order.
	var names []string
	for _, rec := range s.relatedStates(ctx) {
		for _, r := range rec.Resources {
			if physical.IsSecret(r.ResourceType) {
				names = append(names, physical.Names(r)...)
			}
		}
	}
	in.EarlierSent = secrets.SentFrom(was, func(text string) bool {
		// A state that can't be read may have any secret.
		return physical.Resolves(text, names) || (s.relatedUnknown && strings.Contains(text, "{{resolve:secretsmanager:"))
	})
}

// opsWithSecrets returns the operations whose responses had secret attributes.
func (s *StackTurn) opsWithSecrets() map[string]runlog.Op {
	ops := map[string]runlog.Op{}
	for id := range s.withSecrets {
		ops[id] = s.Ops[id]
	}
	return ops
}
