package spec

import (
	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/announce"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// Review is the open approval request of a rollout, with its plans.
type Review struct {
	// Reply is the ID of the approval request, which an approver's decision refers to. It is empty if the rollout is not waiting for an
	// approval.
	Reply string `json:"reply,omitempty"`
	Plans []Plan `json:"plans"`
	// Message is what the rollout's caller has said with --message.
	Message string `json:"message,omitempty"`
	// Reverted has one sentence for each environment that was reverted after an earlier stage of this rollout deployed it. The approver has to
	// acknowledge these reverts.
	Reverted []string `json:"reverted,omitempty"`
	// Actions says which decisions the caller can't make now.
	Actions standing.Actions `json:"actions,omitzero"`
	// CannotRetry is set if the rollout has failed, and a retry without --allow-stale would be refused or fail as stale.
	CannotRetry *diag.Diagnostic `json:"cannotRetry,omitempty"`
}

// Plan describes the changes that a step or a revert will make in one environment.
type Plan struct {
	Step rollout.Data `json:"step"`
	// Version is set only for a revert. It is the ID of the earlier rollout whose deployment is restored.
	Version string `json:"version,omitempty"`
	Run     string `json:"runId,omitempty"`
	// Commit and Subject describe the git commit that is deployed.
	Commit  string `json:"commit,omitempty"`
	Subject string `json:"subject,omitempty"`
	// Running has the commits that the stacks run now. It is empty if the plan is withheld.
	Running []approval.Running `json:"running,omitempty"`
	// SourceURL is the address of the pull request or job that the rollout's caller has reported.
	SourceURL string `json:"sourceUrl,omitempty"`
	// Locations are the accounts and regions of the stacks.
	Locations []announce.PlanLocation `json:"locations,omitempty"`
	// Summary counts the changes.
	Summary string `json:"summary"`
	// Stacks lists the changes in full, for each stack.
	Stacks   []plan.StackView `json:"stacks"`
	Warnings diag.Diagnostics `json:"warnings,omitempty"`
	// Withheld is true if Stacks was left empty because the admission policy does not allow the caller to plan or approve these stacks.
	Withheld bool `json:"withheld,omitempty"`
	// Error says why the step could not be planned in advance. The step is then planned when the rollout reaches it. The rollout fails if that
	// plan deletes or replaces anything.
	Error string `json:"error,omitempty"`
	// Stale lists the reasons why the plan is out of date. If there are any, the step would fail if it ran now.
	Stale []string `json:"stale,omitempty"`
	// Advised has the commands that Error and Stale advise.
	Advised diag.Advised `json:"advised,omitempty"`
}
