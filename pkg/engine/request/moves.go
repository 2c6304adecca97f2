package request

import (
	"cmp"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
)

// Moves has what a deploy, its plan or a refactor needs to find the moves that are due, and to recognize an older commit.
type Moves struct {
	// Entries are those of the app's file of moves.
	Entries []moves.Entry `json:"entries,omitempty"`
	// App has the app's stacks, if it has entries or Stages. It lists the resources of those that a move may concern.
	App []moves.Stack `json:"app,omitempty"`
	// Departed are the stacks that have left the app's group.
	Departed []addrs.StackRef `json:"departed,omitempty"`
	// Links is what release 0.6.0 has stored instead of Entries and App.
	Links []moves.Link `json:"links,omitempty"`
	// Group is the group in which the source stacks that have left the app were looked for.
	Group string `json:"group,omitempty"`
	// Stateful lists the app's stateful resources by the StackRef of their outermost stack, in the accounts and regions of the request.
	Stateful map[string][]moves.Resource `json:"stateful,omitempty"`
	// Rights has what an admission policy says about a refactor of the links' stacks, by StackRef. A stack that it lacks has no limits.
	Rights map[string]MoveRights `json:"rights,omitempty"`
	// Policies are the plan policies of the control plane, if a stack has MoveRights.Within.
	Policies []plan.Policy `json:"policies,omitempty"`
	// Prepared lists the moves that a revert or a rollout has chosen. A plan shows them, and a deploy applies them.
	Prepared []tasks.Move `json:"prepared,omitempty"`
	// Sources are the stacks outside the request from which a due move takes a resource. The deployment finds them.
	Sources []Stack `json:"-"`
}

// MoveRights is an admission policy's decision on moving the resources of a stack.
type MoveRights struct {
	// Denied is set if the caller may not refactor the stack.
	Denied *diag.Diagnostic `json:"denied,omitempty"`
	// Within allows moves within the stack and its nested stacks despite Denied, because the caller's deploy could delete those resources.
	// It does not apply to a resource whose delete one of Moves.Policies would refuse.
	Within bool `json:"within,omitempty"`
	// Approval is needed for every move, whatever else the plan has.
	Approval *Approval `json:"approval,omitempty"`
}

// HasEntries reports whether the app has a file of moves.
func (m Moves) HasEntries() bool { return len(m.Entries)+len(m.Links) > 0 }

// MayBeDue reports whether a deploy with this request may have to move resources.
func (m Moves) MayBeDue() bool { return m.HasEntries() || len(m.Prepared) > 0 }

// Resolve returns the rules of the app's file of moves.
func (m Moves) Resolve() *moves.Resolution { return moves.Resolve(m.Entries, m.App, m.Departed) }

// RightsFor returns the policy's decision for an outermost stack.
func (m Moves) RightsFor(stack addrs.StackRef) MoveRights { return m.Rights[stack.String()] }

// Denial returns why the caller may not move a resource from one outermost stack to another or within one, or nil. It does not evaluate
// plan policies.
func (m Moves) Denial(source, target addrs.StackRef) *diag.Diagnostic {
	if source == target && m.RightsFor(source).Within {
		return nil
	}
	return cmp.Or(m.RightsFor(source).Denied, m.RightsFor(target).Denied)
}

// DemandMoveApprovals gives the moving stacks the approvals that admission has demanded for a move. They apply to every plan. Admission
// can't set them itself, because only the deployment finds out which moves are due.
func (r *Request) DemandMoveApprovals(moving map[addrs.StackRef]bool) {
	for _, stacks := range [][]Stack{r.Stacks, r.Moves.Sources} {
		for i, s := range stacks {
			needed := r.Moves.RightsFor(s.StackRef).Approval
			if needed != nil && moving[s.StackRef] {
				stacks[i].Approval = &Approval{Seconds: min(needed.Seconds, cmp.Or(s.Approval, needed).Seconds)}
			}
		}
	}
}

// ConvertArrivals turns the arrivals in a stored plan request of release 0.5.0 or earlier into Moves.Prepared.
func (r *Request) ConvertArrivals() {
	for _, s := range r.Stacks {
		if s.Restore == nil {
			continue
		}

		for _, name := range slices.Sorted(maps.Keys(s.Restore.Stacks)) {
			part := s.Restore.Stacks[name]
			for _, a := range part.Arrivals {
				m := tasks.Move{From: a.FromStack + "." + a.FromID, To: name + "." + a.LogicalID, Account: s.Account, Region: s.Region}
				r.Moves.Prepared = append(r.Moves.Prepared, m)
			}
			part.Arrivals = nil
			s.Restore.Stacks[name] = part
		}
	}
}

// Moved has the ETags of a stack's state before and after the moves of its deployment.
type Moved struct {
	Before string `json:"before"`
	After  string `json:"after"`
	// Counts is set for the stack's own run, which reports it.
	Counts MoveCounts `json:"counts,omitzero"`
}

// MoveCounts says how many resources a deployment has moved in a stack and its nested stacks.
type MoveCounts struct {
	// In counts those that have a new address there, and Out those that have left for another stack.
	In  int `json:"in,omitempty"`
	Out int `json:"out,omitempty"`
	// Unchanged counts those of In that are in the stack itself and have no other change.
	Unchanged int `json:"unchanged,omitempty"`
}

// Unmoved returns the ETag that a plan is bound to if the stack's state has the given one. The moves are part of the plan, so they don't
// count as a change of the state.
func (s Stack) Unmoved(etag string) string {
	if s.Moved != nil && etag == s.Moved.After {
		return s.Moved.Before
	}
	return etag
}
