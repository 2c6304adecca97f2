package command

import (
	"context"
	"os/exec"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/audit"
)

// gitTimeout limits the time spent looking up the current git commit.
const gitTimeout = 2 * time.Second

// gitRevision is a commit and its subject. Both are "" where there is no git or no repository.
type gitRevision struct{ hash, subject string }

// gitHead returns the commit of the working directory, as an audit record has it.
func gitHead(ctx context.Context) gitRevision {
	logged := make(chan string, 1)
	go func() { logged <- git(ctx, "log", "-1", "--no-show-signature", "--encoding=UTF-8", "--format=%H %s") }()
	head := gitRevision{hash: gitCommit(ctx)}

	// The hashes differ if somebody has made a commit between the two commands.
	if hash, subject, _ := strings.Cut(<-logged, " "); hash == strings.TrimSuffix(head.hash, "-dirty") {
		head.subject = audit.Subject(head.hash, subject)
	}
	return head
}

// gitCommit returns the commit of the working directory for the audit trail, with "-dirty" if tracked files have changed. It returns ""
// where there is no git or no repository.
func gitCommit(ctx context.Context) string {
	// Use `git status` instead of `git describe --dirty`. The latter locks git's index, and leaves the lock behind if it is killed.
	commit := ""
	for line := range strings.Lines(git(ctx, "status", "--porcelain=v2", "--branch", "--no-ahead-behind", "--untracked-files=no")) {
		if id, ok := strings.CutPrefix(line, "# branch.oid "); ok {
			commit = strings.TrimSpace(id)
		}
		if !strings.HasPrefix(line, "#") {
			return audit.Commit(commit + "-dirty")
		}
	}
	return audit.Commit(commit)
}

// git returns the output of a git command, or "" if it fails.
func git(ctx context.Context, args ...string) string {
	ctx, cancel := context.WithTimeout(ctx, gitTimeout)
	defer cancel()
	out, err := exec.CommandContext(ctx, "git", append([]string{"--no-optional-locks"}, args...)...).Output()
	if err != nil {
		return ""
	}
	return string(out)
}
