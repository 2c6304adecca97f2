// Package board works out where each app is on its way to production. `slipway rollout list` and the console print the result.
//
// Rollouts that share a stack are one app. The board is built from the index of rollouts, the deployed versions, and the events of each
// app's open and newest rollouts. Of those reads, only the index grows with the number of finished rollouts.
package board

import (
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
)

// Board has the apps and the freezes that a caller may see. Its lists are never nil.
type Board struct {
	Tables []Table `json:"tables"`
	// Freezes are the current and coming freezes of the stacks on the board, in the order in which they begin.
	Freezes []Freeze `json:"freezes"`
}

// ActivitiesOf returns what the board says about a rollout.
func (b Board) ActivitiesOf(id string) (list []Activity) {
	for _, t := range b.Tables {
		for _, app := range t.Apps {
			for _, cell := range app.Cells {
				list = append(list, cell.Activity...)
			}
		}
	}
	return slices.DeleteFunc(list, func(a Activity) bool { return a.Rollout != id })
}

// HoldsBack reports whether a freeze would now refuse the step that a rollout is at.
func (b Board) HoldsBack(id string) bool {
	return slices.ContainsFunc(b.ActivitiesOf(id), func(a Activity) bool { return a.Frozen })
}

// Table has the apps with the same environments, sorted by their stacks' names.
type Table struct {
	// Environments are in the order of the apps' newest flows.
	Environments []string `json:"environments"`
	Apps         []App    `json:"apps"`
}

// App is a row of a table.
type App struct {
	// Stacks are the sorted names of the app's stacks in all environments.
	Stacks []string `json:"stacks"`
	// Cells has one element for each of the table's environments.
	Cells []Cell `json:"cells"`
}

// Cell is an app in one environment.
type Cell struct {
	// Running has the versions that the stacks are at. It is empty if nothing is deployed, and has several elements if the stacks differ.
	Running []Running `json:"running"`
	// Activity tells of newer versions and of reverts, the oldest rollout first.
	Activity []Activity `json:"activity"`
	// Frozen is true if a freeze of one of the stacks is in force.
	Frozen bool `json:"frozen,omitempty"`
}

// Running is a version that some stacks of a cell are at.
type Running struct {
	// Version is the ID of the rollout that supplied the assembly.
	Version string `json:"version"`
	Commit  string `json:"commit,omitempty"`
	Subject string `json:"subject,omitempty"`
	// Since is zero if the version's deploy has not succeeded.
	Since time.Time `json:"since,omitzero"`
	// Status is that of versions.Deployed.
	Status string   `json:"status"`
	Stacks []string `json:"stacks"`
}

// Note returns the words for a status other than DEPLOYED, or "".
func (r Running) Note() string {
	switch r.Status {
	case versions.StatusIncomplete:
		return "incomplete"
	case versions.StatusUnhealthy:
		return "unhealthy"
	case versions.StatusChanged:
		return "changed outside a rollout"
	}
	return ""
}

// State says what a rollout does in an environment, or how it has ended there.
type State string

// The values of Activity.State.
const (
	Deploying     State = "deploying"
	Baking        State = "baking"
	Waiting       State = "waiting"
	NeedsApproval State = "needsApproval"
	Paused        State = "paused"
	Reverting     State = "reverting"
	Reverted      State = "reverted"
	Failed        State = "failed"
	Refused       State = "refused"
	Rejected      State = "rejected"
	Cancelled     State = "cancelled"
)

// Activity is what a rollout does in an environment, or how it has ended there.
type Activity struct {
	Rollout string `json:"rollout"`
	// Version, Commit and Subject describe the version that Text is about. They are empty for the rollout of `slipway rollout revert`.
	Version string `json:"version,omitempty"`
	Commit  string `json:"commit,omitempty"`
	Subject string `json:"subject,omitempty"`
	State   State  `json:"state"`
	// Text follows the commit, as in "waits for an approval" or "refused by a freeze".
	Text string `json:"text"`
	// Frozen is true if a freeze would now refuse the step that waits or has failed.
	Frozen bool `json:"frozen,omitempty"`
	// Next is the command that lets the rollout continue, such as "slipway runs approve ID". It is empty if a freeze would refuse it.
	Next string `json:"next,omitempty"`
}

// Freeze is what a caller may know of a freeze. It has neither the selectors nor the exceptions.
type Freeze struct {
	Reason string `json:"reason"`
	// From is zero if the freeze has been in force since it was stored.
	From  time.Time `json:"from,omitzero"`
	Until time.Time `json:"until"`
	// Current is false for a coming freeze.
	Current bool `json:"current"`
	// Stacks and Environments are the sorted names of the frozen stacks on the board, and of their environments.
	Stacks       []string `json:"stacks"`
	Environments []string `json:"environments"`
}
