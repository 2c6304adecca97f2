// Package board works out where each app is on its way to production. `slipway rollout list` and the console print the result.
//
// What a stack runs comes from its record in package deployed, whether a rollout or a plain deploy has written that. Rollouts add the
// columns and the further lines of a cell. The board reads their index, and the events of each app's open and newest ones. Of those reads,
// only the index grows with the number of finished rollouts. It reads no state, except before it advises a retry.
//
// apps.go groups the stacks into rows, and columns.go into columns. running.go says what a cell runs, and activity.go what a rollout does
// there. tables.go puts them together.
package board

import (
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/freeze"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// Board has the apps and the freezes that a caller may see. Its lists are never nil.
type Board struct {
	Tables []Table `json:"tables"`
	// Freezes are the current and coming freezes of the stacks on the board, in the order in which they begin.
	Freezes []Freeze `json:"freezes"`
	// Requests are the deploys and uploads that wait or have not succeeded, and that belong to no cell. Only AddRuns sets them.
	Requests []Request `json:"requests,omitempty"`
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
	// Environments are in the order of the apps' flows. Those that no flow has follow in alphabetical order.
	Environments []string `json:"environments"`
	Apps         []App    `json:"apps"`
}

// App is a row of a table.
type App struct {
	// Stacks are the sorted names of the app's stacks in all environments.
	Stacks []string `json:"stacks"`
	// Place has the accounts and regions of the stacks. It is set only if another row has one of these names.
	Place string `json:"place,omitempty"`
	// Cells has one element for each of the table's environments.
	Cells []Cell `json:"cells"`
}

// Cell is an app in one environment.
type Cell struct {
	// Running has what the stacks run, the newest first. It is empty if nothing is deployed, and has several elements if the stacks differ.
	Running []Running `json:"running"`
	// Activity tells of newer versions, of failures and of reverts, the oldest first.
	Activity []Activity `json:"activity"`
	// Frozen is true if a freeze of one of the stacks is in force.
	Frozen bool `json:"frozen,omitempty"`
	// Drifted counts the resources that have drifted, or may still differ.
	Drifted int `json:"drifted,omitempty"`
	// Stacks has the cell's stacks.
	Stacks []CellStack `json:"stacks,omitempty"`
}

// CellStack is a stack of a cell. Deployed is the end of its last successful deploy, if one is known.
type CellStack struct {
	addrs.StackRef
	Deployed time.Time `json:"deployed,omitzero"`
}

// Origin is what a line of a cell is about, and where it links to.
type Origin struct {
	// Name is the short commit, or else the version, or else the end of the run's ID. If two versions in a row have one commit, it also has
	// the end of the version. It is empty for the activity of `slipway rollout revert`.
	Name string `json:"name,omitempty"`
	// Rollout is the ID of the rollout that the line links to. Run is that of the deployment, and is set only for a plain deploy.
	Rollout string `json:"rollout,omitempty"`
	Run     string `json:"run,omitempty"`
	// Version is the ID of the rollout that has supplied the assembly. It is empty for a plain deploy.
	Version string `json:"version,omitempty"`
	Commit  string `json:"commit,omitempty"`
	Subject string `json:"subject,omitempty"`
}

// NotConfirmed is the mark of stacks without a record of their last successful deploy, as release 0.11.0 and cdkd leave them.
const NotConfirmed deployed.Mark = "not confirmed"

// Running is what some stacks of a cell run.
type Running struct {
	Origin
	// Since is zero if no successful deploy is known.
	Since time.Time `json:"since,omitzero"`
	// Mark says why the stacks may run something else.
	Mark   deployed.Mark `json:"mark,omitempty"`
	Stacks []string      `json:"stacks"`
}

// Activity is what a rollout does in an environment, or how a rollout or a deploy has ended there.
type Activity struct {
	Origin
	Standing standing.Standing `json:"standing"`
	// Text follows the name, as in "waits for an approval" or "was refused by a freeze".
	Text string `json:"text"`
	// Frozen is true if a freeze would now refuse the step that waits or has failed.
	Frozen bool `json:"frozen,omitempty"`
	// Next is the command that lets the rollout continue, such as "slipway runs approve ID". It is empty if that would be in vain.
	Next string `json:"next,omitempty"`
	// Advised has the data of Next.
	Advised diag.Advised `json:"advised,omitempty"`
	// Approval is the request that Next approves.
	Approval *standing.Pending `json:"approval,omitempty"`
}

// advising returns the activity with the command that lets its rollout go on.
func (a Activity) advising(command diag.Command) Activity {
	a.Next = command.Line()
	a.Advised = diag.Say(command).Advised
	return a
}

func (a *Activity) withdrawAdvice() {
	a.Next = ""
	a.Advised = nil
}

// withhold takes back the advice to approve, and says why.
func (a *Activity) withhold(why string) {
	if a.Approval != nil {
		a.Text += ", but " + why
		a.Approval = nil
		a.withdrawAdvice()
	}
}

// Freeze is a freeze of some stacks on the board.
type Freeze struct {
	freeze.Notice
	// Stacks and Environments are the sorted names of the frozen stacks on the board, and of their environments.
	Stacks       []string `json:"stacks"`
	Environments []string `json:"environments"`
}
