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
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// recentWrites describes what this deployment has written among the resources that an operation relies on. AWS is eventually consistent, so
// these writes determine which errors are retried and how long an operation that runs code is delayed.
type recentWrites struct {
	// access is true if the writes include an IAM or KMS resource.
	access bool
	// at is the time of the latest write, or zero if there is none.
	at time.Time
	// policy is the time of the latest write of an IAM policy.
	policy time.Time
}

func (w *recentWrites) add(more recentWrites) {
	w.access = w.access || more.access
	w.at = later(w.at, more.at)
	w.policy = later(w.policy, more.policy)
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

// passPolicyTime tells a stack's run that has not begun when the stacks that it depends on last wrote a policy, if that still matters.
func (t *DeploymentTurn) passPolicyTime(ctx context.Context, planned plan.Operation, child runlog.Header) error {
	known := child.PolicyWritten
	for _, d := range planned.DependsOn {
		child.PolicyWritten = later(child.PolicyWritten, t.Ops[d].PolicyWritten)
	}
	if child.Status != runlog.StatusNew || child.PolicyWritten.Equal(known) || t.Clock.Now().Sub(child.PolicyWritten) > plan.PolicyDelay {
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

// writesBefore returns the writes to an operation's direct dependencies, together with those that accessWrites finds. The writes of a stack
// that this one depends on or is nested in are unknown here. They are assumed to include IAM, and to date from the start of this run.
func (s *StackTurn) writesBefore(planned plan.Operation) recentWrites {
	var w recentWrites
	if s.Header.Root != s.Header.RunID && len(s.Request.Stacks) > 0 && (len(s.Request.Stacks[0].DependsOn) > 0 || s.Request.Stacks[0].Passed != nil) {
		w = recentWrites{access: true, at: s.Header.StartedAt}
	}
	w.add(s.accessWrites(planned.ID))
	for _, d := range predecessors(s.byID[planned.ID]) {
		if op := s.Ops[d]; op.Kind == string(plan.KindResource) && changed(op) {
			w.add(recentWrites{at: op.FinishedAt})
		}
	}
	return w
}

// accessWrites returns this run's writes to the IAM and KMS resources that an operation depends on, directly or indirectly, and to those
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
			if op := s.Ops[writer]; (runstore.GrantsAccess(op.Type) || !op.PolicyWritten.IsZero()) && changed(op) {
				w.add(recentWrites{access: true, at: op.FinishedAt, policy: policyWritten(s.byID[writer], op)})
			}
		}
		w.add(s.accessWrites(d))
	}
	s.access[id] = w
	return w
}

// attachedTo maps each operation on an IAM or KMS resource to the operations on such resources that depend on it.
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
