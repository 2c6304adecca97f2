//go:build unix

package child

import (
	"os/exec"
	"syscall"
)

// Group makes a command start in its own process group, and sends SIGTERM to the whole group when the command's context is done. Call it
// before the command starts.
func Group(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) }
}

// Kill kills the remaining processes of a command's process group.
func Kill(cmd *exec.Cmd) {
	if cmd.Process != nil {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
	}
}
