package scheduler

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// recentWrites describes what this deployment has written among the resources that an operation relies on. AWS is eventually consistent, so
// these writes determine which errors are retried and how long an operation that runs code is delayed.
type recentWrites struct {
	provider.Writes
	// policy is the time of the latest write of an IAM policy.
	policy time.Time
}

func (w *recentWrites) add(more recentWrites) {
	w.Writes = laterWrites(w.Writes, more.Writes)
	w.policy = later(w.policy, more.policy)
}

func laterWrites(a, b provider.Writes) provider.Writes {
	return provider.Writes{Resource: later(a.Resource, b.Resource), Access: later(a.Access, b.Access)}
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// NotBefore implements plan.Delays. It returns when an operation may run code under the IAM policies that this deployment has written.
func (s *StackTurn) NotBefore(planned plan.Operation) time.Time {
	if !planned.RunsCode() {
		return time.Time{}
	}
	return s.policyBefore(planned).Add(clock.Wall(s.Clock)(plan.PolicyDelay))
}

// reportPolicyDelay says why a run waits although none of its operations is in flight.
func (s *StackTurn) reportPolicyDelay(ctx context.Context, next plan.Wave) {
	if next.Delayed == 0 || len(s.Unended()) > 0 {
		return
	}
	ev := runstore.RunEvent(s.Header, s.Number, runlog.WaitingForIAM)
	ev.Message = fmt.Sprintf("an IAM change needs up to %.0f s to take effect", plan.PolicyDelay.Seconds())
	s.Events.Write(ctx, ev)
}

func (s *StackTurn) policyBefore(planned plan.Operation) time.Time {
	return later(s.Header.PolicyWritten, s.accessWrites(planned.ID).policy)
}

// inheritWrites returns the header of a stack's run with the writes of the stacks that it depends on.
func (t *DeploymentTurn) inheritWrites(planned plan.Operation, child runlog.Header) runlog.Header {
	for _, d := range planned.DependsOn {
		child.PolicyWritten = later(child.PolicyWritten, t.Ops[d].PolicyWritten)
		child.Writes = laterWrites(child.Writes, t.Ops[d].Writes)
	}
	return child
}

// passWrites tells a stack's run that has not begun what the stacks that it depends on have written, if that still matters.
func (t *DeploymentTurn) passWrites(ctx context.Context, planned plan.Operation, child runlog.Header) error {
	known := child.Writes.Resource
	child = t.inheritWrites(planned, child)
	if child.Status != runlog.StatusNew || child.Writes.Resource.Equal(known) || !retry.RecentlyWritten(child.Writes.Resource, t.Clock.Now()) {
		return nil
	}
	if _, err := t.Runs.UpdateHeader(ctx, child); !errors.Is(err, runlog.ErrConflict) {
		return err
	}
	return nil // Another invocation of this turn has started the run.
}

// policyWritten returns when an operation changed the permissions of a role, or the zero time if it did not.
func policyWritten(planned plan.Operation, op runlog.Op) time.Time {
	permissions := func(raw json.RawMessage) (kept [5]any) {
		if r, _ := workingstate.DecodeResource(raw); r != nil {
			for i, name := range []string{"Policies", "ManagedPolicyArns", "PermissionsBoundary", "PolicyDocument", "Roles"} {
				kept[i] = r.Properties[name]
			}
		}
		return kept
	}
	if !planned.HoldsPolicy() || !changed(op) || planned.Action == plan.ActionDelete {
		return op.PolicyWritten
	}
	if planned.Action == plan.ActionUpdate && reflect.DeepEqual(permissions(op.Before), permissions(op.After)) {
		return time.Time{}
	}
	return op.FinishedAt
}

// writesOf returns what an operation has written. For a nested stack, those are the writes of its run.
func writesOf(op runlog.Op) provider.Writes {
	switch {
	case op.Kind != string(plan.KindResource) || !changed(op):
		return provider.Writes{}
	case op.ChildRun != "":
		return op.Writes
	case runstore.GrantsAccess(op.Type):
		return provider.Writes{Resource: op.FinishedAt, Access: op.FinishedAt}
	}
	return provider.Writes{Resource: op.FinishedAt}
}

// writesBefore returns the writes to an operation's direct dependencies, those that accessWrites finds, and those of the stacks that this
// one depends on or is nested in.
func (s *StackTurn) writesBefore(planned plan.Operation) provider.Writes {
	w := laterWrites(s.Header.Writes, s.accessWrites(planned.ID).Writes)
	for _, d := range predecessors(s.byID[planned.ID]) {
		w = laterWrites(w, writesOf(s.Ops[d]))
	}
	return w
}

// accessWrites returns this run's writes to the roles, keys and policies that an operation depends on, directly or indirectly, and to those
// attached to them, such as a role's policy. The result is cached for each operation.
func (s *StackTurn) accessWrites(id string) recentWrites {
	if w, known := s.access[id]; known {
		return w
	}
	if s.access == nil {
		s.access = map[string]recentWrites{}
	}
	s.access[id] = recentWrites{} // this ends the recursion in a cycle
	var w recentWrites
	for _, d := range predecessors(s.byID[id]) {
		for _, writer := range append([]string{d}, s.attached[d]...) {
			op := s.Ops[writer]
			at := writesOf(op).Access
			w.add(recentWrites{Writes: provider.Writes{Resource: at, Access: at}, policy: policyWritten(s.byID[writer], op)})
		}
		w.add(s.accessWrites(d))
	}
	s.access[id] = w
	return w
}

// attachedTo maps each operation on a role, a key or a policy to the operations on such resources that depend on it.
func attachedTo(byID map[string]plan.Operation) map[string][]string {
	attached := map[string][]string{}
	for id, op := range byID {
		if !runstore.GrantsAccess(op.Type) {
			continue
		}
		for _, d := range predecessors(op) {
			if runstore.GrantsAccess(byID[d].Type) {
				attached[d] = append(attached[d], id)
			}
		}
	}
	return attached
}

// predecessors returns the operations that one waits for. A revert waits for those of its dependencies even if they fail.
func predecessors(op plan.Operation) []string { return slices.Concat(op.DependsOn, op.After) }

// changed reports whether an operation has succeeded and changed a resource.
func changed(op runlog.Op) bool {
	return op.Status == runlog.OpSucceeded && !runstore.Unchanged(op) && op.Action != string(plan.ActionRecord)
}
