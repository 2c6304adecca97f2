package child

import (
	"context"
	"os/exec"
	"time"
)

// interruptDelay is how long Slipway may take to notice a Ctrl-C that has already ended a command.
const interruptDelay = 250 * time.Millisecond

// RunInForeground runs a command that may prompt on the terminal, as ssh, git and sudo do. The command must have been created with ctx.
// When ctx is done, the command is stopped together with its children.
func RunInForeground(ctx context.Context, cmd *exec.Cmd) error {
	kill, shared := shareTerminal(cmd)
	if !shared {
		Group(cmd)
		kill = func() { Kill(cmd) }
	}
	err := cmd.Run()
	if err != nil && shared {
		// Ctrl-C reaches the command and Slipway at the same time. Wait for it, so that it is not reported as a failure of the command.
		select {
		case <-ctx.Done():
		case <-time.After(interruptDelay):
		}
	}
	if ctx.Err() != nil {
		kill()
	}
	return err
}
