//go:build unix

package child

import (
	"context"
	"os/exec"
)

// Shell returns the command that runs a command line in the system's shell.
func Shell(ctx context.Context, command string) *exec.Cmd {
	return exec.CommandContext(ctx, "/bin/sh", "-c", command)
}
