package request

import (
	"github.com/slipway-cdk/slipway/internal/core/tasks"
	"github.com/slipway-cdk/slipway/internal/model/moves"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// Moves has what a deploy, its plan or a refactor needs to find the moves that are due, and to recognize an older commit.
type Moves struct {
	// Links are the entries of the app's file of moves whose chains concern a stack of the request.
	Links []moves.Link `json:"links,omitempty"`
	// Group is the group in which the source stacks that have left the app were looked for.
	Group string `json:"group,omitempty"`
	// Stateful lists the app's stateful resources by the StackRef of their outermost stack, in the accounts and regions of the request.
	Stateful map[string][]moves.Resource `json:"stateful,omitempty"`
	// Rights has what an admission policy says about a refactor of the links' stacks, by StackRef. A stack that it lacks has no limits.
	Rights map[string]MoveRights `json:"rights,omitempty"`
	// Prepared lists the moves that a rollout applies before it deploys. Only the plan for its approvers has them.
	Prepared []tasks.Move `json:"prepared,omitempty"`
	// Sources are the stacks outside the request from which a due move takes a resource. The deployment finds them.
	Sources []Stack `json:"-"`
}

// MoveRights is an admission policy's decision on moving the resources of a stack.
type MoveRights struct {
	Denied   *diag.Diagnostic `json:"denied,omitempty"`
	Approval *Approval        `json:"approval,omitempty"`
}

// RightsFor returns the policy's decision for an outermost stack.
func (m Moves) RightsFor(stack runlog.StackRef) MoveRights { return m.Rights[stack.String()] }

// Moved has the ETags of a stack's state before and after the moves of its deployment.
type Moved struct {
	Before string `json:"before"`
	After  string `json:"after"`
}

// Unmoved returns the ETag that a plan is bound to if the stack's state has the given one. The moves are part of the plan, so they don't
// count as a change of the state.
func (s Stack) Unmoved(etag string) string {
	if s.Moved != nil && etag == s.Moved.After {
		return s.Moved.Before
	}
	return etag
}
