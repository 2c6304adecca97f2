package pipeline

import "github.com/slipway-cdk/slipway/cli/views"

// GitLabCounts is what a merge request shows of a plan, as artifacts:reports:terraform takes it
// (https://docs.gitlab.com/user/infrastructure/iac/mr_integration).
type GitLabCounts struct {
	Create int `json:"create"`
	Update int `json:"update"`
	Delete int `json:"delete"`
}

// GitLab counts the plans as Terraform would: a replacement creates and deletes.
func (r *Report) GitLab() GitLabCounts {
	c := views.CountPlan(r.Plans)
	return GitLabCounts{Create: c.Create + c.Replace, Update: c.Update, Delete: c.Delete + c.Replace}
}
