package child

import (
	"os/exec"
	"strconv"
)

// Group arranges for a command and its child processes to be stopped when the command's context is done. Call it before the command
// starts.
func Group(cmd *exec.Cmd) {
	cmd.Cancel = func() error {
		Kill(cmd)
		return cmd.Process.Kill()
	}
}

// Kill kills a command's process and its children.
func Kill(cmd *exec.Cmd) {
	if cmd.Process != nil {
		_ = exec.Command("taskkill", "/T", "/F", "/PID", strconv.Itoa(cmd.Process.Pid)).Run()
	}
}
