package scheduler

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// AWS is eventually consistent, so what a deployment has written determines which errors are retried (writesBefore), and how long an
// operation that runs code is delayed (policyBefore). A retry costs nothing unless a call fails, so it counts more writes than the delay.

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
	return clock.Later(s.Header.PolicyWritten, s.policyWrite(planned.ID))
}

// inheritWrites returns the header of a stack's run with the writes of the stacks that it depends on.
func (t *DeploymentTurn) inheritWrites(planned plan.Operation, child runlog.Header) runlog.Header {
	for _, d := range planned.DependsOn {
		child.PolicyWritten = clock.Later(child.PolicyWritten, t.Ops[d].PolicyWritten)
		child.Writes = child.Writes.Later(t.Ops[d].Writes)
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

// writesBefore returns the writes that may explain an operation's error: those to its direct dependencies, those to any role, key or policy
// of this run, and those of the stacks that this one depends on or is nested in. Many templates don't order a resource after the policy
// that it needs, so a write that is in flight counts too.
func (s *StackTurn) writesBefore(planned plan.Operation) provider.Writes {
	access := s.accessWrites()
	at := access.latest
	if slices.ContainsFunc(access.underWay[planned.Phase], func(id string) bool { return id != planned.ID }) {
		at = clock.Later(at, s.Now())
	}
	w := s.Header.Writes.Later(provider.Writes{Resource: at, Access: at})
	for _, d := range predecessors(s.byID[planned.ID]) {
		w = w.Later(workingstate.WritesOf(s.Ops[d]))
	}
	return w
}

// accessWrites describes a run's operations on roles, keys and policies.
type accessWrites struct {
	// latest is when the last of them has succeeded.
	latest time.Time
	// underWay has those that are in flight or ready to begin.
	underWay map[plan.Phase][]string
}

func (s *StackTurn) accessWrites() *accessWrites {
	if s.access != nil {
		return s.access
	}
	if s.granting == nil {
		s.granting = []string{}
		for id, planned := range s.byID {
			writes := planned.Action != plan.ActionRecord && planned.Action != plan.ActionForget
			if writes && (runstore.GrantsAccess(planned.Type) || resourcetype.IsStack(planned.Type)) {
				s.granting = append(s.granting, id)
			}
		}
	}
	unfinished := func(id string) bool { return s.Ops[id].Status != runlog.OpSucceeded }
	s.access = &accessWrites{underWay: map[plan.Phase][]string{}}
	for _, id := range s.granting {
		planned := s.byID[id]
		switch op, begun := s.Ops[id]; {
		case op.Status.Ended():
			s.access.latest = clock.Later(s.access.latest, workingstate.WritesOf(op).Access)
		case resourcetype.IsStack(planned.Type):
		case begun, !slices.ContainsFunc(planned.DependsOn, unfinished):
			s.access.underWay[planned.Phase] = append(s.access.underWay[planned.Phase], id)
		}
	}
	return s.access
}

// policyWrite returns when this run last wrote an IAM policy that an operation depends on, directly or indirectly, or one that is attached
// to a role that it depends on. The result is cached for each operation.
func (s *StackTurn) policyWrite(id string) time.Time {
	if at, known := s.policies[id]; known {
		return at
	}
	if s.policies == nil {
		s.policies = map[string]time.Time{}
	}
	s.policies[id] = time.Time{} // this ends the recursion in a cycle
	var at time.Time
	for _, d := range predecessors(s.byID[id]) {
		for _, writer := range append([]string{d}, s.attached[d]...) {
			at = clock.Later(at, workingstate.PolicyWritten(s.byID[writer], s.Ops[writer]))
		}
		at = clock.Later(at, s.policyWrite(d))
	}
	s.policies[id] = at
	return at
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

// writtenNames returns the names of an operation's direct dependencies that this run has written.
func (s *StackTurn) writtenNames(planned plan.Operation) (names []string) {
	for _, d := range predecessors(s.byID[planned.ID]) {
		if op := s.Ops[d]; op.PhysicalID != "" && !workingstate.WritesOf(op).Resource.IsZero() {
			names = append(names, physical.Last(op.PhysicalID))
		}
	}
	return names
}
