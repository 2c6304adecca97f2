package scheduler

import (
	"encoding/json"
	"reflect"
	"time"

	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/provider/pace"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// written is what this deployment has written of the things that an operation relies on.
type written struct {
	// access: there is a role, policy or key among it.
	access bool
	// at is when the latest of it was, zero when there is nothing.
	at time.Time
	// policy is when the latest IAM policy among it was written.
	policy time.Time
}

func (w *written) add(more written) {
	w.access = w.access || more.access
	if more.at.After(w.at) {
		w.at = more.at
	}
	if more.policy.After(w.policy) {
		w.policy = more.policy
	}
}

// NotBefore implements plan.Delays. It returns when an operation may run code under the IAM policies that this run has written.
func (s *StackTurn) NotBefore(planned plan.Operation) time.Time {
	if !planned.RunsCode() {
		return time.Time{}
	}
	return s.behind(planned.ID).policy.Add(clock.Wall(s.Clock)(plan.PolicyDelay))
}

// policyWritten returns when an operation has changed the permissions of a role, or the zero time if it has not.
func policyWritten(planned plan.Operation, op runlog.Op) time.Time {
	permissions := func(raw json.RawMessage) (kept [5]any) {
		if r, _ := workingstate.DecodeResource(raw); r != nil {
			for i, name := range []string{"Policies", "ManagedPolicyArns", "PermissionsBoundary", "PolicyDocument", "Roles"} {
				kept[i] = r.Properties[name]
			}
		}
		return kept
	}
	if !planned.HoldsPolicy() || planned.Action == plan.ActionUpdate && reflect.DeepEqual(permissions(op.Before), permissions(op.After)) {
		return time.Time{}
	}
	return op.FinishedAt
}

// written finds what an operation refers to, and whatever of IAM or KMS is behind that or is attached to it (a policy to a role). What a
// stack that this one depends on, or is nested in, has written is not known here: it was before this run began.
func (s *StackTurn) written(planned plan.Operation) written {
	var w written
	if s.Header.Root != s.Header.RunID && len(s.Request.Stacks) > 0 && (len(s.Request.Stacks[0].DependsOn) > 0 || s.Request.Stacks[0].Passed != nil) {
		w = written{access: true, at: s.Header.StartedAt}
	}
	w.add(s.behind(planned.ID))
	for _, d := range s.byID[planned.ID].DependsOn {
		if op := s.Ops[d]; op.Kind == string(plan.KindResource) && changed(op) {
			w.add(written{at: op.FinishedAt})
		}
	}
	if planned.Action == plan.ActionDelete {
		w.at = time.Time{} // what it follows are other deletions
	}
	return w
}

// behind finds what this run has written of IAM or KMS behind an operation. It is found once for all that comes after.
func (s *StackTurn) behind(id string) written {
	if w, known := s.access[id]; known {
		return w
	}
	if s.access == nil {
		s.access = map[string]written{}
	}
	s.access[id] = written{} // a circle ends here
	var w written
	for _, d := range s.byID[id].DependsOn {
		for _, writer := range append([]string{d}, s.attached[d]...) {
			if op := s.Ops[writer]; grantsAccess(op.Type) && changed(op) {
				w.add(written{access: true, at: op.FinishedAt, policy: policyWritten(s.byID[writer], op)})
			}
		}
		w.add(s.behind(d))
	}
	s.access[id] = w
	return w
}

// attachedTo has, for each operation on something that grants access, those that depend on it and do so as well.
func attachedTo(byID map[string]plan.Operation) map[string][]string {
	attached := map[string][]string{}
	for id, op := range byID {
		if !grantsAccess(op.Type) {
			continue
		}
		for _, d := range op.DependsOn {
			if grantsAccess(byID[d].Type) {
				attached[d] = append(attached[d], id)
			}
		}
	}
	return attached
}

// changed reports whether an operation has written something.
func changed(op runlog.Op) bool {
	return op.Status == runlog.OpSucceeded && op.Reason != workingstate.ReasonUnchanged && op.Action != string(plan.ActionRecord)
}

// grantsAccess reports whether resources of a type decide what a role or a service may do.
func grantsAccess(typeName string) bool {
	switch pace.Service(typeName) {
	case "IAM", "KMS":
		return true
	}
	return false
}
