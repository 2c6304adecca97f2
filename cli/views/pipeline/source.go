package pipeline

import (
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/audit"
)

// SourceURL returns the address of the pull request that a job of GitHub Actions or GitLab runs for, or else that of the job. It returns ""
// outside such a job.
//
// The variables are those of https://docs.github.com/actions/reference/workflows-and-actions/variables and
// https://docs.gitlab.com/ci/variables/predefined_variables/.
func SourceURL(getenv func(string) string) string {
	server := getenv("GITHUB_SERVER_URL")
	repository := getenv("GITHUB_REPOSITORY")
	onGitHub := server != "" && repository != ""
	pull, isPull := strings.CutPrefix(getenv("GITHUB_REF"), "refs/pull/")
	address := getenv("CI_JOB_URL")
	switch {
	case onGitHub && isPull:
		number, _, _ := strings.Cut(pull, "/")
		address = server + "/" + repository + "/pull/" + number
	case onGitHub && getenv("GITHUB_RUN_ID") != "":
		address = server + "/" + repository + "/actions/runs/" + getenv("GITHUB_RUN_ID")
	case getenv("CI_MERGE_REQUEST_PROJECT_URL") != "" && getenv("CI_MERGE_REQUEST_IID") != "":
		address = getenv("CI_MERGE_REQUEST_PROJECT_URL") + "/-/merge_requests/" + getenv("CI_MERGE_REQUEST_IID")
	}
	return audit.SourceURL(address)
}
