package run

import (
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/revert"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Submission is what a caller chooses for a run. Package submit turns it into a Request.
type Submission struct {
	Command runlog.Command
	Of      runlog.Command // for a plan run, the command to plan
	Options request.Options
	PlanRun string
	Caller  string
	// ShowPlan makes a deploy without a PlanRun report its own plan. It needs plane.Capabilities.OwnPlan.
	ShowPlan bool
	// Unreviewed is true if the caller would have deployed any plan, as with --yes. A risk that the plan has not shown is then only a
	// warning. A deploy without a PlanRun is always unreviewed.
	Unreviewed bool
	// Consented has the losses that a person has agreed to, at a terminal, in an approval or by a saved plan. planrisk.ConsentTo returns it.
	Consented []plan.Consent
	// CreatedBefore has the stores that an interrupted attempt at this deploy may have created. They still count as new. planrisk.CreatedBefore
	// returns it. Only a resumed command and a rollout set it.
	CreatedBefore []plan.NewStore
	// PreparedMoves becomes request.Moves.Prepared. Only a rollout sets it.
	PreparedMoves []tasks.Move
	// Chosen has the versions that a submission with Options.Revert returns to. Only a rollout sets it.
	Chosen *revert.Chosen
	// SourceURL is the address of the pull request or job that requests the run, where it is known.
	SourceURL string
	// Commit is the git commit of the app, where it is known.
	Commit string
	// Subject is the first line of that commit's message.
	Subject string
	// Message is what the caller says about the request, for approvers and the audit trail.
	Message string
	// Detach is true if the run has to continue after the submitting process has exited.
	Detach bool
	// Watch is true if `slipway watch` requests the run. The run then treats unfinished resources as --no-wait does, and a control plane
	// sends no message about its failure.
	Watch bool
	// Hotswap is true for a deploy with --hotswap. Like one of `slipway watch`, it does not wait for the tasks of an ECS service.
	Hotswap bool
	// Transient is true for a plan run that only the submitting process uses. A mode need not store such a run.
	Transient bool
	// Executed is true for a plan that the caller goes on to carry out.
	Executed bool
	// ReadOnly is true if the user's command changes nothing. Interrupted runs are then reported instead of recovered.
	ReadOnly bool
	// Reverts limits a rollback to the runs whose IDs begin with one of these prefixes. A control plane does not support it.
	Reverts []string
	// Parameters are the values of template parameters, by assembly.Stack.ID and parameter name. NoEcho values are in plain text here.
	// They are moved into the run's vault before anything is stored.
	Parameters map[string]map[string]string
}

// Deploys reports whether the submission needs the app's templates. That is true of a deploy and its plan unless they revert, and of a task
// that asks for them.
func (s Submission) Deploys() bool {
	deploys := s.Command == runlog.CommandDeploy || (s.Command == runlog.CommandPlan && s.Of == runlog.CommandDeploy)
	return s.Options.Revert == nil && (deploys || (s.Options.Task != nil && s.Options.Task.Templates))
}

// PlansFor returns runlog.Audit.For.
func (s Submission) PlansFor() runlog.Command {
	if s.Command != runlog.CommandPlan || !s.Executed {
		return ""
	}
	return s.Of
}
