package scheduler

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/livemodel"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/ownstack"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/state/resend"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// This file is the one place that decides what happens to a stale resource (state.Stale), in a deploy and in a rollback.

// resendStale changes the input of an operation on a stale resource. If the resource is gone, the operation creates it. Otherwise it sends
// the properties that refer to the recreated resource. in must have its properties, and the action that they alone would need.
func (s *StackTurn) resendStale(ctx context.Context, planned plan.Operation, in *runstore.OperationInput, before *state.Resource) error {
	if last := s.Ops[planned.ID]; foundGone(planned, last) {
		recreateGone(in, last.Action)
		return nil
	}
	names := s.working.Stale[planned.LogicalID].Names
	isNew := in.Creates() && planned.Action != plan.ActionUpdate
	if len(names) == 0 || before == nil || isNew || provider.IsCustom(planned.Type) {
		return nil
	}
	t, _ := s.File.Facts.Types.Lookup(planned.Type)
	sent, unsent := resend.Split(t, before, in.Properties, names, s.File.Attributes[planned.LogicalID])
	in.Resend = runstore.Resend{Names: names, Only: in.Operation.Action == plan.ActionRecord}
	if in.Nested() {
		if len(sent) > 0 {
			in.Operation.Action = plan.ActionUpdate
		}
		return nil
	}
	live, err := s.Writer.Live.Read(ctx, s.Header.Stack, before, provider.Request{LogicalID: planned.LogicalID, Registered: in.Schema})
	switch {
	case provider.KindOf(err) == provider.KindThrottled, provider.KindOf(err) == provider.KindUnavailable, ctx.Err() != nil:
		return fmt.Errorf("reading %s after the recreation of what it refers to: %w", planned.LogicalID, cmp.Or(err, ctx.Err()))
	case provider.IsNotFound(err) && diff.Stateful(before):
		in.Resend.Unsent = &runlog.Unsent{Reason: "it no longer exists, and would be empty if it were created again", Gone: true}
		return nil
	case provider.IsNotFound(err):
		recreateGone(in, s.actionForGone(planned))
		in.Resend.Gone = ownstack.Of(before) == nil // Otherwise its stack has to be deleted.
		return nil
	case planned.Action == plan.ActionReplace && !diff.Stateful(before) && lostReference(unsent, before.Properties, live.Properties, names):
		in.Operation = planned // The plan shows this replacement, and only that can restore the reference.
		in.Resend = runstore.Resend{}
		return nil
	}
	if before.ProvisionedBy == string(provider.RouteCloudControl) && hasWriteOnly(t, before) {
		// Each patch carries the write-only values, such as a password, so it is sent only for a reference that AWS has lost.
		sent = slices.DeleteFunc(sent, func(name string) bool { return !lacksReference(before.Properties[name], live.Properties[name], names) })
	}
	switch {
	case len(sent) > 0 && !in.Resend.Only && (in.OwnStack || ownstack.Of(before) != nil):
		in.Resend.Unsent = &runlog.Unsent{Reason: "CloudFormation sends only the properties that have changed", Retry: true}
		return nil
	case len(unsent) > 0:
		in.Resend.Unsent = &runlog.Unsent{Reason: "an update can't send its unchanged " + strings.Join(unsent, ", ")}
	}
	in.Resend.Properties = sent
	if len(sent) > 0 && in.Resend.Only {
		in.Operation.Action = plan.ActionUpdate
	}
	return nil
}

// mayKeepReference reports whether a replacement is planned for a stale resource, and the user has not asked for it. The plan takes a
// reference to a new resource for a changed value. If that resource has the names of an earlier one, as after `slipway state rm`, the value
// may be the same, and the replacement would be the old resource again.
func (s *StackTurn) mayKeepReference(planned plan.Operation) bool {
	id := planned.LogicalID
	_, stale := s.working.Stale[id]
	_, changesRoute := s.Request.Options.RecreateVia[id]
	requested := changesRoute || slices.Contains(s.Request.Options.Recreate, planner.ResourceAddress(s.Header.Stack.Name, id))
	return stale && !requested && planned.Action == plan.ActionReplace && !planned.DeleteFirst
}

// foundGone reports whether an earlier attempt of an operation has found its resource gone, and has begun to create it.
func foundGone(planned plan.Operation, last runlog.Op) bool {
	return last.Stage == retry.StageDeleted && planned.Action != plan.ActionCreate && (!planned.DeleteFirst || last.Action == plan.ActionCreate)
}

// recreateGone turns an operation into a create or a replacement whose old resource is deleted already.
func recreateGone(in *runstore.OperationInput, action plan.Action) {
	in.Operation.Action = action
	in.Operation.DeleteFirst = true
	in.Operation.Retain = false
	in.Attempted = nil
	in.Resend.Gone = true
	if action == plan.ActionCreate {
		in.Before = runlog.Entry{}
	}
}

// actionForGone says how to record the creation of a resource that is gone. A rollback deletes what is created, and brings back what is
// replaced. So the resource follows the dependency that it was lost with.
func (s *StackTurn) actionForGone(planned plan.Operation) plan.Action {
	action := plan.ActionReplace
	if planned.Phase == plan.PhaseRollback || ownstack.Of(s.working.Record.Resources[planned.LogicalID]) != nil {
		return action
	}
	for _, id := range s.File.Dependencies[planned.LogicalID] {
		switch op := s.Ops[id]; {
		case op.Action == plan.ActionReplace && workingstate.HasChanged(op), len(op.Recreated) > 0, workingstate.HasChanged(s.Ops[operation.FirstID(id)]):
			return plan.ActionReplace
		case op.Action == plan.ActionCreate:
			action = plan.ActionCreate
		}
	}
	return action
}

// lostReference reports whether one of the properties has a live value that no longer refers to the names.
func lostReference(properties []string, declared, live map[string]any, names []string) bool {
	return slices.ContainsFunc(properties, func(name string) bool {
		return live[name] != nil && !physical.Mentions(live[name], physical.Mentioned(declared[name], names))
	})
}

// lacksReference reports whether a live value refers to the names less often than the declared one.
func lacksReference(declared, live any, names []string) bool {
	names = physical.Mentioned(declared, names) // The others include the unique ID that AWS shows for a deleted role.
	count := func(v any) (n int) {
		jsonvalue.Walk(v, nil, func(_ []string, leaf any) {
			if physical.Mentions(leaf, names) {
				n++
			}
		})
		return n
	}
	return count(live) < count(declared)
}

func hasWriteOnly(t *schema.Type, r *state.Resource) bool {
	return t != nil && !jsonvalue.Equal(r.Properties, livemodel.Without(r.Properties, nil, t.IsWriteOnly))
}

// postponeResend leaves a stale resource to the next deploy. in must have no other reason for a request.
func postponeResend(in *runstore.OperationInput, planned plan.Operation, why string) {
	in.Operation = planned
	in.Operation.Action = plan.ActionRecord
	in.Operation.DeleteFirst = false
	in.Resend = runstore.Resend{Only: true, Unsent: &runlog.Unsent{Reason: why, Retry: true}}
}

// reasonSecret is why a resource is not written again if that needs a secret.
const reasonSecret = "that needs a secret which this run does not have"

// resendInRollback is resendStale for an operation of a rollback.
func (s *StackTurn) resendInRollback(ctx context.Context, planned plan.Operation, in *runstore.OperationInput, before *state.Resource) error {
	followUp := planned.Role().FollowUp
	_, stale := s.working.Stale[planned.LogicalID]
	same := before != nil && in.Attempted == nil && in.Secrets == nil && reflect.DeepEqual(before.Properties, in.Properties)
	if same && planned.Action == plan.ActionUpdate && (followUp || (stale && !in.Nested() && in.Former == nil && in.Restores == nil)) {
		in.Operation.Action = plan.ActionRecord
	}

	// Neither a follow-up nor a change of the entry has its secrets yet, because they usually send nothing.
	maySend := (followUp && (stale || !same)) || (planned.Action == plan.ActionRecord && stale)
	if maySend && plan.Unrestorable(before) != "" {
		if err := s.Sealing.RestoreValues(ctx, in, in.Stored); err != nil {
			return err
		}
		if plan.MaskedPath(in.Properties) != "" {
			postponeResend(in, planned, reasonSecret)
			return nil
		}
	}

	if err := s.resendStale(ctx, planned, in, before); err != nil {
		return err
	}
	if in.Creates() && planned.Action != plan.ActionCreate && planned.Action != plan.ActionReplace {
		nameFor(s.working, in, planned, before, s.freshSuffix(planned))
		return nil
	}
	if !followUp || same || in.Nested() {
		return nil
	}
	t, _ := s.File.Facts.Types.Lookup(planned.Type)
	if action, _ := diff.Reassess(t, planned.Type, before.Properties, in.Recordable()); action == diff.ActionReplace {
		postponeResend(in, planned, "it has to be replaced to refer to the new resource")
	}
	return nil
}

// withFollowUps adds the follow-ups to the plan of the automatic rollback.
func (s *StackTurn) withFollowUps(undo plan.Plan) plan.Plan {
	reverted := map[string]workingstate.Reverted{}
	for _, op := range undo.Operations {
		if op.Undoes == "" {
			continue
		}
		before := runstore.Resource(s.Ops[op.Undoes].Before)
		reverted[op.Undoes] = workingstate.Reverted{Before: before, Recreated: s.Ops[op.Undoes].Recreated}
	}
	undo, _ = workingstate.FollowUps{Record: s.working.Record, Reverted: reverted, Stale: s.working.StaleNames(nil), Types: s.File.Facts.Types}.Add(undo)
	return undo
}
