package pipeline

import "github.com/slipway-cdk/slipway/pkg/plan/plancheck"

// GitLabCounts is the plan summary for a merge request, in the format of artifacts:reports:terraform
// (https://docs.gitlab.com/user/infrastructure/iac/mr_integration).
type GitLabCounts struct {
	Create int `json:"create"`
	Update int `json:"update"`
	Delete int `json:"delete"`
	// Simulated is true in the sandbox.
	Simulated bool `json:"simulated,omitempty"`
}

// GitLab counts the planned changes. As in Terraform, a replacement counts as one create and one delete.
func (r *Report) GitLab() GitLabCounts {
	c := plancheck.Count(r.Plans)
	return GitLabCounts{Create: c.Create + c.Replace, Update: c.Update, Delete: c.Delete + c.Replace, Simulated: r.Simulated}
}
