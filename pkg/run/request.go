package run

import (
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// Submission is what a caller decides about a run; the plane turns it into a Request.
type Submission struct {
	Command runlog.Command
	Of      runlog.Command // plan runs: the command whose plan is wanted
	Options request.Options
	PlanRun string
	Caller  string
	// Commit is the git commit of the app, where it is known.
	Commit string
	// Detach: the run is to go on when the process that submits it has ended.
	Detach bool
	// Parameters are values for the parameters of templates, by assembly.Stack.ID and parameter name. Those of
	// NoEcho parameters are in clear here: the plane puts them into the run vault before it stores anything.
	Parameters map[string]map[string]string
}

// Deploys reports whether the run, or the one whose plan is wanted, deploys: only that, and a task that says so, needs templates.
func (s Submission) Deploys() bool {
	return s.Command == runlog.CommandDeploy || s.Command == runlog.CommandPlan && s.Of == runlog.CommandDeploy ||
		s.Options.Task != nil && s.Options.Task.Templates
}
