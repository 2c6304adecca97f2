package command

import (
	"context"
	"os/exec"
	"time"

	"github.com/slipway-cdk/slipway/internal/feature/audit"
)

// gitTimeout bounds the time that a command spends on finding its commit.
const gitTimeout = 2 * time.Second

// gitCommit returns the commit of the working directory for the audit trail, with "-dirty" if tracked files have changed. It returns ""
// where there is no git or no repository.
func gitCommit(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, gitTimeout)
	defer cancel()
	out, err := exec.CommandContext(ctx, "git", "--no-optional-locks", "describe", "--always", "--dirty", "--abbrev=64", "--exclude=*").Output()
	if err != nil {
		return ""
	}
	return audit.Commit(string(out))
}
