package audit_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/audit"
)

func TestOnlyTwoCleanCommitsOfOneRepositoryAreCompared(t *testing.T) {
	const (
		pull   = "https://github.com/acme/shop/pull/12"
		job    = "https://github.com/acme/shop/actions/runs/7"
		gitHub = "https://github.com/acme/shop/compare/1111111...2222222"
		group  = "https://git.example:8443/acme/web/shop"
	)
	for _, c := range []struct{ name, from, fromURL, to, toURL, want string }{
		{"a job and a pull request", "1111111", job, "2222222", pull, gitHub},
		{"only the newer has an address", "1111111", "", "2222222", job, gitHub},
		{"only the older has an address", "1111111", job, "2222222", "", gitHub},
		{"a subgroup of GitLab", "1111111", group + "/-/jobs/1", "2222222", group + "/-/merge_requests/2", group + "/-/compare/1111111...2222222"},
		{"no address", "1111111", "", "2222222", "", ""},
		{"two repositories", "1111111", "https://github.com/acme/other/pull/1", "2222222", pull, ""},
		{"two hosts", "1111111", job, "2222222", "https://github.example/acme/shop/pull/1", ""},
		{"the older address has another form", "1111111", "https://ci.example/build/4", "2222222", pull, ""},
		{"the newer address has another form", "1111111", job, "2222222", pull + "/files", ""},
		{"HTTP", "1111111", "", "2222222", "http://github.com/acme/shop/pull/12", ""},
		{"markup in the path", "1111111", "", "2222222", "https://github.com/acme/shop)[x](y/pull/12", ""},
		{"a path that leaves its repository", "1111111", "", "2222222", "https://git.example/acme/shop/../../other/x/-/jobs/1", ""},
		{"the same commit", "1111111", job, "1111111", pull, ""},
		{"the same commit, abbreviated", "1111111abc", job, "1111111", pull, ""},
		{"the older is dirty", "1111111-dirty", job, "2222222", pull, ""},
		{"the newer is dirty", "1111111", job, "2222222-dirty", pull, ""},
		{"a commit is missing", "", job, "2222222", pull, ""},
		{"a commit is not a hash", "main?x=", job, "2222222", pull, ""},
	} {
		got := audit.CompareURL(audit.Revision{Commit: c.from, SourceURL: c.fromURL}, audit.Revision{Commit: c.to, SourceURL: c.toURL})
		if got != c.want {
			t.Errorf("%s: the link is %q, want %q", c.name, got, c.want)
		}
	}
}
