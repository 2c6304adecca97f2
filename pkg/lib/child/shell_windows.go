package child

import (
	"cmp"
	"context"
	"os"
	"os/exec"
	"syscall"
)

// Shell returns the command that runs a command line in the system's shell, as Node.js does for the CDK CLI. cmd.exe does not understand Go's
// quoting of arguments, so the command line is written here. With /s, cmd.exe removes the outer quotes and leaves the command as it is.
func Shell(ctx context.Context, command string) *exec.Cmd {
	program := cmp.Or(os.Getenv("ComSpec"), "cmd.exe")
	cmd := exec.CommandContext(ctx, program)
	cmd.SysProcAttr = &syscall.SysProcAttr{CmdLine: syscall.EscapeArg(program) + ` /d /s /c "` + command + `"`}
	return cmd
}
