//go:build unix

package child

import (
	"os/exec"
	"syscall"
)

// Group puts a process that is about to be started into a group of its own, so that its children can be reached too, and
// asks the whole group to end when the context of the command does.
func Group(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) }
}

// Kill ends what is left of a process's group.
func Kill(cmd *exec.Cmd) {
	if cmd.Process != nil {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
	}
}
