package child

import (
	"os/exec"
	"strconv"
)

// Group makes the end of the context end the children of a process that is about to be started, too.
func Group(cmd *exec.Cmd) {
	cmd.Cancel = func() error {
		Kill(cmd)
		return cmd.Process.Kill()
	}
}

// Kill ends what is left of a process and its children.
func Kill(cmd *exec.Cmd) {
	if cmd.Process != nil {
		_ = exec.Command("taskkill", "/T", "/F", "/PID", strconv.Itoa(cmd.Process.Pid)).Run()
	}
}
