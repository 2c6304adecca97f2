package child

import (
	"os/exec"
	"strconv"
	"syscall"
)

// Group arranges for a command and its child processes to be stopped when the command's context is done. Call it before the command
// starts. The command gets its own process group, so that Ctrl-C reaches only Slipway, which decides what to stop.
func Group(cmd *exec.Cmd) {
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	cmd.SysProcAttr.CreationFlags |= syscall.CREATE_NEW_PROCESS_GROUP
	cmd.Cancel = func() error {
		Kill(cmd)
		return nil
	}
}

// Kill kills a command's process and its children.
func Kill(cmd *exec.Cmd) {
	if cmd.Process != nil {
		_ = exec.Command("taskkill", "/T", "/F", "/PID", strconv.Itoa(cmd.Process.Pid)).Run()
		_ = cmd.Process.Kill() // If taskkill has failed, a wait for the command would never end.
	}
}
