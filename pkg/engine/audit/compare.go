package audit

import (
	"cmp"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// Revision is a commit, and the address of the pull request or job that has reported it. Either may be empty.
type Revision struct{ Commit, SourceURL string }

// These match the addresses that the command line records in GitHub Actions and GitLab. Their group is the repository. It has only the
// characters that both allow in a path, so a link needs no escaping anywhere.
var (
	gitHubSource = lazy.Regexp(`^(https://[\w.-]+(?::\d+)?(?:/[\w.-]+){2})/(?:pull|actions/runs)/\d+$`)
	gitLabSource = lazy.Regexp(`^(https://[\w.-]+(?::\d+)?(?:/[\w.-]+){2,})/-/(?:merge_requests|jobs)/\d+$`)
)

// CompareURL returns the address of the page of GitHub or GitLab that lists the commits which newer has and older lacks. It returns ""
// unless these are two different commits of clean work trees, at least one has an address, and all addresses are in one repository.
func CompareURL(older, newer Revision) string {
	from := Commit(older.Commit)
	to := Commit(newer.Commit)
	if !isClean(from) || !isClean(to) {
		return ""
	}
	if strings.HasPrefix(from, to) || strings.HasPrefix(to, from) { // An archive may abbreviate its commit.
		return ""
	}

	page := comparisonsOf(cmp.Or(newer.SourceURL, older.SourceURL))
	if page == "" || !strings.EqualFold(page, comparisonsOf(cmp.Or(older.SourceURL, newer.SourceURL))) {
		return ""
	}
	return page + from + "..." + to
}

func isClean(commit string) bool { return commit != "" && !strings.HasSuffix(commit, "-dirty") }

// comparisonsOf returns the beginning of the addresses that compare commits in the repository of a pull request or job, or "".
func comparisonsOf(sourceURL string) string {
	if strings.Contains(sourceURL, "/../") || strings.Contains(sourceURL, "/./") { // A browser would open another repository.
		return ""
	}
	if m := gitLabSource().FindStringSubmatch(sourceURL); m != nil {
		return m[1] + "/-/compare/"
	}
	if m := gitHubSource().FindStringSubmatch(sourceURL); m != nil {
		return m[1] + "/compare/"
	}
	return ""
}
