package scheduler

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
	"github.com/slipway-cdk/slipway/pkg/state/ownstack"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/state/unfinished"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// before returns the state entry that an operation starts from: the resource's current entry, or the entry of the old resource that it
// deletes. It returns nil if there is none.
func (s *StackTurn) before(planned plan.Operation) *state.Resource {
	if planned.Role().Old && !s.finishes(planned) {
		for _, old := range s.working.Cleanup {
			if provider.IsCustom(planned.Type) && old.LogicalID != planned.LogicalID {
				continue // a handler may return one physical ID for several resources
			}
			// Resources of different types can have the same physical ID.
			named := old.Resource.PhysicalID == planned.PhysicalID && old.Resource.ResourceType == planned.Type
			if planned.PhysicalID == "" && old.LogicalID == planned.LogicalID || named {
				return old.Resource
			}
		}
		return nil
	}
	current := s.working.Record.Resources[planned.LogicalID]
	if s.createdAnother(planned, current) {
		return nil
	}
	return current
}

// pollInput returns the input of an operation that has begun. An attempt in flight keeps the input that it began with, and a new attempt is
// resolved again.
func (s *StackTurn) pollInput(ctx context.Context, planned plan.Operation) (runstore.OperationInput, error) {
	op := s.Ops[planned.ID]
	if retry.Due(op) {
		in, err := s.input(ctx, planned)
		if in.Resend.Only && in.Operation.Action == plan.ActionRecord { // Nothing is left to send, but only a provisioner ends a retry.
			in.Operation.Action = plan.ActionUpdate
		}
		return in, err
	}
	if in, ok := s.inputs[planned.ID]; ok {
		return in, nil
	}
	in, err := s.Waves.Operation(ctx, s.Header.RunID, op.Wave, planned.ID)
	if runstore.IsAbsent(err) || errors.Is(err, runstore.ErrNotInWave) {
		return s.input(ctx, planned)
	}
	if err != nil {
		return in, err
	}
	in.Attempt = op.Attempt
	s.inputs[planned.ID] = in
	return in, nil
}

// input returns what a provisioner needs for one operation. It resolves each input once per turn.
func (s *StackTurn) input(ctx context.Context, planned plan.Operation) (runstore.OperationInput, error) {
	if in, ok := s.inputs[planned.ID]; ok {
		return in, nil
	}
	in, err := s.resolve(ctx, planned, false)
	if err == nil {
		in.SharedLinks = s.sharedLinks(planned, in)
		err = s.leaveLinksOfOtherStacks(ctx, planned, &in)
	}
	if err == nil {
		s.inputs[planned.ID] = in
	}
	return in, err
}

// resolve computes the input of an operation. The properties of a link may be unknown in part, and must have no secrets.
func (s *StackTurn) resolve(ctx context.Context, planned plan.Operation, link bool) (runstore.OperationInput, error) {
	in := s.About()
	in.Operation, in.Attempt, in.Format = planned, s.Attempt(planned.ID), s.working.Record.Version
	in.Schema = s.File.Facts.Types[planned.Type]
	in.Origin = s.File.Display.Origins[planned.LogicalID]
	if !planned.Role().Undo {
		in.Pinned = s.File.Pinned[planned.LogicalID]
		if version := s.Request.Stacks[0].Restore.Of(in.Stack).Version; version != nil {
			in.Revision = new(version.Revisions[planned.LogicalID])
		}
	}
	in.Preview = s.Request.Options.Group.Preview
	in.Timeout = s.Request.Options.ResourceTimeouts.For(planned.Type)
	written := s.writesBefore(planned)
	if in.Nested() {
		in.PolicyWritten = s.policyBefore(planned)
	}
	in.Written = written.Resource
	in.AccessWritten = written.Access
	in.WrittenNames = s.writtenNames(planned)
	in.Uncounted = retry.Freed(s.Ops[planned.ID], s.Ops)
	before := s.before(planned)
	if before != nil {
		raw, err := runstore.EncodeEntry(before)
		if err != nil {
			return in, fmt.Errorf("encoding the state of %s: %w", planned.LogicalID, err)
		}
		in.Before = raw
		in.Stored = s.working.SecretsOf(planned.LogicalID, before)
		in.Dispose = (planned.Action == plan.ActionDelete || planned.DeleteFirst) && s.working.Group.Disposable(stackgroup.KeyOf(before))
		in.Unprotect = planned.Action == plan.ActionDelete && planner.LiftsProtection(s.Request)
		in.Route = provider.Route(before.ProvisionedBy)
	}
	if err := s.prepareForInUse(ctx, &in, before); err != nil {
		return in, err
	}
	in.SparesStore = s.sparesStore(planned, before)
	in.Yielding = s.yielding(planned)
	in.BalancedName = s.File.Identity.BalancedNames
	in.TwoPartName = resourcetype.HasTwoPartName(planned.Type) && s.File.Identity.NamesInTwoParts(s.working)
	in.StackID = s.handlerStackID(planned, before)
	in.OwnStack = planner.PrefersOwnStack(s.Request.Options, planned.LogicalID, planned.Type, before)
	in.CloudControl = planner.PrefersCloudControl(s.Request.Options, planned.LogicalID, planned.Type)
	switch {
	case planned.Action == plan.ActionDelete && before != nil && before.ResourceType != planned.Type && planned.Role().Applies():
		why := fmt.Sprintf("it is %s (%s) now, and the plan deletes a resource of type %s", before.PhysicalID, before.ResourceType, planned.Type)
		return in, intrinsic.InResource(diag.Errorf("another process has replaced the resource during the run",
			why).WithCode("state_conflict"), planned.LogicalID)
	case planned.Action == plan.ActionDelete || planned.Action == plan.ActionForget:
		in.FinalSnapshot, in.Signals = s.finalSnapshot(planned, before, ""), s.signalsAfterUndo(planned, before)
		return in, s.addSentSecrets(ctx, &in, before)
	case planned.Role().Undo:
		if planned.DeleteFirst && before != nil {
			in.FinalSnapshot = s.finalSnapshot(planned, before, before.UpdateReplacePolicy)
		}
		in.Wait, in.Signals = s.waitInRollback(planned), s.signalsAfterUndo(planned, before)
		if err := s.undoInput(ctx, planned, &in); err != nil {
			return in, err
		}
		s.follow(planned, &in, before)
		if err := s.resendInRollback(ctx, planned, &in, before); err != nil {
			return in, err
		}
		in.Guards = s.guards(in, before)
		return in, s.setRollbackPolicy(ctx, &in, before)
	}
	res := s.tmpl.Resources[planned.LogicalID]
	if res == nil {
		return in, fmt.Errorf("the template has no resource %s", planned.LogicalID)
	}
	resolver, err := s.resolver(ctx)
	if err != nil {
		return in, err
	}
	props, marks, err := resolver.ResolvePropertiesMarked(res.Properties, "Properties")
	if err != nil {
		return in, intrinsic.InResource(err, planned.LogicalID)
	}
	if link && len(marks) > 0 {
		return in, runstore.ErrBrokenChain
	}
	if props == nil {
		props = map[string]any{}
	}
	t, known := s.File.Facts.Types.Lookup(planned.Type)
	if known {
		props = diff.WithStackTags(t, props, s.File.StackTags)
	}
	props = physical.AsRecorded(before, props)
	compared, err := s.places.Conceal(ctx, &in, props, marks, before, resolver.Resolve)
	if err != nil {
		return in, err
	}
	if err := secrets.SecretWaits(intrinsic.HasUnknown(in.Properties)); err != nil {
		return in, intrinsic.InResource(err, planned.LogicalID)
	}
	if waits := intrinsic.HasUnknown(in.Properties); len(waits) > 0 && !link {
		return in, intrinsic.InResource(diag.Errorf("a value it refers to does not exist",
			strings.Join(waits, ", ")).WithCode("value_missing"), planned.LogicalID)
	}
	if err := s.checkHandler(planned, before, compared); err != nil {
		return in, err
	}
	in.Dependencies = s.File.Dependencies[planned.LogicalID]
	if in.DeletionPolicy, err = policyOf(resolver, "DeletionPolicy", res.DeletionPolicy); err != nil {
		return in, intrinsic.InResource(err, planned.LogicalID)
	}
	if in.UpdateReplacePolicy, err = policyOf(resolver, "UpdateReplacePolicy", res.UpdateReplacePolicy); err != nil {
		return in, intrinsic.InResource(err, planned.LogicalID)
	}
	in.WantAttributes, in.Wait = s.File.Attributes[planned.LogicalID], s.waitFor(planned)
	planned.Speculative = planned.Speculative || s.mayKeepReference(planned)
	mustRun := in.Nested() && nested.MustRun(s.Request, s.Header.Stack, planned.LogicalID)
	if !mustRun && !mustReplace(s.Ops[planned.ID]) {
		in.Operation = reassessed(diff.UnderUpdatePolicy(t, res, resolver), planned, before, compared)
	}
	lacksAttributes := ownstack.LacksAttributes(t, before, in.WantAttributes) || workingstate.LacksAttributes(in.Schema, before, in.WantAttributes)
	mayWrite := !planned.Speculative || !provider.IsCustom(planned.Type) // An Update of a handler may have effects, so the plan must show it.
	isResent := slices.Contains(s.Request.Forecast.Resent, crossstack.Path(s.Header.Stack.Name, planned.LogicalID))
	if in.Operation.Action == plan.ActionRecord && (lacksAttributes || isResent || (mayWrite && s.places.HasPlaintext(before, marks))) {
		in.Operation.Action = plan.ActionUpdate
	}
	if err := s.resendStale(ctx, planned, &in, before); err != nil {
		return in, err
	}
	if in.Resend.Only && s.places.MissingAtStart(in.Operation, marks, before, compared).HasErrors() {
		postponeResend(&in, planned, reasonSecret)
	}
	s.takeOverWait(&in, before)
	in.Replaceable = !in.Resend.Only && !in.TakesOver && planned.Action == plan.ActionReplace && in.Operation.Action == plan.ActionUpdate
	if err := setResourcePolicy(resolver, res, &in); err != nil {
		return in, err
	}
	if in.Signals, err = s.signalsOf(resolver, res, in, before); err != nil {
		return in, err
	}
	if err := s.places.MissingAtStart(in.Operation, marks, before, compared).Err(); err != nil {
		return in, err
	}
	if err := s.checkPossibleLosses(planned, in.Operation, before, compared); err != nil {
		return in, err
	}
	s.addLive(&in, before)
	in.Guards = s.guards(in, before)
	if in.Operation.Action == plan.ActionCreate {
		var gone *state.Resource
		if in.Resend.Gone {
			gone = before
		}
		nameFor(s.working, &in, planned, gone, s.freshSuffix(planned))
	}
	if in.Operation.Action == plan.ActionReplace {
		in.FinalSnapshot = s.finalSnapshot(in.Operation, before, in.UpdateReplacePolicy)
		nameFor(s.working, &in, planned, before, s.freshSuffix(planned))
		if planned.Type != workingstate.TypeOf(before) {
			in.Route = ""
		} else if via, wanted := s.Request.Options.RecreateVia[planned.LogicalID]; wanted {
			in.Route = via
		}
	}
	return in, nil
}

// addLive tells an operation on an existing resource what the plan has found in AWS. The revert of drift makes it an update.
func (s *StackTurn) addLive(in *runstore.OperationInput, before *state.Resource) {
	id := in.Operation.LogicalID
	in.Overwrites = slices.Contains(s.Request.Forecast.Live[runstore.StackID(s.Header.Stack)].Overwritten, id)
	revert, planned := s.File.Reverts[id]
	if !planned || before == nil || in.Creates() {
		return
	}
	sameEntry := in.DeletionPolicy == before.DeletionPolicy && in.UpdateReplacePolicy == before.UpdateReplacePolicy &&
		slices.Equal(in.Dependencies, before.Dependencies)
	in.Revert = &runstore.Revert{Revert: revert, Only: in.Operation.Action == plan.ActionRecord && sameEntry}
	in.Operation.Action = plan.ActionUpdate
	in.Resend.Only = false
	in.TakesOver = false
}

// policyOf resolves a DeletionPolicy or an UpdateReplacePolicy, and returns "" if there is none. The planner has already validated it.
func policyOf(resolver *intrinsic.Resolver, name string, v any) (string, error) {
	if v == nil {
		return "", nil
	}
	resolved, err := resolver.Resolve(v, name)
	if err != nil {
		return "", err
	}
	text, _ := resolved.(string)
	return text, nil
}

// resolver returns a resolver for the current state. It treats a resource that is not in the state as pending.
func (s *StackTurn) resolver(ctx context.Context) (*intrinsic.Resolver, error) {
	if s.resolves == nil {
		s.places = s.File.Facts.Places(s.Sealing, s.Request.Stacks[0], s.tmpl, s.working.Masked)
		scope := s.places.Scope()
		var err error
		if scope.Resources, err = s.places.RevealAttributes(ctx, s.Header.Root, s.resources(), s.opsWithSecrets()); err != nil {
			return nil, err
		}
		s.resolves = intrinsic.NewResolver(scope)
	}
	return s.resolves, nil
}

// freshSuffix returns a new suffix for a generated name, for a stack without an instance ID. The suffix is derived from the run and the
// operation, so a retry gets the same one.
func (s *StackTurn) freshSuffix(planned plan.Operation) string {
	return runstore.IdempotencyToken(s.Header.RunID, planned.ID, "name", 1)[len("slipway-"):][:6]
}

// finalSnapshot returns the name of the snapshot that an operation takes before it deletes a resource, or "" if it takes none. A
// replacement that deletes first follows the template's UpdateReplacePolicy.
func (s *StackTurn) finalSnapshot(planned plan.Operation, before *state.Resource, updateReplacePolicy string) string {
	policy := planned.Policy
	if planned.Action == plan.ActionReplace {
		policy = updateReplacePolicy
	}
	deletes := planned.Action == plan.ActionDelete || planned.Action == plan.ActionReplace && planned.DeleteFirst
	if !deletes || policy != planner.PolicySnapshot || before == nil || s.Request.Options.SkipFinalSnapshot || s.working.Group.Disposable(stackgroup.KeyOf(before)) {
		return ""
	}
	if !planner.NeedsSnapshot(before.ResourceType) {
		return ""
	}
	return provider.FinalSnapshotName(before.ResourceType, before.PhysicalID, s.Header.RunID)
}

// nameFor sets the suffix of the generated name of an operation's resource. If the stack has an instance ID, the suffix is derived from it.
//
// An older stack has no instance ID. There, suffix distinguishes a replacement from the old resource, and a new resource from a retained
// one with the same logical ID. Other resources get no suffix, so that old releases of cdkd compute the same name when they update them.
func nameFor(ws *workingstate.State, in *runstore.OperationInput, planned plan.Operation, replaced *state.Resource, suffix string) {
	rec := ws.Record
	orphan := slices.IndexFunc(rec.Orphans, func(o state.Orphan) bool { return o.LogicalID == planned.LogicalID })
	if rec.StackInstanceID == "" {
		if replaced != nil || orphan >= 0 || slices.Contains(ws.Sidecar.Retained, planned.LogicalID) {
			in.NameSuffix = suffix
		}
		return
	}
	if ws.Persisted != nil && rec.Resources[planned.LogicalID] == nil {
		rec.Retire(planned.LogicalID, ws.Persisted.Resources[planned.LogicalID]) // it was removed after the last save
	}
	if orphan >= 0 {
		rec.Retire(planned.LogicalID, rec.Orphans[orphan].Resource) // earlier releases did not record its generation
	}
	in.NameGeneration = rec.NextGeneration(planned.LogicalID, replaced)
	in.NameEnd = state.NameSuffix(rec.StackInstanceID, planned.LogicalID, in.NameGeneration)
}

// mustReplace reports whether an earlier attempt has settled that a speculative replacement is necessary.
func mustReplace(last runlog.Op) bool {
	return last.Stage == retry.StageNotUpdatable || last.Action == plan.ActionReplace
}

// reassessed returns the operation on an existing resource with the action that it needs, now that its properties are resolved. The action
// becomes ActionRecord if nothing differs, an update if a speculative replacement is unnecessary, and a replacement if an update is not
// enough. A replacement that the plan was certain about stays one.
func reassessed(t *schema.Type, planned plan.Operation, before *state.Resource, props map[string]any) plan.Operation {
	if before == nil || planned.Action != plan.ActionUpdate && planned.Action != plan.ActionReplace {
		return planned
	}
	if planned.Role().Undo {
		if planned.Action == plan.ActionUpdate && reflect.DeepEqual(before.Properties, props) {
			planned.Action = plan.ActionRecord
		}
		return planned
	}
	if planned.Action == plan.ActionReplace && !planned.Speculative || before.ResourceType != planned.Type {
		return planned
	}
	switch action, _ := diff.Reassess(t, planned.Type, before.Properties, props); action {
	case diff.ActionNone:
		planned.Action = plan.ActionRecord
		planned.DeleteFirst = false
		if len(before.UnsettledProperties) > 0 && !unfinished.Awaits(before) {
			planned.Action = plan.ActionUpdate
		}
	case diff.ActionUpdate:
		planned.Action = plan.ActionUpdate
		planned.DeleteFirst = false
	case diff.ActionReplace:
		planned.Action = plan.ActionReplace
	}
	return planned
}
